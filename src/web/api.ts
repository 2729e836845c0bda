/**
 * The JSON API behind the web UI: statistics, the slow log, clients, keys and values. It is
 * read-only and uses the session's connection, so each user sees only what their ACL allows.
 *
 * Keys and values are bytes. In JSON they are strings if they are valid UTF-8, and `{ "hex": … }`
 * otherwise. The web UI identifies a key by its bytes in base64url.
 */
import { pairs } from '../resp/reply-text.js';
import { type Argument, type Link, optional, type Reply } from '../server/network/link.js';
import { isPlainPattern } from '../text/glob.js';
import type { History } from './history.js';
import { HttpError } from './http.js';
import { infoField, parseInfo } from './info-text.js';

/** Page sizes: keys per listing, keys per sample, and members of a collection. */
const KEYS_PER_PAGE = 100;
const KEYS_PER_SAMPLE = 200;
const MEMBERS_PER_PAGE = 100;
/** The bytes of a string value returned by default. */
const STRING_SHOWN = 4096;
/** The bytes returned if the request has the `long` parameter. */
const STRING_SHOWN_MAX = 256 * 1024;
/** The limit on a stream's consumer groups, and on the consumers of each. */
const GROUPS_SHOWN = 100;
/** The SCAN COUNT of a filtered search. */
const KEYS_PER_SEARCH = 1000;
/** Longer members are truncated to this many bytes. */
const MEMBER_SHOWN = 512;

type Shown = string | { hex: string };

export interface ApiRequest {
  readonly link: Link;
  readonly query: URLSearchParams;
  readonly history: History;
  /** The number of the server's clients that are web UI sessions. */
  readonly ownClients: number;
}

export type Endpoint = (request: ApiRequest) => Promise<unknown>;

/** The endpoints by their path below `/api/`. */
export const ENDPOINTS: Readonly<Record<string, Endpoint>> = {
  overview,
  slowlog,
  clients,
  keys,
  key,
  sample,
};

async function overview({ link, query, history, ownClients }: ApiRequest): Promise<unknown> {
  const info = parseInfo(await link.text('INFO', 'default', 'commandstats'));
  const sections: Record<string, Record<string, string>> = {};
  for (const [name, fields] of info) sections[name] = Object.fromEntries(fields);
  const nodes = infoField(info, 'cluster_enabled') === '1' ? await clusterNodes(link) : null;
  return {
    info: sections,
    nodes,
    ownClients,
    history: history.since(Number(query.get('since') ?? 0)),
  };
}

async function clusterNodes(link: Link): Promise<unknown> {
  const nodes = await optional(link.command('CLUSTER', 'NODES'));
  const sentences = (await optional(link.command('CLUSTER', 'EXPLAIN'))) as Buffer[] | null;
  return nodes && { nodes: String(nodes), explanation: (sentences ?? []).map(String) };
}

async function slowlog({ link }: ApiRequest): Promise<unknown> {
  const entries = (await link.command('SLOWLOG', 'GET', 50)) as Reply[][];
  return entries.map(([id, time, usec, args, address, name]) => ({
    id,
    time,
    usec,
    command: (args as Buffer[]).map((arg) => shown(arg)),
    address: String(address),
    name: String(name),
  }));
}

async function clients({ link }: ApiRequest): Promise<unknown> {
  const text = await link.text('CLIENT', 'LIST');
  return text
    .trimEnd()
    .split('\n')
    .map((line) => Object.fromEntries(line.split(' ').map(splitField)));
}

function splitField(field: string): [string, string] {
  const equals = field.indexOf('=');
  return [field.slice(0, equals), field.slice(equals + 1)];
}

/** One page of key names. */
async function keys({ link, query }: ApiRequest): Promise<unknown> {
  const [cursor, names] = await findNames(link, query);
  const about = await Promise.all(
    names.flatMap((name) => [link.command('TYPE', name), link.command('PTTL', name)]),
  );
  return {
    cursor: String(cursor),
    keys: names.map((name, i) => ({
      ...named(name),
      type: String(about[2 * i]),
      ttlMs: about[2 * i + 1],
    })),
  };
}

/** Finds keys by pattern. An exact name match comes first, even if it contains `[` or `*`. */
async function findNames(
  link: Link,
  query: URLSearchParams,
): Promise<[cursor: string, names: Buffer[]]> {
  const pattern = Buffer.from(query.get('match') || '*');
  const type = query.get('type');
  await inDatabase(link, query, []);
  const exactType = String((await optional(link.command('TYPE', pattern))) ?? 'none');
  const isFound = exactType !== 'none' && exactType === (type || exactType);
  const exact = isFound && cursorOf(query) === '0' ? [pattern] : [];
  if (isPlainPattern(pattern)) return ['0', exact];
  const count = String(pattern) === '*' && !type ? KEYS_PER_PAGE * 2 : KEYS_PER_SEARCH;
  const filter = ['MATCH', pattern, ...(type ? ['TYPE', type] : [])];
  const [cursor, names] = (await link.command(
    'SCAN',
    cursorOf(query),
    ...filter,
    'COUNT',
    count,
  )) as [Buffer, Buffer[]];
  return [String(cursor), [...exact, ...names.filter((name) => !name.equals(pattern))]];
}

