/** Queries that must not repeat work: VECTOR_RANGE beside a filter, and the matched words of each row. */
import { afterEach, expect, test, vi } from 'vitest';
import { VectorIndex } from '../../../src/datastructs/vectors/vector-index.js';
import { VectorTable } from '../../../src/datastructs/vectors/vector-table.js';
import { atOnce } from '../../../src/datastructs/work.js';
import { Plan } from '../../../src/modules/search/query/plan.js';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();
afterEach(() => vi.restoreAllMocks());

test.each(['FLAT', 'HNSW'])(
  'VECTOR_RANGE on %s measures only the matches of its filter',
  async (algorithm) => {
    const server = await opened.server();
    const at = (x: number) => Buffer.from(Float32Array.of(x).buffer);
    const schema = `idx SCHEMA u TAG n NUMERIC v VECTOR ${algorithm} 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2`;
    server.call('FT.CREATE', ...schema.split(' '));
    for (let i = 0; i < 100; i++)
      server.call('HSET', i, 'u', `a${i % 10},b${i % 4}`, 'n', i, 'v', at(i));
    server.call('HSET', 'without', 'u', 'a1');
    const search = (query: string, ...more: (string | number)[]) =>
      server.call(
        'FT.SEARCH',
        'idx',
        query.replace('NEAR', '@v:[VECTOR_RANGE 441 $q]'),
        ...more,
        'PARAMS',
        2,
        'q',
        at(0),
        'DIALECT',
        2,
      ) as string[];
    const compare = vi.spyOn(VectorTable.prototype, 'compare');
    for (const [query, keys, measured] of [
      ['@u:{a1} NEAR', '1 11 21', 10],
      ['NEAR @u:{a1} @u:{b1}', '1 21', 5],
      ['NEAR @n:[20 23]', '20 21', 4],
      ['(NEAR|@n:[91]) @u:{a1}', '1 11 21 91', 10],
      ['-NEAR @u:{a1} @u:{b1}', '41 61 81', 5],
      ['(@u:{a1} NEAR)|@n:[50]', '1 11 21 50', 10],
    ] as const) {
      compare.mockClear();
      const found = search(query, 'NOCONTENT', 'SORTBY', 'n').slice(1).join(' ');
      expect([found, compare.mock.calls.length], query).toEqual([keys, measured]);
    }
    expect(search('(@n:[3] NEAR=>{$YIELD_DISTANCE_AS:d})|@n:[2]', 'RETURN', 1, 'd').flat()).toEqual(
      [2, '2', 'd', '4', '3', 'd', '9'],
    );
  },
);

test.each([
  ['no', '$EPSILON: 0.1', true],
  ['yes', '$EPSILON: 0.1', false],
  ['yes', '$HYBRID_POLICY: ADHOC_BF', true],
])(
  'with search-approximate-ranges %s and %s, a range is exact: %s',
  async (value, attribute, exact) => {
    const server = await opened.server({ 'search-approximate-ranges': value });
    server.call(
      ...'FT.CREATE idx SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'.split(' '),
    );
    const within = vi.spyOn(VectorIndex.prototype, 'within');
    const query = `@v:[VECTOR_RANGE 1 $q]=>{${attribute}}`;
    server.call('FT.SEARCH', 'idx', query, ...'PARAMS 2 q aaaa DIALECT 2'.split(' '));
    expect(within.mock.calls[0][2]).toMatchObject({ exact });
  },
);

test.each(['l2', 'cosine', 'ip'] as const)(
  'a range by %s is found in the graph and the pending vectors',
  (metric) => {
    const below = seeded(3);
    const any = () => new Float32Array(4).map(() => below(2000) / 2000 - 0.5);
    const index = new VectorIndex({ dimensions: 4, metric, graph: { m: 8, efConstruction: 32 } });
    for (let id = 0; id < 2500; id++) {
      index.set(id, any());
      if (id < 2400) index.linkSome();
      if (id % 20 === 0) index.delete(below(id));
    }
    const query = any();
    const all = atOnce(index.within(query, Infinity));
    expect(all).toHaveLength(index.size);
    const compare = vi.spyOn(VectorTable.prototype, 'compare');
    for (const count of [1, 200])
      expect(atOnce(index.within(query, all[count - 1].distance))).toEqual(all.slice(0, count));
    expect(compare.mock.calls.length).toBeLessThan(500);
    // With this epsilon the search would visit all nodes, so a scan takes over.
    expect(atOnce(index.within(query, all[9].distance, { epsilon: 1e6 }))).toEqual(
      all.slice(0, 10),
    );
    expect(compare.mock.calls.length).toBeGreaterThan(index.size);
  },
);

test('the matched words come from one compilation, unless the row has been written since', async () => {
  const server = await opened.server();
  server.call('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT', 'u', 'TEXT', 'n', 'NUMERIC');
  for (const [n, text] of ['red fox', 'fox red den', 'dens cub', 'red fox cub', 'den'].entries())
    server.call('HSET', `d${n}`, 't', text, 'n', n);
  const compileFor = vi.spyOn(Plan.prototype, 'compileFor');
  const ask = (command: string, options: string) =>
    server.call(
      command,
      'idx',
      '"red fox"|(den ~cu*)|(@u:cub)',
      ...`${options} DIALECT 2`.split(' '),
    ) as unknown[];
  const marked = ask('FT.SEARCH', 'HIGHLIGHT TAGS [ ] RETURN 1 t SORTBY n DESC').filter(
    Array.isArray,
  );
  expect(marked.map(([, text]) => text)).toEqual([
    '[den]',
    '[red] [fox] cub',
    '[dens] [cub]',
    'fox red [den]',
    '[red] [fox]',
  ]);
  const termsOf = (rows: unknown) =>
    (rows as string[][]).slice(1).map(([, terms]) => String(terms));
  const [first, cursor] = ask('FT.AGGREGATE', 'APPLY matched_terms() AS m WITHCURSOR COUNT 2');
  expect(termsOf(first)).toEqual(['red,fox', 'den']);
  expect(compileFor).not.toHaveBeenCalled();
  server.call('HSET', 'd4', 't', 'red den cute');
  const [rest] = server.call('FT.CURSOR', 'READ', 'idx', cursor as number, 'COUNT', 9) as unknown[];
  expect(termsOf(rest)).toEqual(['dens,cub', 'red,fox', 'den,cute']);
});
