/**
 * Facts about a server's data. They are collected from the server that wrote a file, stored next to
 * it, and compared with respd's after loading. Facts that a server cannot report are omitted.
 */
import { createHash } from 'node:crypto';
import { infoField } from '../support/info.js';
import { type Arg, type Reply, type RespClient, showReply } from '../support/resp-client.js';

export interface Facts {
  /** DEBUG DIGEST. Omitted before Redis 7.2, which formatted scores differently. */
  readonly digest?: Tree;
  /** Of each key, by database and name (latin1). */
  readonly keys: Readonly<Record<string, KeyFacts>>;
  /** FUNCTION LIST WITHCODE. */
  readonly functions?: Tree;
}

export interface KeyFacts {
  /** A hash of the value, as read with the type's own command. */
  readonly content: string;
  /** PEXPIRETIME, Unix ms. */
  readonly expires?: number;
  /** The expiry time derived from PTTL, which may be a few ms off. */
  readonly expiresAbout?: number;
  /** HPEXPIRETIME of all fields, in their names' order. */
  readonly fieldsExpire?: Tree;
  /** OBJECT IDLETIME, if it is at least IDLE_MIN. */
  readonly idle?: number;
  /** OBJECT FREQ. */
  readonly uses?: number;
  /** XINFO STREAM FULL, or what Redis 5 has of it. */
  readonly stream?: Tree;
}

export type Tree = string | number | null | Tree[] | { [name: string]: Tree };

const FINGERPRINT_DIGITS = 16;
/** Seconds. */
const IDLE_MIN = 300;

export async function factsOf(client: RespClient): Promise<Facts> {
  const keys: Record<string, KeyFacts> = {};
  for (const db of await databases(client)) {
    await client.send('SELECT', db);
    const names = items(await client.send('KEYS', '*')).map((name) => bytesOf(name));
    for (const name of names.sort(Buffer.compare)) {
      keys[`${db} ${name.toString('latin1')}`] = await keyFacts(client, name);
    }
  }
  await client.send('SELECT', 0);
  const functions = await known(client, 'FUNCTION', 'LIST', 'WITHCODE');
  // Each server has its own digest of arrays.
  const hasArrays = Object.keys(keys).some((name) => name.includes(' array:'));
  return {
    digest:
      !hasArrays && (await isRecent(client))
        ? tree(await client.send('DEBUG', 'DIGEST'))
        : undefined,
    keys,
    functions: functions === undefined ? undefined : ordered(functions),
  };
}

/** Whether the server is Redis 7.2 or newer, or compatible. */
async function isRecent(client: RespClient): Promise<boolean> {
  const info = bytesOf(await client.send('INFO', 'server')).toString();
  const [major, minor] = infoField(info, 'redis_version')!.split('.');
  return Number(major) + Number(minor) / 10 >= 7.2;
}

/** The databases that have keys. */
export async function databases(client: RespClient): Promise<number[]> {
  const info = bytesOf(await client.send('INFO', 'keyspace')).toString();
  return [...info.matchAll(/^db(\d+):/gm)].map(([, index]) => Number(index));
}

/** A key's expiry time in Unix ms; empty if it has no TTL. */
export async function expiryOf(
  client: RespClient,
  key: Buffer,
): Promise<Pick<KeyFacts, 'expires' | 'expiresAbout'>> {
  const exact = await known(client, 'PEXPIRETIME', key);
  if (exact !== undefined) return typeof exact === 'number' && exact > 0 ? { expires: exact } : {};
  await client.send('MULTI');
  await client.send('TIME');
  await client.send('PTTL', key);
  const [time, left] = tree(await client.send('EXEC')) as [[string, string], number];
  if (left < 0) return {};
  return { expiresAbout: Number(time[0]) * 1000 + Math.floor(Number(time[1]) / 1000) + left };
}

async function keyFacts(client: RespClient, key: Buffer): Promise<KeyFacts> {
  // Query these first, because reading the value changes both.
  const idle = await known(client, 'OBJECT', 'IDLETIME', key);
  const uses = (await known(client, 'OBJECT', 'FREQ', key)) as number | undefined;
  const type = String(tree(await client.send('TYPE', key)));
  return {
    content: await contentOf(client, key, type),
    ...(await expiryOf(client, key)),
    idle: typeof idle === 'number' && idle >= IDLE_MIN ? idle : undefined,
    uses,
    fieldsExpire: type === 'hash' ? await fieldsExpire(client, key) : undefined,
    stream: type === 'stream' ? await streamFacts(client, key) : undefined,
  };
}

