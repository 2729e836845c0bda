/**
 * Tail latency under a steady, moderate load. The probe does not wait for its replies, so a pause counts
 * once for each millisecond that it lasts.
 */
import { GOALS } from './lib/goals.mjs';
import { startProbe } from './lib/probe.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

const PER_SECOND = 10_000;
const SECONDS = 20;
const UNMEASURED_SECONDS = 3;
const KEY = 'key:########';
/** A prime. Its multiples visit the keys in a scattered order. */
const STRIDE = 1_299_709;
const FULL_CACHE = ['maxmemory', '1gb', 'maxmemory-policy', 'allkeys-lru'];
const UPDATE_SESSION = `local text = redis.call('GET', KEYS[1])
  local session = text and cjson.decode(text) or { visits = 0 }
  session.visits = session.visits + 1
  session.recent = { 'home', 'cart', session.visits }
  session.note = ARGV[1]
  return redis.call('SETEX', KEYS[1], 900, cjson.encode(session))`;

/** @param {number} bytes */
const set = (bytes) => ['SET', KEY, 'v'.repeat(bytes)];
/** @param {number} bytes */
const xadd = (bytes) => ['XADD', KEY, '*', 'text', 'v'.repeat(bytes)];
const GET = ['GET', KEY];

/**
 * @typedef {object} Case
 * @property {string} name
 * @property {number} keys
 * @property {string[][]} load sent in turn
 * @property {string[]} [fill] sent once for each key. The default is the first command of `load`.
 * @property {string[]} [config]
 */
/** @type {Case[]} */
const CASES = [
  { name: '2 million small strings', keys: 2e6, load: [set(32), GET, GET] },
  {
    name: 'The same, with a save every 5 s',
    keys: 2e6,
    load: [set(32), GET, GET],
    config: ['save', '5 1'],
  },
  {
    name: 'A full cache of 1 GB, strings of 1 to 20 KB',
    keys: 2e5,
    load: [10_000, 1000, 20_000].flatMap((bytes) => [set(bytes), GET, GET]),
    config: FULL_CACHE,
  },
  {
    name: 'An AOF with rewrites, strings of 2 KB',
    keys: 3e4,
    load: [set(2000), GET, GET],
    config: ['appendonly', 'yes'],
  },
  {
    name: 'A script that decodes and encodes JSON',
    keys: 1e5,
    load: [['EVAL', UPDATE_SESSION, '1', KEY, 'v'.repeat(300)]],
  },
  { name: '2 million growing streams', keys: 2e6, fill: xadd(32), load: [xadd(1000)] },
  { name: 'A full cache of 1 GB, small streams', keys: 2e6, load: [xadd(500)], config: FULL_CACHE },
];

export async function benchTails() {
  console.log(
    `\n## Latency at ${thousands(PER_SECOND)} requests a second\n\n${machineLine(machine())}\n`,
  );
  const wanted = new RegExp(process.env.ROWS ?? '');
  const rows = [];
  const broken = [];
  for (const one of CASES.filter(({ name }) => wanted.test(name))) {
    const both = [await measure(respdCommand(), one), await measure(redisCommand(), one)];
    const [ours, theirs] = both;
    rows.push([
      one.name,
      ...both.map(({ p999 }) => p999.toFixed(1)),
      ...both.map(({ worst }) => worst.toFixed(1)),
      ...both.map(({ cpuPercent }) => cpuPercent.toFixed(0)),
    ]);
    if (ours.p999 > Math.max(GOALS.tails.ms, GOALS.tails.ratio * theirs.p999))
      broken.push(`tails: ${one.name}`);
    if (ours.served < 0.99) broken.push(`tails: part of the load was not served: ${one.name}`);
  }
  const text = table(['', 'p99.9, ms', 'Redis', 'Slowest, ms', 'Redis', 'CPU, %', 'Redis'], rows);
  console.log(text);
  return { name: 'tails', text, broken };
}

/** @param {string[]} command @param {Case} one */
async function measure(command, { config, keys, load, fill = load[0] }) {
  const server = await startServer(command[0], command);
  const { pid, port } = server;
  const probe = startProbe(server);
  const templates = load.map((args) => new Template(args, [(i) => (i * STRIDE) % keys]));
  let count = 0;
  const template = { replies: 1, batch: () => templates[++count % load.length].batch(count, 1) };
  const steady = { port, connections: 10, depth: 1, template, perSecond: PER_SECOND };
  try {
    if (config !== undefined) await ask(port, ['CONFIG', 'SET', ...config]);
    await drive({ port, connections: 1, depth: 100, total: keys, template: new Template(fill) });
    await probe.summary();
    await drive({ ...steady, total: UNMEASURED_SECONDS * PER_SECOND });
    await probe.summary();
    const before = cpuTimeNs(pid);
    const { seconds } = await drive({ ...steady, total: SECONDS * PER_SECOND });
    const cpuPercent = (cpuTimeNs(pid) - before) / 1e7 / seconds;
    return { ...(await probe.summary()), cpuPercent, served: SECONDS / seconds };
  } finally {
    probe.stop();
    await server.stop();
  }
}
