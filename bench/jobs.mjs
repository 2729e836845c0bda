/**
 * Measures the server's CPU time per BullMQ job, which BullMQ's Lua scripts add, fetch and complete, and per
 * request of some commands that job queues depend on.
 */
import { GOALS } from './lib/goals.mjs';
import { loadBullMq } from './lib/job-mix.mjs';
import { paired, ratioCells } from './lib/paired.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, misses, table } from './lib/report.mjs';
import { fill } from './lib/run.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { drive, Template } from './lib/wire.mjs';

const JOB_ROW = 'BullMQ job';
const JOBS = 1000;
const AT_ONCE = 50;
/** Jobs until V8 has optimized the scripts. */
const WARM_JOBS = 30_000;
const REQUESTS = 20_000;
/** Deep enough that system calls do not hide the cost of a command. */
const DEPTH = 500;
const WARM_ROUNDS = 8;

/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/** @typedef {import('./lib/command-cases.mjs').Fill} Fill */

/** @param {string} script @param {number} count @returns {Fill} */
const onStream = (script, count) => ({ args: ['EVAL', script, '1', 'stream'], count });
const EVENT = ['event', 'completed', 'jobId', '######'];
/** DEL is avoided, because respd would then run a garbage collection during the measurement. */
const RESET_STREAM = `
  redis.pcall('XGROUP', 'CREATE', KEYS[1], 'group', '0', 'MKSTREAM')
  redis.call('XTRIM', KEYS[1], 'MAXLEN', '0')
  redis.call('XSETID', KEYS[1], '0-0')
  redis.call('XGROUP', 'SETID', KEYS[1], 'group', '0')`;
const DELIVER_TEN = `
  redis.call('XREADGROUP', 'GROUP', 'group', 'consumer', 'COUNT', '10', 'STREAMS', KEYS[1], '>')`;
/** @type {Fill[]} */
const NEW_STREAM = [
  onStream(RESET_STREAM, 1),
  { args: ['XADD', 'stream', '1######-0', ...EVENT], count: REQUESTS },
];

/**
 * `prepare` runs before each round and is not measured. `replies` is as in Template.
 * @type {Record<string, { args: string[], prepare?: Fill[], replies?: number }>}
 */
const COMMANDS = {
  'XADD MAXLEN ~ 1000': { args: ['XADD', 'about', 'MAXLEN', '~', '1000', '*', ...EVENT] },
  'XADD MAXLEN 1000': { args: ['XADD', 'exact', 'MAXLEN', '1000', '*', ...EVENT] },
  'XTRIM of one entry': { args: ['XTRIM', 'stream', 'MINID', '1######-1'], prepare: NEW_STREAM },
  'XACK of one entry': {
    args: ['XACK', 'stream', 'group', '1######-0'],
    prepare: [...NEW_STREAM, onStream(DELIVER_TEN, REQUESTS / 10)],
  },
  'ZUNION of 10 and 10 members': {
    args: ['ZUNION', '2', 'a', 'b'],
    prepare: [
      { args: ['ZADD', 'a', '1#', 'member:#'], count: 10 },
      { args: ['ZADD', 'b', '2#', 'member:#'], count: 5 },
      { args: ['ZADD', 'b', '#', 'other:#'], count: 5 },
    ],
    replies: 16,
  },
};

/** @param {import('./main.mjs').Options} options */
export async function benchJobs({ rounds, requests = JOBS }) {
  console.log(`\n## Job queues\n\n${machineLine(machine())}\n`);
  const respd = await startServer('respd', respdCommand());
  const redis = await startServer('redis', redisCommand());
  const chosen = new RegExp(process.env.ROWS ?? '');
  /** @type {({ row: string, goal: number } & import('./lib/paired.mjs').Paired)[]} */
  const rows = [];
  /**
   * @param {string} row @param {number} goal @param {(server: BenchServer) => Promise<number>} run
   * @param {Parameters<typeof paired>[2]} options
   */
  const measure = async (row, goal, run, options) => {
    if (!chosen.test(row)) return;
    rows.push({
      row,
      goal,
      ...(await paired(
        () => run(respd),
        () => run(redis),
        options,
      )),
    });
  };
  for (let jobs = 0; chosen.test(JOB_ROW) && jobs < WARM_JOBS; jobs += requests)
    for (const server of [respd, redis]) await runJobs(server, requests);
  await measure(JOB_ROW, GOALS.jobRatio, (server) => runJobs(server, requests), {
    seconds: 4 * rounds,
  });
  for (const [row, command] of Object.entries(COMMANDS)) {
    await measure(row, GOALS.commands.worstRatio, (server) => runCommand(server, command), {
      seconds: rounds / 2,
      warmRounds: WARM_ROUNDS,
    });
  }
  await Promise.all([respd.stop(), redis.stop()]);
  const cells = rows.map((own) => [
    own.row,
    own.ours.toFixed(2),
    own.theirs.toFixed(2),
    ...ratioCells(own, own.goal),
  ]);
  console.log(table(['CPU time', 'respd us', 'Redis us', 'ratio', '95% interval'], cells));
  const broken = rows
    .filter(({ ratio, goal }) => misses(ratio, goal))
    .map(({ row, ratio }) => `${row} costs ${ratio.toFixed(2)} times Redis's CPU time`);
  return { name: 'jobs', rows, broken };
}

/**
 * @param {BenchServer} server
 * @param {(typeof COMMANDS)[string]} command
 * @returns {Promise<number>} microseconds of CPU time per request
 */
async function runCommand(server, { args, prepare, replies = 1 }) {
  await fill(server, prepare);
  const template = new Template(args);
  template.replies = replies;
  const before = cpuTimeNs(server.pid);
  await drive({ port: server.port, connections: 1, depth: DEPTH, total: REQUESTS, template });
  return (cpuTimeNs(server.pid) - before) / 1000 / REQUESTS;
}

/**
 * @param {BenchServer} server
 * @param {number} wanted jobs, at least
 * @returns {Promise<number>} microseconds of CPU time per job
 */
export async function runJobs({ pid, port }, wanted = JOBS) {
  const { Queue, Worker } = await loadBullMq();
  const connection = { host: '127.0.0.1', port };
  const queue = new Queue('mail', { connection, defaultJobOptions: { removeOnComplete: 1000 } });
  const worker = new Worker('mail', async () => 'sent', {
    connection,
    concurrency: AT_ONCE,
    autorun: false,
  });
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  const before = cpuTimeNs(pid);
  let jobs = 0;
  while (jobs < wanted) {
    await Promise.all(
      Array.from({ length: AT_ONCE }, () => queue.add('welcome', { user: jobs++ })),
    );
  }
  await new Promise((resolve, reject) => {
    let left = jobs;
    worker.on('completed', () => --left === 0 && resolve(undefined));
    worker.on('error', reject);
    worker.run().catch(reject);
  });
  const cpuUs = (cpuTimeNs(pid) - before) / 1000 / jobs;
  await Promise.all([worker.close(), queue.close()]);
  return cpuUs;
}
