/**
 * `/api/elements`: one page of a hash, list, set, sorted set or stream. Each row has previews of its
 * values, and a reference (reference.ts) with which it can be opened in full or edited.
 *
 * Only hashes have a command for the size of an element. For the other types, the page gets shorter
 * as the average element gets larger.
 *
 * With `find`, a request is one step of a search: it reads a few pages, and returns the rows that
 * contain the text. A step without rows does not end the search; only an empty `next` does.
 */
import { setImmediate } from '../../../platform/timers.js';
import { optional } from '../../../server/network/link.js';
import type { Commands } from '../../connections.js';
import type { ReplyOf } from '../../contract/routes.js';
import type {
  ElementPage,
  HashRow,
  ListRow,
  PageRange,
  SetRow,
  SortedSetRow,
  StreamRow,
} from '../../contract/values.js';
import { type ApiRequest, cursorOf, keyOf } from '../endpoint.js';
import { guessGeo, positionOf } from './geo.js';
import { choose } from './input.js';
import {
  ELEMENTS_PER_PAGE,
  type Filter,
  hashFields,
  listElements,
  matchingFields,
  readTtls,
  scoredMembers,
  setMembers,
  streamEntries,
} from './pages.js';
import { nameReference } from './reference.js';
import { mapInSlices } from './slices.js';
import { digest, preview, versionOf } from './version.js';

/** The bytes that a page should read. */
const PAGE_BYTES = 512 * 1024;
/** Elements that are larger on average are read only with the `force` parameter. */
const AVERAGE_MAX_BYTES = 2 * 1024 * 1024;
/** The fields and values shown of one stream entry. */
const ENTRY_VALUES_SHOWN = 200;
const PAGES_PER_SEARCH_STEP = 10;

const keepAll: Filter = () => true;

interface Collection {
  readonly lengthCommand: string;
  read(
    node: Commands,
    key: Buffer,
    range: PageRange,
    keep: Filter,
    length: number,
  ): Promise<ElementPage>;
}

export async function elements({
  connections,
  query,
}: ApiRequest<'elements'>): Promise<ReplyOf<'elements'>> {
  const key = keyOf(query);
  const node = connections.at(key);
  const type = query.get('type');
  const text = Buffer.from(query.get('find') ?? '');
  const isSearch = text.length > 0;
  const { lengthCommand, read } = choose(COLLECTIONS, type, 'type');
  const [length, bytes] = (await Promise.all([
    node.command(lengthCommand, key),
    type === 'hash' && !isSearch ? 0 : optional(node.command('MEMORY', 'USAGE', key)),
  ])) as [number, number | null];
  const averageBytes = length === 0 ? 0 : Math.round((bytes ?? 0) / length);
  if (averageBytes > AVERAGE_MAX_BYTES && !query.has('force')) return { length, averageBytes };
  const range = {
    cursor: cursorOf(query),
    count: Math.min(Math.ceil(PAGE_BYTES / averageBytes), ELEMENTS_PER_PAGE),
    isDescending: query.get('order') === 'desc',
  };
  const keep: Filter = isSearch ? (part) => part.includes(text) : keepAll;
  let page = await read(node, key, range, keep, length);
  for (let pages = 1; isSearch && pages < PAGES_PER_SEARCH_STEP; pages++) {
    if (page.next === '' || page.rows.length >= range.count) break;
    await new Promise((resolve) => setImmediate(resolve));
    const more = await read(node, key, { ...range, cursor: page.next }, keep, length);
    page = { ...page, ...more, rows: [...page.rows, ...more.rows] };
  }
  return { length, ...page };
}

const COLLECTIONS: Readonly<Record<string, Collection>> = {
  hash: { lengthCommand: 'HLEN', read: readHash },
  list: { lengthCommand: 'LLEN', read: readList },
  set: { lengthCommand: 'SCARD', read: readSet },
  zset: { lengthCommand: 'ZCARD', read: readSortedSet },
  stream: { lengthCommand: 'XLEN', read: readStream },
};

