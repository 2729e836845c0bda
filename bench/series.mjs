/**
 * Compares the CPU time of TS.ADD with SADD, and of TS.RANGE over a million samples with a plain
 * loop.
 */
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, misses, table } from './lib/report.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

const SAMPLES = 1_000_000;
const ADDS = 100_000;
const FIRST_TIME = 1_700_000_000_000;
const STEP_MS = 1000;
/** From 10.00 to 39.99. @param {number} i */
const hundredths = (i) => 1000 + ((Math.imul(i, 0x9e3779b1) >>> 8) % 3000);

/**
 * The key, the aggregator, and the samples per bucket.
 * @type {[string, string, number][]}
 */
const QUERIES = [
  ['compressed', '', 1],
  ['compressed', 'max', 100_000],
  ['compressed', 'avg', 1000],
  ['uncompressed', 'avg', 1000],
];

/** @param {string} key @param {number} first number of the first sample */
function adding(key, first) {
  return new Template(
    ['TS.ADD', key, '#'.repeat(13), '##.##'],
    [
      (i) => FIRST_TIME + STEP_MS * (first + i),
      (i) => Math.floor(hundredths(i) / 100),
      (i) => hundredths(i) % 100,
    ],
  );
}

/**
 * Builds the same reply as TS.RANGE, without a server.
 * @param {Float64Array} samples
 * @param {string} aggregator
 * @param {number} bucketMs
 */
function plainLoop(samples, aggregator, bucketMs) {
  const pieces = [];
  let text = '';
  for (let i = 0; i < samples.length;) {
    const start = samples[i];
    const first = i;
    let sum = 0;
    let max = Number.NEGATIVE_INFINITY;
    for (; i < samples.length && samples[i] < start + bucketMs; i += 2) {
      sum += samples[i + 1];
      if (samples[i + 1] > max) max = samples[i + 1];
    }
    text += `*2\r\n:${start}\r\n+${aggregator === 'avg' ? (2 * sum) / (i - first) : max}\r\n`;
    if (text.length < 16_384 && i < samples.length) continue;
    pieces.push(Buffer.from(text, 'latin1'));
    text = '';
  }
  return pieces;
}

/** @param {{ rounds: number }} options */
export async function benchSeries({ rounds }) {
  console.log(`\n## Time series\n\n${machineLine(machine())}\n`);
  const server = await startServer('respd', respdCommand());
  const { pid, port } = server;
  /**
   * Returns microseconds of CPU per request.
   * @param {Template} template
   * @param {number} total
   * @param {number} depth
   */
  const serve = async (template, total, depth) => {
    const before = cpuTimeNs(pid);
    await drive({ port, connections: 1, depth, total, template });
    return (cpuTimeNs(pid) - before) / 1000 / total;
  };
  /** @type {{ what: string, us: number, otherUs: number, goal: number }[]} */
  const rows = [];
  /** @param {string} what @param {number} goal @param {(round: number) => Promise<number[]>} both */
  const compare = async (what, goal, both) => {
    /** @type {number[][]} */
    const pairs = [];
    await both(0);
    for (let round = 1; round <= rounds; round++) pairs.push(await both(round));
    const [us, otherUs] = [0, 1].map((i) => median(pairs.map((pair) => pair[i])));
    rows.push({ what, us, otherUs, goal });
  };

  for (const key of ['compressed', 'uncompressed']) {
    await ask(port, ['TS.CREATE', key, 'ENCODING', key]);
    await serve(adding(key, 0), SAMPLES, 2000);
  }
  await compare('TS.ADD vs. SADD, pipeline 64', GOALS.series.addRatio, async (round) => [
    await serve(adding('added', round * ADDS), ADDS, 64),
    await serve(new Template(['SADD', 'set', `member:${round}:######`]), ADDS, 64),
  ]);
  const samples = new Float64Array(2 * SAMPLES).map((_, i) =>
    i % 2 === 0 ? FIRST_TIME + (STEP_MS * i) / 2 : hundredths(i >> 1) / 100,
  );
  for (const [key, aggregator, size] of QUERIES) {
    const request = ['TS.RANGE', key, '-', '+'];
    if (aggregator) request.push('AGGREGATION', aggregator, `${size * STEP_MS}`);
    const template = Object.assign(new Template(request), { replies: 1 + (3 * SAMPLES) / size });
    const times = aggregator ? 20 : 1;
    await compare(request.join(' '), GOALS.series.rangeRatio, async () => {
      const before = process.cpuUsage();
      for (let i = 0; i < times; i++) plainLoop(samples, aggregator, size * STEP_MS);
      const { user, system } = process.cpuUsage(before);
      return [await serve(template, times, 1), (user + system) / times];
    });
  }
  await server.stop();
  const lines = rows.map(({ what, us, otherUs, goal }) => [
    what,
    us.toFixed(2),
    otherUs.toFixed(2),
    marked(us / otherUs, goal),
  ]);
  console.log(table(['what', 'CPU us', 'baseline us', 'ratio'], lines));
  const broken = rows.filter(({ us, otherUs, goal }) => misses(us / otherUs, goal));
  console.log(
    `\nGoal: a ratio of at most ${GOALS.series.addRatio} for TS.ADD, and ${GOALS.series.rangeRatio} for TS.RANGE`,
  );
  return { name: 'series', rows, broken: broken.map(({ what }) => what) };
}
