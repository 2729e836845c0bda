/**
 * Compares the CPU time and the recall of vector sets with Redis's, and measures the CPU time that the graph
 * of a search index takes. Both servers get the same vectors in paired rounds, so their sets grow together.
 */
import { Redis } from 'ioredis';
import { cpuNsWhenIdle, embeddings, uniformVectors } from './lib/embeddings.mjs';
import { GOALS } from './lib/goals.mjs';
import { medianInterval, paired, ratioCells } from './lib/paired.mjs';
import { cpuTimeNs, lifetimeCpuNs } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, misses, table, thousands } from './lib/report.mjs';
import { seeded } from './lib/seeded.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';

const SET = { vectors: 10_000, dimensions: 384 };
const INDEX = { vectors: 20_000, dimensions: 768 };
/** Commands per round. */
const BATCH = 500;
const COUNT = 10;
const GOAL = GOALS.vectors;

/** @typedef {{ pid: number, redis: Redis }} Side */
/** @typedef {[string, ...(string | number | Buffer)[]]} Command */

export async function benchVectors() {
  console.log(`\n## Vectors\n\n${machineLine(machine())}\n`);
  const servers = [
    await startServer('respd', respdCommand()),
    await startServer('redis', redisCommand()),
  ];
  const sides = servers.map(({ pid, port }) => ({
    pid,
    redis: new Redis(port, '127.0.0.1', { protocol: 2 }),
  }));
  try {
    const sets = [await compareSets(sides, 'Q8'), await compareSets(sides, 'NOQUANT')];
    const rows = sets.flatMap((set) => set.rows);
    const cells = rows.map((row) => [
      row.what,
      row.ours.toFixed(0),
      row.theirs.toFixed(0),
      ...ratioCells(row, GOAL.ratio),
    ]);
    const head = ['command', 'respd, us', 'Redis, us', `ratio, goal ${GOAL.ratio}`, '95% interval'];
    console.log(`${table(head, cells)}\n`);
    const broken = rows.filter(({ ratio }) => misses(ratio, GOAL.ratio)).map(({ what }) => what);
    for (const { quantization, recalls } of sets) {
      const [ours, theirs] = recalls.map((recall) => recall.toFixed(4));
      console.log(`Recall with ${quantization}: respd ${ours}, Redis ${theirs}`);
      if (recalls[0] < recalls[1] - GOAL.recallGap) broken.push(`recall with ${quantization}`);
    }
    const indexSeconds = await buildIndex(sides[0]);
    const index = `HNSW index of ${thousands(INDEX.vectors)} vectors of ${INDEX.dimensions} dimensions`;
    console.log(`\n${index}: ${marked(indexSeconds, GOAL.indexSeconds)} s of CPU`);
    if (misses(indexSeconds, GOAL.indexSeconds)) broken.push(index);
    return { name: 'vectors', sets, indexSeconds, broken };
  } finally {
    for (const { redis } of sides) redis.disconnect();
    for (const server of servers) await server.stop();
  }
}

/**
 * Sends commands as a pipeline. The CPU time includes the thread that Redis starts for each VSIM.
 * @param {Side} side @param {Command[]} commands
 */
async function send({ pid, redis }, commands) {
  const cpuNs = commands[0][0] === 'VSIM' ? lifetimeCpuNs : cpuTimeNs;
  const before = cpuNs(pid);
  const replies = await Promise.all(commands.map(([name, ...args]) => redis.call(name, ...args)));
  return { replies, us: (cpuNs(pid) - before) / 1000 / commands.length };
}

/** @param {Side[]} sides @param {string} quantization also the key */
async function compareSets(sides, quantization) {
  const generator = process.env.VECTORS === 'uniform' ? uniformVectors : embeddings;
  const next = generator(seeded(1), SET.dimensions);
  /** @type {number[][]} */
  const [ours, theirs] = [[], []];
  for (let from = 0; from < SET.vectors; from += BATCH) {
    /** @type {Command[]} */
    const adds = Array.from({ length: BATCH }, (_, i) => {
      return ['VADD', quantization, 'FP32', next(), from + i, quantization];
    });
    ours.push((await send(sides[0], adds)).us);
    theirs.push((await send(sides[1], adds)).us);
  }
  const added = medianInterval(ours.map((us, i) => us / theirs[i]));
  /** @type {Command[]} */
  const queries = Array.from({ length: BATCH }, () => ['VSIM', quantization, 'FP32', next()]);
  const searched = await paired(
    async () => (await send(sides[0], queries)).us,
    async () => (await send(sides[1], queries)).us,
    { seconds: 5 },
  );
  const rows = [
    {
      what: `VADD ${quantization}`,
      ours: median(ours),
      theirs: median(theirs),
      rounds: ours.length,
      ...added,
    },
    { what: `VSIM ${quantization}`, ...searched },
  ];
  const recalls = [await recallOf(sides[0], queries), await recallOf(sides[1], queries)];
  return { quantization, rows, recalls };
}

/** The fraction of the exact results that VSIM finds. @param {Side} side @param {Command[]} queries */
async function recallOf(side, queries) {
  /** @type {Command[]} */
  const exactQueries = queries.map((query) => [...query, 'TRUTH']);
  const exact = /** @type {string[][]} */ ((await send(side, exactQueries)).replies);
  const found = /** @type {string[][]} */ ((await send(side, queries)).replies);
  const hits = found.flatMap((names, i) => names.filter((name) => exact[i].includes(name)));
  return hits.length / (COUNT * queries.length);
}

/** @param {Side} side @returns {Promise<number>} seconds of CPU, from FT.CREATE until the server is idle */
async function buildIndex({ pid, redis }) {
  const next = embeddings(seeded(2), INDEX.dimensions);
  for (let from = 0; from < INDEX.vectors; from += BATCH)
    await Promise.all(
      Array.from({ length: BATCH }, (_, i) => redis.hset(`${from + i}`, 'v', next())),
    );
  const before = cpuTimeNs(pid);
  const field = ['TYPE', 'FLOAT32', 'DIM', INDEX.dimensions, 'DISTANCE_METRIC', 'COSINE'];
  await redis.call('FT.CREATE', 'index', 'SCHEMA', 'v', 'VECTOR', 'HNSW', field.length, ...field);
  return ((await cpuNsWhenIdle(pid)) - before) / 1e9;
}