async function readHash(
  node: Commands,
  key: Buffer,
  range: PageRange,
  keep: Filter,
): Promise<ElementPage> {
  const { names, next } = await (keep === keepAll
    ? hashFields(node, key, range)
    : matchingFields(node, key, range, keep));
  if (names.length === 0) return { rows: [], next };
  let budget = PAGE_BYTES;
  const values = await mapInSlices(names, async (name) => {
    const size = (await node.command('HSTRLEN', key, name)) as number;
    if (size > Math.max(budget, PAGE_BYTES / ELEMENTS_PER_PAGE)) return size;
    budget -= size;
    return (await node.command('HGET', key, name)) as Buffer | null;
  });
  const { ttls, note } = await readTtls(node, 'HPTTL', key, names);
  const rows = names.flatMap((name, i): HashRow | [] => {
    const value = values[i] ?? null;
    if (value === null) return [];
    return {
      ref: { type: 'hash', name: nameReference(name, range) },
      version: versionOf(value),
      name: preview(name),
      value: preview(value),
      ttlMs: ttls?.[i],
    };
  });
  return { rows, next, note };
}

async function readList(
  node: Commands,
  key: Buffer,
  range: PageRange,
  keep: Filter,
  length: number,
): Promise<ElementPage> {
  const values = await listElements(node, key, range);
  const page = { cursor: range.cursor, count: values.length, digest: digest(...values) };
  const rows = values.flatMap((value, i): ListRow | [] => {
    if (!keep(value)) return [];
    const index = Number(range.cursor) + i;
    return { ref: { type: 'list', index, page }, index, value: preview(value) };
  });
  return { rows, next: after(range, length) };
}

async function readSet(
  node: Commands,
  key: Buffer,
  range: PageRange,
  keep: Filter,
): Promise<ElementPage> {
  const { names, next } = await setMembers(node, key, range);
  const kept = names.filter(keep);
  if (kept.length === 0) return { rows: [], next };
  const { ttls, note } = await readTtls(node, 'SPTTL', key, kept);
  const rows = kept.map(
    (name, i): SetRow => ({
      ref: { type: 'set', name: nameReference(name, range) },
      value: preview(name),
      ttlMs: ttls?.[i],
    }),
  );
  return { rows, next, note };
}

async function readSortedSet(
  node: Commands,
  key: Buffer,
  range: PageRange,
  keep: Filter,
  length: number,
): Promise<ElementPage> {
  const opposite = { cursor: '0', count: 1, isDescending: !range.isDescending };
  const [members, last] = await Promise.all([
    scoredMembers(node, key, range),
    scoredMembers(node, key, opposite),
  ]);
  const rows = members.flatMap(([name, score], i): SortedSetRow | [] => {
    if (!keep(name) && !keep(score)) return [];
    return {
      ref: { type: 'zset', name: nameReference(name, range), score: String(score) },
      index: Number(range.cursor) + i,
      value: preview(name),
      score: String(score),
      position: positionOf(Number(String(score))),
    };
  });
  const scores = [...members, ...last].map(([, score]) => Number(String(score)));
  return { rows, next: after(range, length), geo: guessGeo(scores, Date.now()) };
}

async function readStream(
  node: Commands,
  key: Buffer,
  range: PageRange,
  keep: Filter,
): Promise<ElementPage> {
  const entries = await streamEntries(node, key, { ...range, count: range.count + 1 });
  const kept = entries.slice(0, range.count).filter((entry) => entry.flat().some(keep));
  const rows = kept.map(
    ([id, fields]): StreamRow => ({
      ref: { type: 'stream', id: String(id) },
      id: String(id),
      fields: fields.slice(0, ENTRY_VALUES_SHOWN).map(preview),
      fieldCount: fields.length / 2,
    }),
  );
  return { rows, next: String(entries[range.count]?.[0] ?? '') };
}

function after({ count, cursor }: PageRange, length: number): string {
  const next = Number(cursor) + count;
  return next < length ? String(next) : '';
}
