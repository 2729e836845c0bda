/** The endpoints that list keys. */
import { optional } from '../../server/network/link.js';
import { isPlainPattern } from '../../text/glob.js';
import type { Connections } from '../connections.js';
import type { KeyUsage, ListedKey } from '../contract/keys.js';
import type { ReplyOf } from '../contract/routes.js';
import { named } from '../shown.js';
import { type ApiRequest, cursorOf } from './endpoint.js';
import { KeyAccess, typeOf } from './key-access.js';
import { filterOf, inBatches, type KeyFilter, scanSlice } from './key-scan.js';

/** The SCAN COUNT of an unfiltered page. */
const KEYS_PER_PAGE = 200;
/** The SCAN COUNT of a filtered search. */
const KEYS_PER_SEARCH = 1000;
/** The length of a top list. */
const TOP = 20;

interface Usage extends KeyUsage {
  readonly name: Buffer;
}

/**
 * One page of key names. An exact name match comes first, even if it contains `[` or `*`. With the
 * `exact` parameter, or without glob characters, there is no scan.
 */
export async function keys({ connections, query }: ApiRequest<'keys'>): Promise<ReplyOf<'keys'>> {
  const filter = filterOf((name) => query.get(name));
  const { match, type } = filter;
  const cursor = cursorOf(query);
  const exact = cursor === '0' ? await exactMatch(connections, filter) : [];
  if (query.has('exact') || isPlainPattern(match)) return { cursor: '0', keys: exact };
  const names: Buffer[] = [];
  const slice = await scanSlice(connections, filter, cursor, {
    count: String(match) === '*' && !type ? KEYS_PER_PAGE : KEYS_PER_SEARCH,
    visit: async (batch) => void names.push(...batch.filter((name) => !name.equals(match))),
    isFull: () => true,
  });
  return { ...slice, keys: [...exact, ...(await describeKeys(connections, names))] };
}

export async function exactMatch(
  connections: Connections,
  { match, prefix, type }: KeyFilter,
): Promise<ListedKey[]> {
  const access = await KeyAccess.of(connections);
  // In a cluster, the key's node may allow more than this one.
  const isCluster = connections.masters().length > 1;
  const isForbidden = isCluster ? access.isWriteOnly(match) : !access.mayRead(match);
  if (isForbidden || !match.subarray(0, prefix.length).equals(prefix)) return [];
  const found = await describeKeys(connections, [match]);
  return found.filter((key) => type === '' || key.type === type);
}

/** The type and TTL of each key. Keys that are gone or forbidden are left out. */
export async function describeKeys(
  connections: Connections,
  names: readonly Buffer[],
): Promise<ListedKey[]> {
  const describe = async (name: Buffer) => {
    const type = await typeOf(connections, name);
    if (type === undefined) return [];
    const ttlMs = (await optional(connections.at(name).command('PTTL', name))) as number | null;
    return [{ ...named(name), type, ttlMs }];
  };
  const all: ListedKey[] = [];
  await inBatches(names, async (batch) =>
    all.push(...(await Promise.all(batch.map(describe))).flat()),
  );
  return all;
}

/**
 * A batch of keys with size and access statistics. With the `top` parameter it scans for a whole
 * slice, and returns only the biggest and the hottest keys of that slice.
 */
export async function sample({
  connections,
  query,
}: ApiRequest<'sample'>): Promise<ReplyOf<'sample'>> {
  const isTop = query.has('top');
  let found: Usage[] = [];
  let count = 0;
  const everything = filterOf(() => undefined);
  const slice = await scanSlice(connections, everything, cursorOf(query), {
    count: KEYS_PER_PAGE,
    async visit(names) {
      count += names.length;
      found.push(...(await usageOf(connections, names)));
      if (isTop) found = biggestAndHottest(found);
    },
    isFull: () => !isTop,
  });
  const usages = new Map(
    found.map(({ name, ...usage }) => [
      name.toString('base64url'),
      { ...usage, node: connections.locate(name)?.node },
    ]),
  );
  const names = found.map(({ name }) => name);
  const listed = await describeKeys(connections, names);
  return { ...slice, count, keys: listed.map((key) => ({ ...key, ...usages.get(key.key)! })) };
}

/** @param names keys of one master, which keeps either frequencies or idle times */
async function usageOf(connections: Connections, names: readonly Buffer[]): Promise<Usage[]> {
  if (names.length === 0) return [];
  const ask = (name: Buffer, ...command: string[]) =>
    optional(connections.at(name).command(...command, name)) as Promise<number | null>;
  // The reply is null for a key that has just expired, and an error without an LFU policy.
  const probe = connections.at(names[0]!).command('OBJECT', 'FREQ', names[0]!);
  const isLfu = (await optional(probe.then(() => 1))) !== null;
  return Promise.all(
    names.map(async (name) => {
      const [bytes, use] = await Promise.all([
        ask(name, 'MEMORY', 'USAGE'),
        ask(name, 'OBJECT', isLfu ? 'FREQ' : 'IDLETIME'),
      ]);
      return { name, bytes, frequency: isLfu ? use : null, idleSeconds: isLfu ? null : use };
    }),
  );
}

function biggestAndHottest(all: readonly Usage[]): Usage[] {
  const best = (score: (usage: Usage) => number) =>
    [...all].sort((a, b) => score(b) - score(a)).slice(0, TOP);
  const biggest = best(({ bytes }) => bytes ?? 0);
  const hottest = best((usage) => usage.frequency ?? -(usage.idleSeconds ?? Number.MAX_VALUE));
  return [...new Set([...biggest, ...hottest])];
}
