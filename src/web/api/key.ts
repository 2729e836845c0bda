/**
 * The endpoints for one key's metadata. `/api/key` adds a page of the value in one reply; the web UI
 * reads values through the endpoints in values/.
 */
import { pairs } from '../../resp/reply-text.js';
import { type Argument, optional, type Reply } from '../../server/network/link.js';
import type { Commands } from '../connections.js';
import type { Shown } from '../contract/common.js';
import type { ReplyOf } from '../contract/routes.js';
import type { Consumer, ConsumerGroup, KeyMetadata, ValuePage } from '../contract/values.js';
import { HttpError } from '../http.js';
import { named, shown, shownShort } from '../shown.js';
import { type ApiRequest, cursorOf, keyOf } from './endpoint.js';

const MEMBERS_PER_PAGE = 100;
/** The bytes of a string value returned by default. */
const STRING_SHOWN = 4096;
/** The bytes returned if the request has the `long` parameter. */
const STRING_SHOWN_MAX = 256 * 1024;
/** The limit on a stream's consumer groups, and on the consumers of each. */
const GROUPS_SHOWN = 100;

/** The command that returns the length, by type. */
const LENGTHS: Readonly<Record<string, string>> = {
  string: 'STRLEN',
  hash: 'HLEN',
  list: 'LLEN',
  set: 'SCARD',
  zset: 'ZCARD',
  stream: 'XLEN',
};

/** A key's metadata alone. A fact that the user may not read is null. */
export async function keyFacts({
  connections,
  query,
}: ApiRequest<'key-facts'>): Promise<ReplyOf<'key-facts'>> {
  const name = keyOf(query);
  const link = connections.at(name);
  if (query.has('noTouch')) await link.command('CLIENT', 'NO-TOUCH', 'ON');
  const facts = await factsOf(link, name);
  const length = LENGTHS[facts.type];
  return {
    ...facts,
    ...connections.locate(name),
    length: length ? ((await optional(link.command(length, name))) as number | null) : undefined,
  };
}

/** A key's metadata and one page of its value. */
export async function key({ connections, query }: ApiRequest<'key'>): Promise<ReplyOf<'key'>> {
  const name = keyOf(query);
  const link = connections.at(name);
  const facts = await factsOf(link, name);
  const value = await VALUES[facts.type]?.(link, name, cursorOf(query), query.has('long'));
  return {
    ...facts,
    ...value,
    groups: facts.type === 'stream' ? await groupsOf(link, name, optional) : undefined,
  };
}

/** A stream's consumer groups. */
export async function streamGroups({
  connections,
  query,
}: ApiRequest<'stream-groups'>): Promise<ReplyOf<'stream-groups'>> {
  const name = keyOf(query);
  const groups = await groupsOf(connections.at(name), name, (reply) => reply);
  return { groups, isCut: groups.length === GROUPS_SHOWN };
}

async function factsOf(link: Commands, name: Buffer): Promise<KeyMetadata> {
  const [type, ttlMs, encoding, bytes] = await Promise.all([
    link.command('TYPE', name),
    optional(link.command('PTTL', name)),
    optional(link.command('OBJECT', 'ENCODING', name)),
    optional(link.command('MEMORY', 'USAGE', name)),
  ]);
  if (String(type) === 'none') throw new HttpError(404, 'There is no such key.');
  return {
    ...named(name),
    type: String(type),
    ttlMs: ttlMs as number | null,
    encoding: encoding === null ? null : String(encoding),
    bytes: bytes as number | null,
  };
}

/**
 * A stream's consumer groups as XINFO reports them, each with its consumers as `members`.
 * @param handle decides what becomes of an error reply
 */
async function groupsOf(
  link: Commands,
  stream: Buffer,
  handle: typeof optional,
): Promise<ConsumerGroup[]> {
  const list = async (...args: Argument[]) =>
    (((await handle(link.command('XINFO', ...args))) ?? []) as Reply[][]).slice(0, GROUPS_SHOWN);
  const fields = <XInfo>(flat: Reply[]) =>
    Object.fromEntries(
      pairs(flat.map((item) => (Buffer.isBuffer(item) ? shownShort(item) : item))),
    ) as XInfo;
  const describe = async (group: Reply[]): Promise<ConsumerGroup> => ({
    ...fields<Omit<ConsumerGroup, 'members' | 'group'>>(group),
    group: (group[1] as Buffer).toString('base64url'),
    members: (await list('CONSUMERS', stream, group[1] as Buffer)).map(fields<Consumer>),
  });
  return Promise.all((await list('GROUPS', stream)).map(describe));
}

