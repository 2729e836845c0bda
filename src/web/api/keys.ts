/** The endpoints that scan the keyspace. */
import { type Link, optional } from '../../server/network/link.js';
import { isPlainPattern } from '../../text/glob.js';
import { type ApiRequest, cursorOf } from './endpoint.js';
import { named } from './shown.js';

const KEYS_PER_PAGE = 100;
const KEYS_PER_SAMPLE = 200;
/** The SCAN COUNT of a filtered search. */
const KEYS_PER_SEARCH = 1000;

/** One page of key names. */
export async function keys({ link, query }: ApiRequest): Promise<unknown> {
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
export async function sample({ link, query }: ApiRequest): Promise<unknown> {
  const scan = ['SCAN', cursorOf(query), 'COUNT', KEYS_PER_SAMPLE];
  const reply = await link.command(...scan);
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
