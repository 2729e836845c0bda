/**
 * Measures `value-compression` with real files as values: how many keys a full cache holds, and what requests cost.
 * The CPU rows use a data set of twice `maxmemory`. Their baseline is respd without compression and with enough
 * memory, so that both answer every GET with a value.
 */
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs, takePeakResidentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, median, table } from './lib/report.mjs';
import { sampleValues } from './lib/sample-values.mjs';
import { seeded, zipfRanks } from './lib/seeded.mjs';
import { bringIntoUse, redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, encode } from './lib/wire.mjs';

const MAXMEMORY = 64 * 2 ** 20;
const CACHE = ['--maxmemory', `${MAXMEMORY}`, '--maxmemory-policy', 'allkeys-lru'];
/** The load runs at full speed, where the default CPU budget would make the server evict instead. */
const COMPRESSING = [...CACHE, '--value-compression', 'yes', '--value-compression-cpu', '100'];
const ROUNDS = 7;
const REQUESTS = { json: 40_000, html: 6000 };
const LINE_END = Buffer.from('\r\n');

export async function benchCompression() {
  console.log(`\n## Value compression\n\n${machineLine(machine())}\n`);
  const rows = [...(await measure('json')), ...(await measure('html'))];
  const cells = rows.map(({ name, ours, base, ratio, goal }) => [
    name,
    ours.toFixed(1),
    base.toFixed(1),
    ratio.toFixed(2),
    `${goal ?? ''}`,
  ]);
  console.log(table(['', 'compressed', 'baseline', 'ratio', 'goal'], cells));
  return {
    name: 'compression',
    rows,
    broken: rows.filter(({ isMissed }) => isMissed).map(({ name }) => name),
  };
}

/** @param {'json' | 'html'} kind */
async function measure(kind) {
  const values = sampleValues(kind);
  const meanBytes = values.reduce((sum, { length }) => sum + length, 0) / values.length;
  const plainKeys = Math.floor(MAXMEMORY / meanBytes);
  const title = `${values.length} ${kind} files of ${Math.round(meanBytes)} bytes`;
  /** @param {{ port: number }} server @param {number} total */
  const fill = ({ port }, total) =>
    drive({ port, connections: 1, depth: 10, total, template: requests(values, (i) => i, 1) });
  const ours = await startServer('respd', [...respdCommand(), ...COMPRESSING]);
  const plain = await startServer('respd', respdCommand());
  for (const server of [ours, plain]) {
    await bringIntoUse(server);
    await fill(server, 2 * plainKeys);
  }
  const { hotGet, keys, zipf } = GOALS.compression;
  const mixed = requests(values, zipfRanks(seeded(1), 2 * plainKeys, 0.99), 0.1);
  const hot = requests(values, (i) => i % 50, 0);
  const rows = [
    {
      name: `${kind}: Zipf 0.99, 10% writes, CPU µs`,
      ...(await compare([ours, plain], mixed, REQUESTS[kind], zipf)),
    },
    {
      name: `${kind}: GET of keys in use, CPU µs`,
      ...(await compare([ours, plain], hot, REQUESTS[kind], hotGet)),
    },
  ];
  await plain.stop();
  const real = await startServer('redis-server', [...redisCommand(), ...CACHE]);
  /** @type {number[][]} */
  const held = [];
  for (const server of [ours, real]) {
    await fill(server, 7 * plainKeys);
    held.push([
      Number((await ask(server.port, ['DBSIZE'])).slice(1)),
      takePeakResidentBytes(server.pid) / 2 ** 20,
    ]);
    await server.stop();
  }
  const beside = (/** @type {number} */ i) => ({
    ours: held[0][i],
    base: held[1][i],
    ratio: held[0][i] / held[1][i],
  });
  return [
    {
      name: `${title}: keys, beside Redis`,
      ...beside(0),
      goal: keys[kind],
      isMissed: beside(0).ratio < keys[kind],
    },
    { name: `${kind}: peak RSS MB, beside Redis`, ...beside(1), goal: undefined, isMissed: false },
    ...rows,
  ];
}

/**
 * Alternating rounds of unpipelined requests, after one for the warm-up.
 * @param {{ pid: number, port: number }[]} servers @param {import('./lib/wire.mjs').Requests} template
 * @param {number} total @param {number} goal
 */
async function compare(servers, template, total, goal) {
  /** @type {number[][]} */
  const times = [[], []];
  for (let round = 0; round <= ROUNDS; round++) {
    for (const [i, { pid, port }] of servers.entries()) {
      const before = cpuTimeNs(pid);
      await drive({ port, connections: 20, depth: 1, total, template });
      if (round > 0) times[i].push((cpuTimeNs(pid) - before) / 1000 / total);
    }
  }
  const ratio = median(times[0].map((us, i) => us / times[1][i]));
  return { ours: median(times[0]), base: median(times[1]), ratio, goal, isMissed: ratio > goal };
}

/**
 * @param {Buffer[]} values @param {(index: number) => number} keyOf @param {number} writeShare
 * @returns {import('./lib/wire.mjs').Requests}
 */
function requests(values, keyOf, writeShare) {
  const random = seeded(2);
  const request = (/** @type {number} */ number) => {
    const key = `key:${number}`;
    if (random() >= writeShare) return Buffer.from(encode(['GET', key]));
    const value = values[number % values.length];
    return [
      Buffer.from(`*3\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n$${value.length}\r\n`),
      value,
      LINE_END,
    ];
  };
  return {
    replies: 1,
    batch: (from, count) =>
      Array.from({ length: count }, (_, i) => request(keyOf(from + i))).flat(),
  };
}
