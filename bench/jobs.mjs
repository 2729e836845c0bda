/**
 * Measures the server's CPU time per BullMQ job. BullMQ's Lua scripts add, fetch and complete the
 * jobs.
 */
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import {
  machine,
  machineLine,
  marked,
  median,
  misses,
  spread,
  table,
  thousands,
} from './lib/report.mjs';
import { inTurns } from './lib/run.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';

const JOBS = 5000;
const AT_ONCE = 50;
/** Rounds until V8 has optimized the scripts. */
const WARM_ROUNDS = 10;

/** @param {import('./main.mjs').Options} options */
export async function benchJobs({ rounds, requests = JOBS }) {
  console.log(`\n## BullMQ jobs\n\n${machineLine(machine())}\n`);
  const servers = [
    await startServer('respd', respdCommand()),
    await startServer('redis', redisCommand()),
  ];
  await inTurns(servers, WARM_ROUNDS, (server) => runJobs(server, requests));
  const runs = await inTurns(servers, rounds, (server) => runJobs(server, requests));
  await Promise.all(servers.map((server) => server.stop()));
  const rows = runs.map((own, i) => {
    const cpuUs = median(own.map((run) => run.cpuUs));
    return [
      servers[i].name,
      cpuUs.toFixed(1),
      thousands(1e6 / cpuUs),
      thousands(median(own.map((run) => run.perSecond))),
    ];
  });
  console.log(
    table(['server', 'us per job', 'jobs per CPU second', 'jobs/s with one worker'], rows),
  );
  const [respd, redis] = runs;
  const ratios = respd.map((run, round) => run.cpuUs / redis[round].cpuUs);
  const ratio = median(ratios);
  const goal = GOALS.jobRatio;
  console.log(
    `\nratio ${marked(ratio, goal)}, goal ${goal}, spread ${Math.round(100 * spread(ratios))} %`,
  );
  const broken = misses(ratio, goal)
    ? [`a job costs ${ratio.toFixed(2)} times Redis's CPU time`]
    : [];
  return { name: 'jobs', respd, redis, ratio, broken };
}

/**
 * @param {import('./lib/servers.mjs').BenchServer} server
 * @param {number} wanted jobs, at least
 * @returns {Promise<import('./lib/run.mjs').Run>}
 */
export async function runJobs({ pid, port }, wanted = JOBS) {
  // The native addon of msgpackr, BullMQ's serializer, is not installed.
  process.env.MSGPACKR_NATIVE_ACCELERATION_DISABLED = 'true';
  const { Queue, Worker } = await import('bullmq');
  const connection = { host: '127.0.0.1', port };
  const queue = new Queue('mail', { connection, defaultJobOptions: { removeOnComplete: 1000 } });
  const worker = new Worker('mail', async () => 'sent', {
    connection,
    concurrency: AT_ONCE,
    autorun: false,
  });
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  const before = cpuTimeNs(pid);
  const began = performance.now();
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
  const perSecond = (jobs * 1000) / (performance.now() - began);
  await Promise.all([worker.close(), queue.close()]);
  return { cpuUs, perSecond };
}
