/** Seeded FT.AGGREGATE and FT.HYBRID queries over the documents of documents.ts. */
import { conditionOf, loadDocuments, pick, queryOf, vectorOf } from './documents.js';
import type { Query, Workload } from './twins.js';

type Random = (below: number) => number;

const REDUCERS = [
  'COUNT 0',
  ...'SUM MIN MAX AVG STDDEV COUNT_DISTINCT COUNT_DISTINCTISH TOLIST'
    .split(' ')
    .map((name) => `${name} 1 @price`),
  'TOLIST 1 @title',
  'COUNT_DISTINCT 1 @body',
  'QUANTILE 2 @price 0',
  'QUANTILE 2 @price 0.5',
  'QUANTILE 2 @price 0.9',
  'FIRST_VALUE 1 @title',
  'FIRST_VALUE 4 @body BY @price DESC',
  // The sample is larger than any group, so it has every value.
  'RANDOM_SAMPLE 2 @price 500',
  'COLLECT 4 FIELDS 2 @title @price',
  'COLLECT 10 FIELDS 1 @title SORTBY 2 @price DESC LIMIT 1 3',
  'COLLECT 5 FIELDS * LIMIT 0 2',
];

const split = (steps: string[]) => steps.join(' ').split(' ').filter(Boolean);
const maybe = (random: Random, ...choices: string[]) => pick(random, ['', ...choices]);

function rowSteps(random: Random, name: string): string {
  return maybe(
    random,
    'LOAD 2 @__key @color',
    'LOAD 4 @body AS text @price',
    'LOAD *',
    `APPLY upper(@title) AS ${name}`,
    `APPLY matched_terms() AS ${name}`,
    'FILTER @price>4',
  );
}

function arrangement(random: Random, ...keys: string[]): string {
  const sort = `SORTBY 2 @${pick(random, keys)} ${pick(random, ['ASC', 'DESC'])}`;
  const limit = pick(random, ['LIMIT 0 0', 'LIMIT 0 5', 'LIMIT 7 40', 'LIMIT 0 300']);
  return pick(random, [`${sort} MAX 30`, limit, `${sort} ${limit}`]);
}

function grouping(random: Random): string[] {
  const keys = pick(random, [
    'GROUPBY 0',
    'GROUPBY 1 @color',
    'GROUPBY 2 @color @price',
    'APPLY matched_terms() AS words GROUPBY 1 @words',
  ]);
  const reducers = ['a', 'b', 'c'].map((name) => `REDUCE ${pick(random, REDUCERS)} AS ${name}`);
  const after = maybe(
    random,
    arrangement(random, 'n'),
    'FILTER @n>2',
    'GROUPBY 1 @n REDUCE COUNT 0',
  );
  return [keys, 'REDUCE COUNT 0 AS n', ...reducers, after];
}

function stepsOf(random: Random, ...sortKeys: string[]): string[] {
  const arranged = () => arrangement(random, 'price', 'title', 'color', ...sortKeys);
  return [
    rowSteps(random, 'x'),
    ...(random(2) ? [arranged(), rowSteps(random, 'y')] : []),
    ...(random(5) ? [] : [arranged()]),
    ...(random(2) ? grouping(random) : []),
  ];
}

function aggregationOf(random: Random): Query {
  const { head, isKnn, tail } = queryOf(random, 'FT.AGGREGATE');
  const options = [
    maybe(random, 'ADDSCORES'),
    maybe(random, 'WITHCOUNT', 'WITHSORTKEYS'),
    ...stepsOf(random, ...(isKnn ? ['distance'] : [])),
    random(3) ? '' : `WITHCURSOR COUNT ${pick(random, [7, 40, 100])}`,
  ];
  return { args: [...head, ...split(options), ...tail], resp3: random(2) === 0 };
}

function hybridOf(random: Random): Query {
  const text = [
    conditionOf(random),
    ...split([maybe(random, 'SCORER BM25STD.NORM', 'SCORER TFIDF', 'YIELD_SCORE_AS text_score')]),
  ];
  const vector = [
    ...split(['@at $v', maybe(random, 'KNN 2 K 3', 'KNN 2 K 40', 'RANGE 2 RADIUS 9')]),
    ...(random(3) ? [] : ['FILTER', conditionOf(random)]),
  ];
  const options = split([
    maybe(random, 'COMBINE RRF 2 WINDOW 7', 'COMBINE LINEAR 6 ALPHA 0.4 BETA 0.6 WINDOW 50'),
    ...(random(3) ? stepsOf(random) : []),
    random(4) ? '' : 'WITHCURSOR COUNT 8',
  ]);
  const head = ['FT.HYBRID', pick(random, ['hashes', 'json']), 'SEARCH', ...text];
  return {
    args: [...head, 'VSIM', ...vector, ...options, 'PARAMS', 2, 'v', vectorOf(random)],
    resp3: random(2) === 0,
  };
}

export const pipelines: Workload = {
  load: loadDocuments,
  query: (random) => (random(4) ? aggregationOf(random) : hybridOf(random)),
};