type ReadValue = (
  link: Commands,
  key: Buffer,
  cursor: string,
  isLong: boolean,
) => Promise<ValuePage>;

const VALUES: Readonly<Record<string, ReadValue>> = {
  async string(link, key, _cursor, isLong) {
    const bytes = isLong ? STRING_SHOWN_MAX : STRING_SHOWN;
    const [length, value] = await Promise.all([
      link.command('STRLEN', key),
      link.command('GETRANGE', key, 0, bytes - 1),
    ]);
    const isCut = (length as number) > bytes;
    return { length: length as number, rows: [[shown(value as Buffer, isCut)]], next: '' };
  },

  async 'ReJSON-RL'(link, key, _cursor, isLong) {
    const text = ((await link.command('JSON.GET', key)) ?? Buffer.alloc(0)) as Buffer;
    const bytes = isLong ? STRING_SHOWN_MAX : STRING_SHOWN;
    return {
      length: text.length,
      rows: [[shown(text.subarray(0, bytes), text.length > bytes)]],
      next: '',
    };
  },

  async list(link, key, cursor) {
    const from = Number(cursor);
    const [length, members] = await Promise.all([
      link.command('LLEN', key),
      link.command('LRANGE', key, from, from + MEMBERS_PER_PAGE - 1),
    ]);
    const rows = (members as Buffer[]).map((member, i) => [String(from + i), shownShort(member)]);
    return { length: length as number, rows, next: after(from, rows.length, length as number) };
  },

  async set(link, key, cursor) {
    const [length, page] = await Promise.all([
      link.command('SCARD', key),
      link.command('SSCAN', key, cursor, 'COUNT', MEMBERS_PER_PAGE),
    ]);
    const [next, members] = page as [Buffer, Buffer[]];
    const rows = members.map((member) => [shownShort(member)]);
    return { length: length as number, rows, next: scanned(next) };
  },

  async hash(link, key, cursor) {
    const [length, page] = await Promise.all([
      link.command('HLEN', key),
      link.command('HSCAN', key, cursor, 'COUNT', MEMBERS_PER_PAGE),
    ]);
    const [next, flat] = page as [Buffer, Buffer[]];
    return { length: length as number, rows: shownPairs(flat), next: scanned(next) };
  },

  async zset(link, key, cursor) {
    const from = Number(cursor);
    const [length, flat] = await Promise.all([
      link.command('ZCARD', key),
      link.command('ZRANGE', key, from, from + MEMBERS_PER_PAGE - 1, 'WITHSCORES'),
    ]);
    const rows = shownPairs(flat as Buffer[]);
    return { length: length as number, rows, next: after(from, rows.length, length as number) };
  },

  async stream(link, key, cursor) {
    const from = cursor === '0' ? '-' : `(${cursor}`;
    const [length, entries] = await Promise.all([
      link.command('XLEN', key),
      link.command('XRANGE', key, from, '+', 'COUNT', MEMBERS_PER_PAGE),
    ]);
    const list = entries as [Buffer, Buffer[]][];
    const rows = list.map(([id, fields]) => [
      String(id),
      shownPairs(fields)
        .map(([field, value]) => `${plain(field!)}: ${plain(value!)}`)
        .join(', '),
    ]);
    const isLast = list.length < MEMBERS_PER_PAGE;
    return { length: length as number, rows, next: isLast ? '' : String(list.at(-1)![0]) };
  },
};

function scanned(cursor: Buffer): string {
  return String(cursor) === '0' ? '' : String(cursor);
}

function after(from: number, count: number, length: number): string {
  return count > 0 && from + count < length ? String(from + count) : '';
}

function shownPairs(flat: readonly Buffer[]): Shown[][] {
  return pairs(flat.map(shownShort));
}

function plain(value: Shown): string {
  return typeof value === 'string' ? value : `0x${value.hex}`;
}
