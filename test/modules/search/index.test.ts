// @slow
/** The search index against a naive scan of the documents, under writes, deletes and expiry. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createServer } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();
const WORDS = ['ab', 'abc', 'abd', 'abcd', 'bc', 'bcd', 'cd', 'xyz', 'xy', 'rare'];
const SCHEMA = 'SCHEMA t TEXT NOSTEM WEIGHT 2 u TEXT NOSTEM g TAG INDEXMISSING n NUMERIC';

interface Document {
  t: string[];
  u: string[];
  g: string | undefined;
  n: number;
}
/** A query, and what it means. */
interface Condition {
  text: string;
  holds(document: Document): boolean;
}

const word = fc.constantFrom(...WORDS);
const tag = fc.constantFrom('red', 'green', 'blue');
const words = fc.array(word, { maxLength: 5 });
const document = fc.record({
  t: words,
  u: words,
  g: fc.option(tag, { nil: undefined }),
  n: fc.integer({ min: -200, max: 200 }),
});
const write = fc.record({
  key: fc.nat(700).map((n) => `d${n}`),
  document: fc.option(document, { freq: 6 }),
  expires: fc.nat(9).map((n) => n === 0),
});

const textOf = ({ t, u }: Document) => [...t, ...u];
const edits = (a: string, b: string): number =>
  a === '' || b === ''
    ? a.length + b.length
    : Math.min(
        edits(a.slice(1), b.slice(1)) + Number(a[0] !== b[0]),
        edits(a.slice(1), b) + 1,
        edits(a, b.slice(1)) + 1,
      );
const anyWord = (text: string, fits: (word: string) => boolean): Condition => {
  const fitting = WORDS.filter(fits);
  return { text, holds: (d) => textOf(d).some((one) => fitting.includes(one)) };
};

const { condition } = fc.letrec<{ condition: Condition }>((tie) => {
  const parts = fc.array(tie('condition'), { minLength: 2, maxLength: 3 });
  const joined = (all: Condition[], by: string) => all.map(({ text }) => `(${text})`).join(by);
  return {
    condition: fc.oneof(
      { maxDepth: 3 },
      word.map((w) => anyWord(w, (one) => one === w)),
      word.map((w) => anyWord(`${w}*`, (one) => one.startsWith(w))),
      word.map((w) => anyWord(`*${w}`, (one) => one.endsWith(w))),
      word.map((w) => anyWord(`%${w}%`, (one) => edits(one, w) <= 1)),
      word.map((w) => ({ text: `@u:${w}`, holds: (d) => d.u.includes(w) })),
      fc.tuple(word, word).map(([a, b]) => ({
        text: `"${a} ${b}"`,
        holds: (d) => ` ${textOf(d).join(' ')} `.includes(` ${a} ${b} `),
      })),
      tag.map((g) => ({ text: `@g:{${g}}`, holds: (d) => d.g === g })),
      fc.constant({ text: 'ismissing(@g)', holds: (d) => d.g === undefined }),
      fc.tuple(fc.integer({ min: -210, max: 210 }), fc.constantFrom(1, 9, 300)).map(([min, w]) => ({
        text: `@n:[${min} (${min + w}]`,
        holds: (d) => d.n >= min && d.n < min + w,
      })),
      tie('condition').map((c) => ({ text: `-(${c.text})`, holds: (d) => !c.holds(d) })),
      {
        weight: 4,
        arbitrary: parts.map((all) => ({
          text: joined(all, ' '),
          holds: (d) => all.every((c) => c.holds(d)),
        })),
      },
      {
        weight: 4,
        arbitrary: parts.map((all) => ({
          text: joined(all, '|'),
          holds: (d) => all.some((c) => c.holds(d)),
        })),
      },
    ),
  };
});

async function start() {
  const server = opened.keep(await createServer({ clock: 'manual' }));
  server.call('FT.CREATE', 'idx', ...SCHEMA.split(' '));
  /** In write order. */
  const model = new Map<string, Document & { expires?: boolean }>();
  const put = (key: string, d: Document | null, expires = false) => {
    model.delete(key);
    server.call('DEL', key);
    if (d === null) return;
    const g = d.g === undefined ? [] : ['g', d.g];
    server.call('HSET', key, 't', d.t.join(' '), 'u', d.u.join(' '), 'n', d.n, ...g);
    if (expires) server.call('PEXPIRE', key, 5);
    model.set(key, { ...d, expires });
  };
  const search = (query: string, options: string) =>
    server.call(
      'FT.SEARCH',
      'idx',
      query,
      'NOCONTENT',
      'DIALECT',
      2,
      ...options.split(' '),
    ) as string[];
  return { server, model, put, search };
}

test('finds, counts and ranks what a scan of the documents does', async () => {
  const { server, model, put, search } = await start();
  for (let seed = 1; seed <= 6; seed++) {
    for (const w of await fc.sample(write, { seed, numRuns: 500, plugins: [fc.unbiased()] }))
      put(w.key, w.document, w.expires);
    search('*', 'LIMIT 0 0');
    server.advance(10);
    for (const [key, { expires }] of model) if (expires) model.delete(key);
    for (const { text, holds } of await fc.sample(condition, {
      seed,
      numRuns: 40,
      plugins: [fc.unbiased()],
    })) {
      const keys = [...model.keys()].filter((key) => holds(model.get(key)!));
      const [total, ...all] = search(text, 'LIMIT 0 1000');
      expect([total, all.toSorted()], text).toEqual([keys.length, keys.toSorted()]);
      expect(search(text, 'LIMIT 2 5'), text).toEqual([total, ...all.slice(2, 7)]);
      const byNumber = keys.toSorted((a, b) => model.get(a)!.n - model.get(b)!.n).reverse();
      expect(search(text, 'SORTBY n DESC'), text).toEqual([total, ...byNumber.slice(0, 10)]);
    }
  }
});

