/** The endpoints for one key's metadata. Those in values/ read its value. */
import { pairs } from '../../resp/reply-text.js';
import { type Argument, optional, type Reply } from '../../server/network/link.js';
import type { Commands } from '../connections.js';
import type { ReplyOf } from '../contract/routes.js';
import type { Consumer, ConsumerGroup, KeyMetadata } from '../contract/values.js';
import { HttpError } from '../http.js';
import { named, shownShort } from '../shown.js';
import { type ApiRequest, keyOf } from './endpoint.js';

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

/** A fact that the user may not read is null. */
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

/** A stream's consumer groups. */
export async function streamGroups({
  connections,
  query,
}: ApiRequest<'stream-groups'>): Promise<ReplyOf<'stream-groups'>> {
  const name = keyOf(query);
  const groups = await groupsOf(connections.at(name), name);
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

/** A stream's consumer groups as XINFO reports them, each with its consumers as `members`. */
async function groupsOf(link: Commands, stream: Buffer): Promise<ConsumerGroup[]> {
  const list = async (...args: Argument[]) =>
    ((await link.command('XINFO', ...args)) as Reply[][]).slice(0, GROUPS_SHOWN);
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
