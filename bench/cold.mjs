/**
 * Measures short test runs on a server that has just started: how long the client waits, and the CPU
 * time of all the server's threads. Startup itself is not included.
 */
import { once } from 'node:events';
import { Redis } from 'ioredis';
import { loadBullMq } from './lib/job-mix.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, median, table } from './lib/report.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';

const LIMITER = `local n = redis.call('INCR', KEYS[1])
  if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
  return n`;

/** @type {[title: string, test: (port: number) => Promise<void>, count: number][]} */
const RUNS = [
  ['One BullMQ test', queueTest, 1],
  ['30 BullMQ tests', queueTest, 30],
  ['10 cache tests', cacheTest, 10],
  ['300 cache tests', cacheTest, 300],
];

/** @param {import('./main.mjs').Options} options */
export async function benchCold({ rounds }) {
  console.log(`\n## Test runs on a new server\n\n${machineLine(machine())}\n`);
  const rows = [];
  for (const [title, test, count] of RUNS) {
    // This warms up the client.
    await measure(redisCommand(), test, count);
    /** @type {number[][]} */
    const samples = [];
    for (let round = 0; round < rounds; round++) {
      const ours = await measure(respdCommand(), test, count);
      const theirs = await measure(redisCommand(), test, count);
      samples.push([ours.waitMs, theirs.waitMs, ours.cpuMs, theirs.cpuMs]);
    }
    rows.push([
      title,
      ...samples[0].map((_, i) => median(samples.map((one) => one[i])).toFixed(0)),
    ]);
  }
  const text = table(['', 'Elapsed, ms', 'Redis', "Server's CPU, ms", 'Redis'], rows);
  console.log(text);
  return { name: 'cold', text, broken: [] };
}

/** @param {string[]} command @param {(port: number) => Promise<void>} test @param {number} count */
async function measure(command, test, count) {
  const { pid, port, stop } = await startServer('server', command);
  const [beganMs, beforeNs] = [performance.now(), cpuTimeNs(pid)];
  for (let i = 0; i < count; i++) await test(port);
  const result = { waitMs: performance.now() - beganMs, cpuMs: (cpuTimeNs(pid) - beforeNs) / 1e6 };
  await stop();
  return result;
}

/** Takes ten jobs through a retry, with about 15 of BullMQ's scripts. @param {number} port */
async function queueTest(port) {
  const { Queue, Worker } = await loadBullMq();
  const connection = { host: '127.0.0.1', port };
  const queue = new Queue('reports', { connection });
  for (let id = 0; id < 10; id++) {
    const job = await queue.add(
      'render',
      { id },
      { attempts: 2, priority: id % 2, delay: id === 0 ? 60_000 : 0 },
    );
    if (id === 1) await job.updateData({ id, isUrgent: true });
  }
  await queue.promoteJobs();
  /** @param {import('bullmq').Job} job */
  const render = async (job) => {
    await job.log('started');
    if (job.data.isUrgent && job.attemptsMade === 0) throw new Error('try again');
  };
  const worker = new Worker(queue.name, render, { connection });
  for (let left = 10; left > 0; left--) await once(worker, 'completed');
  const [done] = await queue.getCompleted();
  await done.getState();
  await done.remove();
  await worker.close(true);
  await queue.obliterate({ force: true });
  await queue.close();
}

/** A connection that sends about 25 common commands, one at a time. @param {number} port */
async function cacheTest(port) {
  const redis = new Redis(port, '127.0.0.1');
  await redis.flushall();
  for (const id of [1, 2]) {
    await redis.get(`page:${id}`);
    await redis.set(`page:${id}`, '<p>text</p>', 'PX', 30_000);
    await redis.hset(`user:${id}`, { visits: id, theme: 'dark' });
    await redis.hgetall(`user:${id}`);
    await redis.sadd('online', `user:${id}`);
    await redis.zincrby('scores', id / 2, `user:${id}`);
    await redis.zrevrange('scores', 0, 9);
    await redis.xadd('audit', '*', 'user', id);
    await redis.multi().lpush('recent', id).ltrim('recent', 0, 99).exec();
    await redis.eval(LIMITER, 1, 'limit', 1000);
  }
  await redis.unlink(await redis.keys('page:*'));
  await redis.quit();
}