test('scores by BM25 with the statistics of the documents that are left', async () => {
  const { model, put, search } = await start();
  for (const [i, w] of (
    await fc.sample(write, { seed: 7, numRuns: 900, plugins: [fc.unbiased()] })
  ).entries()) {
    put(w.key, w.document);
    if (i % 100 === 0) search('*', 'LIMIT 0 0');
  }
  const all = [...model.values()];
  const weigh = (d: Document, fits: (word: string) => boolean) =>
    2 * d.t.filter(fits).length + d.u.filter(fits).length;
  const average = all.reduce((sum, d) => sum + weigh(d, () => true), 0) / all.length;
  const bm25 = (d: Document, w: string) => {
    const n = all.filter((other) => textOf(other).includes(w)).length;
    const f = weigh(d, (one) => one === w);
    const idf = Math.log(1 + (all.length - n + 0.5) / (n + 0.5));
    return (idf * f * 2.2) / (f + 1.2 * (0.25 + (0.75 * weigh(d, () => true)) / average));
  };
  const [, ...page] = search('ab|rare', 'WITHSCORES LIMIT 0 50');
  expect(page).toHaveLength(100);
  for (let i = 0; i < page.length; i += 2) {
    const d = model.get(page[i])!;
    expect(Number(page[i + 1])).toBeCloseTo(bm25(d, 'ab') + bm25(d, 'rare'), 5);
  }
});

test('gives all its memory back when the documents are deleted', async () => {
  const { server, model, put, search } = await start();
  server.call(
    'FT.ALTER',
    'idx',
    'SCHEMA',
    'ADD',
    't',
    'AS',
    's',
    'TEXT',
    'PHONETIC',
    'dm:en',
    'SORTABLE',
  );
  const memory = () => {
    search('*', 'LIMIT 0 0');
    const info = server.call('FT.INFO', 'idx') as string[];
    return info[info.indexOf('total_index_memory_sz_mb') + 1];
  };
  const empty = memory();
  for (const [i, w] of (
    await fc.sample(write, { seed: 8, numRuns: 600, plugins: [fc.unbiased()] })
  ).entries()) {
    put(w.key, w.document && { ...w.document, t: ['running', 'runs', `walk${i}ing`] });
    if (i % 100 === 0) expect(memory()).not.toBe(empty);
  }
  for (const key of [...model.keys()]) put(key, null);
  expect(memory()).toBe(empty);
});

test('a hash field stops matching when it expires, before it is deleted', async () => {
  const server = await opened.server({ clock: 'manual', 'enable-debug-command': 'yes' });
  const run = (request: string) => server.call(...(request.split(' ') as [string]));
  run(`FT.CREATE idx ${SCHEMA}`);
  run('DEBUG SET-ACTIVE-EXPIRE 0');
  run('HSET d t ab u cd g red n 1');
  run('HPEXPIRE d 5 FIELDS 3 t g n');
  const counts = () =>
    ['ab', 'cd', '@g:{red}', '@n:[1]', 'ismissing(@g)'].flatMap((query) =>
      run(`FT.SEARCH idx ${query} LIMIT 0 0 DIALECT 2`),
    );
  expect(counts()).toEqual([1, 1, 1, 1, 0]);
  server.advance(10);
  expect(counts()).toEqual([0, 1, 0, 0, 1]);
});

test('a query counts each document once while other clients rewrite them', async () => {
  const { server, put } = await start();
  const count = 6000;
  const version = (i: number) => ({ t: ['ab', 'cd'], u: Array(i % 7).fill('xy'), g: 'red', n: i });
  for (let i = 0; i < count; i++) put(`d${i}`, version(i));
  const [reader, writer] = [opened.redis(server, { protocol: 2 }), opened.redis(server)];
  const query = `"ab cd" @n:[0 +inf] (${Array(20).fill('(ab @g:{red})').join('|')})`;
  let isDone = false;
  const reply = reader.call('FT.SEARCH', 'idx', query, 'TIMEOUT', 0, 'LIMIT', 0, 0).finally(() => {
    isDone = true;
  });
  let writes = 0;
  for (; !isDone; writes++) {
    const u = 'xy '.repeat(writes % 90);
    await writer.hset(`d${(writes * 613) % count}`, 't', `ab cd ${u}`, 'n', writes);
  }
  expect(await reply).toEqual([count]);
  expect(writes).toBeGreaterThan(1);
});

test('KNN returns k documents although the nearest ones have expired', async () => {
  const server = opened.keep(
    await createServer({ clock: 'manual', 'enable-debug-command': 'yes' }),
  );
  const vector = (x: number) => Buffer.from(Float32Array.of(x).buffer);
  const schema = 'SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
  server.call('FT.CREATE', 'idx', ...schema.split(' '));
  for (let i = 0; i < 1200; i++) server.call('HSET', `d${i}`, 'v', vector(i));
  const options = ['PARAMS', 2, 'q', vector(0), 'NOCONTENT', 'DIALECT', 2];
  const nearest = () => server.call('FT.SEARCH', 'idx', '*=>[KNN 2 @v $q]', ...options);
  expect(nearest()).toEqual([2, 'd0', 'd1']);
  server.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
  server.call('PEXPIRE', 'd0', 5);
  server.advance(10);
  expect(nearest()).toEqual([2, 'd1', 'd2']);
});