const READING: Readonly<Record<string, (key: Buffer) => Arg[]>> = {
  string: (key) => ['GET', key],
  list: (key) => ['LRANGE', key, 0, -1],
  set: (key) => ['SMEMBERS', key],
  zset: (key) => ['ZRANGE', key, 0, -1, 'WITHSCORES'],
  hash: (key) => ['HGETALL', key],
  array: (key) => ['ARSCAN', key, 0, '18446744073709551614'],
  stream: (key) => ['XRANGE', key, '-', '+'],
};

async function contentOf(client: RespClient, key: Buffer, type: string): Promise<string> {
  let content = tree(await client.send(...READING[type]!(key)));
  if (type === 'array') content = [content, tree(await client.send('ARNEXT', key))];
  if (type === 'set') content = (content as string[]).sort();
  if (type === 'hash') content = pairsOf(content as string[]).sort();
  // Servers write doubles in different ways.
  if (type === 'zset') {
    content = pairsOf(content as string[]).map(([member, score]) => [member!, double(score!)]);
  }
  const text = JSON.stringify([type, content]);
  return createHash('sha1').update(text).digest('hex').slice(0, FINGERPRINT_DIGITS);
}

const pairsOf = (of: string[]) => of.flatMap((one, i) => (i % 2 === 0 ? [[one, of[i + 1]!]] : []));

/** A score as text, the same for equal numbers: 0 and -0, too, which Redis 7 makes one. */
function double(text: string): string {
  return /inf$/.test(text) ? text : String(Number(text));
}

/** HPEXPIRETIME of all fields, if any has a TTL. */
async function fieldsExpire(client: RespClient, key: Buffer): Promise<Tree | undefined> {
  const fields = items(await client.send('HKEYS', key)).map((field) => bytesOf(field));
  fields.sort(Buffer.compare);
  const times = await known(client, 'HPEXPIRETIME', key, 'FIELDS', fields.length, ...fields);
  return Array.isArray(times) && times.some((time) => time !== -1) ? times : undefined;
}

async function streamFacts(client: RespClient, key: Buffer): Promise<Tree> {
  const full = await known(client, 'XINFO', 'STREAM', key, 'FULL', 'COUNT', 0);
  if (full !== undefined) {
    // The entries are covered by `content`, and the radix tree's shape is server-specific.
    const {
      entries,
      'radix-tree-keys': _,
      'radix-tree-nodes': __,
      ...facts
    } = named(full) as {
      [name: string]: Tree;
    };
    return facts;
  }
  const { length, 'last-generated-id': last } = named(
    tree(await client.send('XINFO', 'STREAM', key)),
  ) as { [name: string]: Tree };
  return { length: length!, 'last-generated-id': last! };
}

/** The reply to a request; undefined for an error, such as an unknown command. */
async function known(client: RespClient, ...request: Arg[]): Promise<Tree | undefined> {
  const reply = await client.send(...request);
  return reply.kind === 'error' ? undefined : tree(reply);
}

/** Converts name-value lists at any depth to objects, since newer servers add fields. */
function named(of: Tree): Tree {
  if (!Array.isArray(of)) return of;
  const names = of.filter((_, i) => i % 2 === 0);
  const isNamed = of.length > 0 && of.length % 2 === 0 && names.every((n) => isName(n));
  if (!isNamed) return of.map(named);
  return Object.fromEntries(names.map((name, i) => [name, named(of[2 * i + 1]!)]));
}

const isName = (of: Tree) => typeof of === 'string' && /^[a-z][a-z_-]*$/.test(of);

/** The functions of each library in their names' order. */
function ordered(libraries: Tree): Tree {
  return (libraries as Tree[]).map((library) => {
    const facts = named(library) as { functions: Tree[] };
    const functions = [...facts.functions];
    functions.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
    return { ...facts, functions };
  });
}

function items(reply: Reply): Reply[] {
  if (reply.kind !== 'array') throw new Error(`The server says ${showReply(reply)}.`);
  return reply.items;
}

export function bytesOf(reply: Reply): Buffer {
  if (reply.kind !== 'bulk' && reply.kind !== 'verbatim') {
    throw new Error(`The server says ${showReply(reply)}.`);
  }
  return reply.bytes;
}

function tree(reply: Reply): Tree {
  switch (reply.kind) {
    case 'array':
    case 'set':
      return reply.items.map(tree);
    case 'bulk':
      return reply.bytes.toString('latin1');
    case 'status':
      return reply.text;
    case 'integer':
      return Number(reply.value);
    case 'null-bulk':
    case 'null-array':
      return null;
    default:
      throw new Error(`The server says ${showReply(reply)}.`);
  }
}
