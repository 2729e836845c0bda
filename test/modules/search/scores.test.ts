/** The parts of a score: stems, distances and tags. The expected values follow from the formulas in scoring.ts. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

async function indexed(schema: string, ...documents: string[][]) {
  const server = await opened.server();
  server.call('FT.CREATE', 'idx', 'SCHEMA', ...schema.split(' '));
  for (const [i, fields] of documents.entries()) server.call('HSET', `d${i}`, ...fields);
  const scores = (query: string, ...options: string[]) => {
    const reply = server.call('FT.SEARCH', 'idx', query, 'NOCONTENT', 'WITHSCORES', ...options);
    const [, ...rest] = reply as string[];
    const rows = rest.flatMap((key, i) =>
      i % 2 ? [] : [[key, Number(Number(rest[i + 1]).toFixed(5))]],
    );
    return Object.fromEntries(rows);
  };
  return { server, scores };
}

test('a word, its stem family and its stem are scored apart', async () => {
  const texts = ['walking', 'walked', 'walked', 'walk', 'other'].map((word) => ['t', word]);
  const { scores } = await indexed('t TEXT', ...texts);
  // All documents have the average length, so a term that is in n of the 5 scores its IDF.
  const idf = (n: number) => Math.log(1 + (5 - n + 0.5) / (n + 0.5));
  const rounded = (score: number) => Number(score.toFixed(5));
  expect(scores('walking')).toEqual({
    d0: rounded(idf(1) + idf(3)),
    d1: rounded(idf(3)),
    d2: rounded(idf(3)),
    d3: rounded(idf(1)),
  });
});

test('TFIDF and BM25 divide by the distance between the terms', async () => {
  const { scores } = await indexed('t TEXT', ['t', 'red fox x y z'], ['t', 'red x y z fox']);
  expect(scores('red fox', 'SCORER', 'TFIDF')).toEqual({ d0: 2, d1: 0.5 });
  // Each term gives 1 / (1 + 1.2 × (0.5 + 0.5 × 5)).
  expect(scores('red fox', 'SCORER', 'BM25')).toEqual({ d0: 0.43478, d1: 0.1087 });
});

test('SLOP counts the words across text fields', async () => {
  const { scores } = await indexed('t TEXT u TEXT', ['t', 'red old', 'u', 'fox']);
  expect(scores('red fox', 'SLOP', '0')).toEqual({});
  expect(Object.keys(scores('red fox', 'SLOP', '1'))).toEqual(['d0']);
});

test('FT.HYBRID does not score tag conditions', async () => {
  const vector = 'v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2';
  const { server, scores } = await indexed(`g TAG ${vector}`, ['g', 'red', 'v', 'ab']);
  expect(scores('@g:{red}').d0).toBeGreaterThan(0);
  const request = 'idx SEARCH @g:{red} YIELD_SCORE_AS text VSIM @v $q PARAMS 2 q ab';
  const reply = (server.call('FT.HYBRID', ...request.split(' ')) as string[]).flat(3);
  expect(reply[reply.indexOf('text') + 1]).toBe('0');
});
