/**
 * Compares KNN and VECTOR_RANGE queries of FT.SEARCH on an HNSW index and a FLAT index over the same hashes.
 */
import { Redis } from 'ioredis';
import { cpuNsWhenIdle, embeddings } from './lib/embeddings.mjs';
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { seeded } from './lib/seeded.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';

const DIMENSIONS = 384;
const K = 10;
const QUERIES = 100;
const EF_CONSTRUCTION = 64;
const EF_RUNTIMES = [10, 32, 64, 128];
const BATCH = 500;
const TAGS = 1000;

/** @param {{ vectors: number }} options */
export async function benchKnn({ vectors }) {
  console.log(`\n## The ${K} nearest of ${thousands(vectors)} vectors of ${DIMENSIONS} dimensions`);
  console.log(`\n${machineLine(machine())}\n`);
  const server = await startServer('respd', respdCommand());
  const redis = new Redis(server.port, '127.0.0.1', { protocol: 2 });
  try {
    const next = embeddings(seeded(1), DIMENSIONS);
    const queries = Array.from({ length: QUERIES }, next);
    await fill(redis, vectors, next);
    const buildUs = (await cpuNsWhenIdle(server.pid)) / 1000 / vectors;
    const { scanUs, rows } = await compare(redis, server.pid, queries);
    const cells = rows.map(({ ef, us, recall }) => [
      `HNSW, EF_RUNTIME ${ef}`,
      us.toFixed(0),
      (us / scanUs).toFixed(3),
      recall.toFixed(3),
    ]);
    console.log(
      table(
        ['index', 'us of CPU', 'ratio to FLAT', 'recall'],
        [['FLAT', scanUs.toFixed(0), '1', '1'], ...cells],
      ),
    );
    console.log(
      `\nIndexing with EF_CONSTRUCTION ${EF_CONSTRUCTION}: ${buildUs.toFixed(0)} us per vector.`,
    );
    const ranges = await compareRanges(redis, server.pid, queries);
    const rangeCells = ranges.map(({ what, flatUs, us, recall }) => [
      what,
      flatUs.toFixed(0),
      us.toFixed(0),
      recall.toFixed(4),
    ]);
    console.log(`\n${table(['VECTOR_RANGE', 'FLAT, us', 'HNSW, us', 'recall'], rangeCells)}`);
    const { ofScan, missed } = GOALS.knn;
    const isMet = rows.some(({ us, recall }) => us / scanUs <= ofScan && recall >= 1 - missed);
    const broken = isMet ? [] : [`knn: no recall of ${1 - missed} at a ratio of ${ofScan} to FLAT`];
    console.log(`\nGoal: a recall of ${1 - missed} at a ratio of at most ${ofScan}`);
    return { name: 'knn', vectors, buildUs, scanUs, rows, ranges, broken };
  } finally {
    redis.disconnect();
    await server.stop();
  }
}

/** @param {Redis} redis @param {number} vectors @param {() => Buffer} next */
async function fill(redis, vectors, next) {
  const field = ['TYPE', 'FLOAT32', 'DIM', DIMENSIONS, 'DISTANCE_METRIC', 'COSINE'];
  const indexes = { FLAT: field, HNSW: [...field, 'EF_CONSTRUCTION', EF_CONSTRUCTION] };
  for (const [name, words] of Object.entries(indexes))
    await redis.call(
      'FT.CREATE',
      name,
      'SCHEMA',
      'u',
      'TAG',
      'v',
      'VECTOR',
      name,
      words.length,
      ...words,
    );
  for (let from = 0; from < vectors; from += BATCH) {
    const length = Math.min(BATCH, vectors - from);
    await Promise.all(
      Array.from({ length }, (_, i) =>
        redis.hset(`doc:${from + i}`, 'u', `u${(from + i) % TAGS}`, 'v', next()),
      ),
    );
  }
}

/** @param {Redis} redis @param {number} pid @param {Buffer[]} queries */
async function compare(redis, pid, queries) {
  /** @param {string} index @param {string} options @param {Buffer[]} asked */
  const search = async (index, options, asked = queries) => {
    const words = [
      index,
      `*=>[KNN ${K} @v $q${options}]`,
      'NOCONTENT',
      'TIMEOUT',
      0,
      'DIALECT',
      2,
      'PARAMS',
      2,
      'q',
    ];
    const before = cpuTimeNs(pid);
    const found = [];
    for (const query of asked) {
      const reply = /** @type {string[]} */ (await redis.call('FT.SEARCH', ...words, query));
      found.push(reply.slice(1));
    }
    return { found, us: (cpuTimeNs(pid) - before) / 1000 / asked.length };
  };
  // Warm up the JIT compiler.
  await search('FLAT', '', queries.slice(0, 5));
  for (let round = 0; round < 5; round++) await search('HNSW', '');
  const exact = await search('FLAT', '');
  const rows = [];
  for (const ef of EF_RUNTIMES) {
    const { found, us } = await search('HNSW', ` EF_RUNTIME ${ef}`);
    const hits = found.flatMap((keys, i) => keys.filter((key) => exact.found[i].includes(key)));
    rows.push({ ef, us, recall: hits.length / (K * queries.length) });
  }
  return { scanUs: exact.us, rows };
}

/** Each radius is the distance of the query's nth neighbour. @param {Redis} redis @param {number} pid @param {Buffer[]} queries */
async function compareRanges(redis, pid, queries) {
  await redis.config('SET', 'search-approximate-ranges', 'yes');
  /** @param {string} index @param {(i: number) => string} text @param {string} options */
  const search = async (index, text, options = 'LIMIT 0 0') => {
    const words = `${options} TIMEOUT 0 DIALECT 2 PARAMS 2 q`.split(' ');
    const before = cpuTimeNs(pid);
    const replies = [];
    for (const [i, query] of queries.entries())
      replies.push(
        /** @type {[number, string, string[]]} */ (
          await redis.call('FT.SEARCH', index, text(i), ...words, query)
        ),
      );
    const us = (cpuTimeNs(pid) - before) / 1000 / queries.length;
    return { replies, us, found: replies.reduce((sum, [total]) => sum + total, 0) };
  };
  const rows = [];
  for (const { n, filter = '', attributes = '' } of [
    { n: 1 },
    { n: 10 },
    { n: 100 },
    { n: 1000 },
    { n: 100, attributes: '=>{$EPSILON: 0.1}' },
    { n: 1000, filter: '@u:{u1}' },
    { n: 10, filter: '-@u:{u1}' },
  ]) {
    const { replies } = await search(
      'FLAT',
      () => `*=>[KNN ${n} @v $q AS d]`,
      'SORTBY d DESC LIMIT 0 1 RETURN 1 d',
    );
    const text = (/** @type {number} */ i) =>
      `${filter} @v:[VECTOR_RANGE ${Number(replies[i][2][1]) + 1e-6} $q]${attributes}`;
    const exact = await search('FLAT', text);
    const { us, found } = await search('HNSW', text);
    rows.push({
      what: `${n} in range ${filter}${attributes}`,
      flatUs: exact.us,
      us,
      recall: found / exact.found,
    });
  }
  return rows;
}
