/** Seeded documents in two indexes, one of hashes and one of JSON, and seeded FT.SEARCH queries for them. */
import { seeded } from '../../support/seeded.js';
import type { Query, Twins, Workload } from './twins.js';

type Random = (below: number) => number;

const WORDS = 'run running runs walk walked tree trees green apple apply quick zebra'.split(' ');
const TAGS = ['red', 'green', 'blue', 'black'];
const SCORERS =
  'BM25STD BM25STD BM25STD.NORM BM25STD.TANH BM25 TFIDF TFIDF.DOCNORM DISMAX DOCSCORE'.split(' ');
const VECTOR = 'VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
export const DOCUMENT_COUNT = 240;

export const pick = <T>(random: Random, items: readonly T[]): T => items[random(items.length)];
export const documentKey = (i: number) => `doc:${String(i).padStart(4, '0')}`;
export const vectorOf = (random: Random) =>
  Buffer.from(Float32Array.of(random(9), random(9)).buffer);
/** The first words are the most common. */
const wordOf = (random: Random) => WORDS[random(1 + random(WORDS.length))];

/** The indexes `hashes` and `json` have the fields title, body, color, price (which may be missing) and at. */
export async function loadDocuments(twins: Twins): Promise<void> {
  const fields = {
    title: 'TEXT WEIGHT 2 SORTABLE',
    body: 'TEXT',
    color: 'TAG',
    price: 'NUMERIC SORTABLE',
    at: VECTOR,
  };
  const schema = (path: (name: string) => string) =>
    Object.entries(fields).flatMap(([name, type]) => `${path(name)} ${type}`.split(' '));
  await twins.define(
    'FT.CREATE',
    'hashes',
    'PREFIX',
    1,
    'doc:',
    'SCHEMA',
    ...schema((name) => name),
  );
  await twins.define(
    'FT.CREATE',
    'json',
    'ON',
    'JSON',
    'SCHEMA',
    ...schema((name) => `$.${name} AS ${name}`),
  );
  const random = seeded(1);
  const words = (most: number) =>
    Array.from({ length: 1 + random(most) }, () => wordOf(random)).join(' ');
  for (let i = 0; i < DOCUMENT_COUNT; i++) {
    const price = random(10) > 0 ? { price: random(60) / 4 } : {};
    const document = { title: words(3), body: words(12), color: pick(random, TAGS), ...price };
    const at = [random(9), random(9)];
    twins.write(
      'HSET',
      documentKey(i),
      ...Object.entries(document).flat(),
      'at',
      Buffer.from(Float32Array.from(at).buffer),
    );
    twins.write('JSON.SET', `json:${documentKey(i)}`, '$', JSON.stringify({ ...document, at }));
  }
}

export function conditionOf(random: Random): string {
  const word = () => wordOf(random);
  return pick(random, [
    () => '*',
    word,
    () => `${word()} ${word()} ${word()}`,
    () => `${word()}|${word()}`,
    () => `"${word()} ${word()}"`,
    () => `${word().slice(0, 2)}*`,
    () => `%${word()}% -${word()}`,
    () => `@title:${word()} ~${word()}`,
    () => `@color:{${pick(random, TAGS)}|gr*}`,
    () => `${word()} @price:[${random(8)} 12]`,
  ])();
}

/** The command, index, query and parameters of FT.SEARCH or FT.AGGREGATE. A KNN query yields `distance`. */
export function queryOf(random: Random, command: string) {
  const isKnn = random(4) === 0;
  const condition = conditionOf(random);
  const text = isKnn ? `(${condition})=>[KNN ${1 + random(50)} @at $v AS distance]` : condition;
  const head = [command, pick(random, ['hashes', 'json']), text];
  const tail = [
    'SCORER',
    pick(random, SCORERS),
    'PARAMS',
    2,
    'v',
    vectorOf(random),
    'DIALECT',
    2 + random(2),
  ];
  return { head, isKnn, tail };
}

function searchOf(random: Random): Query {
  const { head, isKnn, tail } = queryOf(random, 'FT.SEARCH');
  const sortBy = pick(random, ['price', 'title', 'color', isKnn ? 'distance' : 'body']);
  const options = [
    pick(random, ['', 'WITHSCORES', 'WITHSCORES EXPLAINSCORE']),
    pick(random, ['', 'NOCONTENT', 'RETURN 2 title price', 'RETURN 1 body HIGHLIGHT']),
    pick(random, ['', `SORTBY ${sortBy} ${pick(random, ['ASC', 'DESC'])} WITHSORTKEYS`]),
    pick(random, ['', 'LIMIT 0 0', 'LIMIT 3 7', 'LIMIT 35 5', 'LIMIT 0 300']),
  ];
  return {
    args: [...head, ...options.join(' ').split(' ').filter(Boolean), ...tail],
    resp3: random(2) === 0,
  };
}

export const searches: Workload = { load: loadDocuments, query: searchOf };
