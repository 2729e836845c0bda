/** Numbers, signs and stray punctuation in queries, and what sorting and reducers return. */
import { afterAll, expect, test } from 'vitest';
import { createServer } from '../../../src/index.js';

const DOCUMENTS = {
  a: { t: 'new covid-19 vaccine', p: '-1', list: 'x,y,z', tag: '-inf', v: 'aaaa' },
  b: { t: 'covid rules 3', u: '14 19th', p: '10', list: 'x,y,z' },
  c: { t: 'pi 3.14', p: '9', list: 'x' },
};

const server = await createServer();
afterAll(() => server.close());

const words = (line: string) => line.split(' ');
server.call(
  'FT.CREATE',
  ...words('idx SCHEMA t TEXT u TEXT tag TAG p AS price NUMERIC SORTABLE'),
  ...words('v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'),
);
for (const [key, fields] of Object.entries(DOCUMENTS))
  server.call('HSET', key, ...Object.entries(fields).flat());

test.each<[query: string, keys: string, dialects?: number[]]>([
  ['covid-19', 'a'],
  ['cov*-19', 'a'],
  ['@t:covid-19*', 'a'],
  ['-covid-19', 'bc'],
  ['covid -19', 'b'],
  ['covid-rules', 'a'],
  ['(new covid-19 vaccine)=>{$slop:0;$inorder:true}', 'a'],
  ['%1.9%', 'a'],
  ['@t:3.14', 'c'],
  ['@price:[- 1 + 1]', 'a'],
  ['@price:[( - 1 --9]', 'c'],
  ['@price:[-(1 9]', 'c', [1]],
  ['@price:[- $one + $one]', 'a', [2]],
  ['@price>$one@price<10=>{$weight:2}', 'c', [2]],
  ['@tag:{-inf}', 'a'],
  ['pi @ 3 $', 'c'],
  ['"pi", | rules', 'bc'],
  ['pi,=>{$weight:2;;}=>{$slop:1}', 'c'],
  ['@t|unknown:pi', 'c', [1]],
  ['the=>[KNN 1 @v $v]', 'a', [2]],
])('%s finds %s', (query, keys, dialects = [1, 2]) => {
  for (const dialect of dialects) {
    const options = words(`NOCONTENT PARAMS 4 one 1 v aaaa DIALECT ${dialect}`);
    const [, ...found] = server.call('FT.SEARCH', 'idx', query, ...options) as string[];
    expect(found.sort().join(''), `dialect ${dialect}`).toBe(keys);
  }
});

test('a double negation scores like its operand', () => {
  const search = (query: string) => server.call('FT.SEARCH', 'idx', query, 'WITHSCORES');
  expect(search('--pi')).toEqual(search('pi'));
});

test('FT.SEARCH returns the sort field under its alias', () => {
  const [, , fields] = server.call('FT.SEARCH', ...words('idx pi SORTBY price')) as unknown[];
  expect(fields).toEqual(['price', '9', 't', 'pi 3.14', 'p', '9', 'list', 'x']);
});

test.each([
  ['APPLY split(@list) AS l GROUPBY 0 REDUCE COUNT_DISTINCT 1 @l AS x', '2'],
  ['GROUPBY 0 REDUCE FIRST_VALUE 4 @price BY @list DESC AS x', '-1'],
  ['GROUPBY 0 REDUCE QUANTILE 3 @price 0.5 100 AS x', '9'],
  ['GROUPBY 1 @price REDUCE TOLIST 1 @price AS x SORTBY 2 @x DESC', ['10']],
])('%s', (steps, value) => {
  const [, row] = server.call(
    'FT.AGGREGATE',
    ...words(`idx * LOAD 1 @list ${steps}`),
  ) as unknown[][];
  expect(row.at(-1)).toEqual(value);
});