/** A batch of keys with size and access statistics, from which the web UI builds its top lists. */
async function sample({ link, query }: ApiRequest): Promise<unknown> {
  const scan = ['SCAN', cursorOf(query), 'COUNT', KEYS_PER_SAMPLE];
  const [, reply] = await inDatabase(link, query, [scan]);
  const [cursor, names] = reply as [Buffer, Buffer[]];
  const about = await Promise.all(
    names.flatMap((name) => [
      link.command('TYPE', name),
      optional(link.command('MEMORY', 'USAGE', name)),
      optional(link.command('OBJECT', 'FREQ', name)),
      optional(link.command('OBJECT', 'IDLETIME', name)),
    ]),
  );
  return {
    cursor: String(cursor),
    keys: names.map((name, i) => ({
      ...named(name),
      type: String(about[4 * i]),
      bytes: about[4 * i + 1],
      frequency: about[4 * i + 2],
      idleSeconds: about[4 * i + 3],
    })),
  };
}

/** A key's metadata and one page of its value. */
async function key({ link, query }: ApiRequest): Promise<unknown> {
  const name = Buffer.from(query.get('key') ?? '', 'base64url');
  const [, type, ttlMs, encoding, bytes] = await inDatabase(link, query, [
    ['TYPE', name],
    ['PTTL', name],
    ['OBJECT', 'ENCODING', name],
    ['MEMORY', 'USAGE', name],
  ]);
  if (String(type) === 'none') throw new HttpError(404, 'There is no such key.');
  const read = VALUES[String(type)];
  const value = await read?.(link, name, cursorOf(query), query.has('long'));
  return {
    ...named(name),
    type: String(type),
    ttlMs,
    encoding: encoding === null ? null : String(encoding),
    bytes,
    ...value,
    groups: String(type) === 'stream' ? await groupsOf(link, name) : undefined,
  };
}

/** A stream's consumer groups as XINFO reports them, each with its consumers as `members`. */
async function groupsOf(link: Link, stream: Buffer): Promise<unknown[]> {
  const list = async (...args: Argument[]) =>
    (((await optional(link.command('XINFO', ...args))) ?? []) as Reply[][]).slice(0, GROUPS_SHOWN);
  const fields = (flat: Reply[]) =>
    Object.fromEntries(
      pairs(flat.map((item) => (Buffer.isBuffer(item) ? shownShort(item) : item))),
    );
  const describe = async (group: Reply[]) => ({
    ...fields(group),
    members: (await list('CONSUMERS', stream, group[1] as Buffer)).map(fields),
  });
  return Promise.all((await list('GROUPS', stream)).map(describe));
}

/** One page of a value: rows of one or two columns, and the next cursor ('' at the end). */
interface ValuePage {
  length: number;
  rows: Shown[][];
  next: string;
}

type ReadValue = (link: Link, key: Buffer, cursor: string, isLong: boolean) => Promise<ValuePage>;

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

/** Runs commands in the database that the query names. The first reply is that of SELECT. */
function inDatabase(
  link: Link,
  query: URLSearchParams,
  commands: readonly (readonly (string | number | Buffer)[])[],
): Promise<Reply[]> {
  const select = link.command('SELECT', query.get('db') ?? '0');
  return Promise.all([select, ...commands.map((args) => link.command(...args))]);
}

function named(key: Buffer): { key: string; name: Shown } {
  return { key: key.toString('base64url'), name: shown(key) };
}

function cursorOf(query: URLSearchParams): string {
  return query.get('cursor') || '0';
}

function scanned(cursor: Buffer): string {
  return String(cursor) === '0' ? '' : String(cursor);
}

function after(from: number, count: number, length: number): string {
  return count > 0 && from + count < length ? String(from + count) : '';
}

function shownPairs(flat: readonly Buffer[]): Shown[][] {
  return pairs(flat.map(shownShort));
}

function shownShort(bytes: Buffer): Shown {
  if (bytes.length <= MEMBER_SHOWN) return shown(bytes);
  const head = shown(bytes.subarray(0, MEMBER_SHOWN), true);
  const more = `… (${bytes.length} bytes)`;
  return typeof head === 'string' ? head + more : { hex: head.hex + more };
}

function plain(value: Shown): string {
  return typeof value === 'string' ? value : `0x${value.hex}`;
}

/** @param isCut whether the bytes are truncated, in which case a partial character is dropped */
function shown(bytes: Buffer, isCut = false): Shown {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, {
      stream: isCut,
    });
  } catch {
    return { hex: bytes.toString('hex') };
  }
}
