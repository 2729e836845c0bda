/** Compares the data of two servers, in a form that does not depend on their versions. */
import { type Reply, type RespClient, showReply } from '../../support/resp-client.js';

const DATABASES = 16;

/** The command that reads a whole value of each type. */
const READERS: Readonly<Record<string, (key: Buffer) => (string | Buffer | number)[]>> = {
  string: (key) => ['GET', key],
  list: (key) => ['LRANGE', key, 0, -1],
  hash: (key) => ['HGETALL', key],
  set: (key) => ['SMEMBERS', key],
  zset: (key) => ['ZRANGE', key, 0, -1, 'WITHSCORES'],
  stream: (key) => ['XRANGE', key, '-', '+'],
};

/**
 * Redis 6.2 has only PTTL, which changes as time passes, so expiry times are rounded to this many
 * ms.
 */
const ROUNDED_MS = 100_000;

async function tellsExpireTimes(client: RespClient): Promise<boolean> {
  return (await client.send('PEXPIRETIME', 'nosuchkey')).kind === 'integer';
}

async function expiryOf(client: RespClient, key: Buffer, isExact: boolean): Promise<string> {
  const reply = await client.send(isExact ? 'PEXPIRETIME' : 'PTTL', key);
  if (isExact || reply.kind !== 'integer' || reply.value < 0n) return showReply(reply);
  return String(Math.round((Date.now() + Number(reply.value)) / ROUNDED_MS));
}

/** @returns a line per key, with its expiry time and value */
async function describeData(client: RespClient, isExact: boolean): Promise<Map<string, string>> {
  const lines = new Map<string, string>();
  for (let database = 0; database < DATABASES; database++) {
    await client.send('SELECT', database);
    const keys = itemsOf(await client.send('KEYS', '*')).map(bytesOf);
    await Promise.all(
      keys.map(async (key) => {
        const [type, expires] = await Promise.all([
          client.send('TYPE', key),
          expiryOf(client, key, isExact),
        ]);
        const name = type.kind === 'status' ? type.text : '';
        const read = READERS[name];
        const content = read === undefined ? '' : contentOf(name, await client.send(...read(key)));
        const place = `${database}:${key.toString('latin1')}`;
        lines.set(place, `${name} ${expires} ${content}`);
      }),
    );
  }
  await client.send('SELECT', 0);
  return lines;
}

/** Redis 7.0 formats doubles differently from later versions, and hashes and sets are unordered. */
function contentOf(type: string, reply: Reply): string {
  const items = itemsOf(reply);
  if (type === 'set') return items.map(showReply).sort().join(' ');
  if (type !== 'hash' && type !== 'zset') return showReply(reply);
  const pairs: string[] = [];
  for (let i = 0; i < items.length; i += 2) {
    const value = items[i + 1]!;
    const text = type === 'zset' ? String(Number(bytesOf(value))) : showReply(value);
    pairs.push(`${showReply(items[i]!)}=${text}`);
  }
  return pairs.sort().join(' ');
}

function itemsOf(reply: Reply): readonly Reply[] {
  return 'items' in reply ? reply.items : [reply];
}

function bytesOf(reply: Reply): Buffer {
  return 'bytes' in reply ? reply.bytes : Buffer.alloc(0);
}

/** @returns the first few keys that differ, with both values; empty if the data is the same */
export async function differences(one: RespClient, other: RespClient): Promise<string[]> {
  const isExact = (await tellsExpireTimes(one)) && (await tellsExpireTimes(other));
  const [here, there] = await Promise.all([
    describeData(one, isExact),
    describeData(other, isExact),
  ]);
  const found: string[] = [];
  for (const place of new Set([...here.keys(), ...there.keys()])) {
    const [ours, theirs] = [here.get(place), there.get(place)];
    if (ours === theirs) continue;
    found.push(`${place}: ${ours?.slice(0, SHOWN)} | ${theirs?.slice(0, SHOWN)}`);
    if (found.length === FOUND_MAX) break;
  }
  return found;
}

const SHOWN = 300;
const FOUND_MAX = 5;
