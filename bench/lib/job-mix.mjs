/** A new server's first 30,000 BullMQ jobs, with priorities, delays and retries. Completed jobs are kept, as by default. */
import { cpuTimeNs, takePeakResidentBytes } from './process-stats.mjs';
import { startServer } from './servers.mjs';

const ROUNDS = 30;
const WARM_ROUNDS = 10;
const JOBS_PER_ROUND = 1000;
const AT_ONCE = 50;
const TEXT = 'Welcome aboard. '.repeat(12);

export function loadBullMq() {
  // The native addon of msgpackr, BullMQ's serializer, is not installed.
  process.env.MSGPACKR_NATIVE_ACCELERATION_DISABLED = 'true';
  return import('bullmq');
}

/** Of ten jobs, three have a priority, two a delay, and one fails once. @param {number} n */
function optionsOf(n) {
  const kind = n % 10;
  if (kind < 3) return { priority: 1 + (n % 7) };
  if (kind < 5) return { delay: 1 + (n % 50) };
  return kind === 5 ? { attempts: 2, backoff: { type: 'fixed', delay: 10 } } : {};
}

/**
 * @param {string} name @param {string[]} command
 * @returns {Promise<{ peakBytes: number, cpuSeconds: number, warmMicros: number }>} the last is the
 *   CPU time per job of the last 10,000
 */
export async function runJobMix(name, command) {
  const { Queue, Worker } = await loadBullMq();
  const server = await startServer(name, command);
  const connection = { host: '127.0.0.1', port: server.port };
  const queue = new Queue('mail', { connection });
  /** @param {import('bullmq').Job} job */
  const send = async (job) => {
    if (job.opts.attempts === 2 && job.attemptsMade === 0) throw new Error('try again');
    return 'sent';
  };
  const worker = new Worker('mail', send, { connection, concurrency: AT_ONCE });
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  const cpuNs = [cpuTimeNs(server.pid)];
  for (let round = 0; round < ROUNDS; round++) {
    const completed = new Promise((resolve, reject) => {
      let left = JOBS_PER_ROUND;
      worker.removeAllListeners('completed').removeAllListeners('error');
      worker.on('completed', () => --left === 0 && resolve(undefined)).on('error', reject);
    });
    for (let n = 0; n < JOBS_PER_ROUND;)
      await Promise.all(
        Array.from({ length: AT_ONCE }, () =>
          queue.add('welcome', { user: n, text: TEXT }, optionsOf(n++)),
        ),
      );
    await completed;
    cpuNs.push(cpuTimeNs(server.pid));
  }
  const peakBytes = takePeakResidentBytes(server.pid);
  await Promise.all([worker.close(), queue.close()]);
  await server.stop();
  return {
    peakBytes,
    cpuSeconds: (cpuNs[ROUNDS] - cpuNs[0]) / 1e9,
    warmMicros:
      (cpuNs[ROUNDS] - cpuNs[ROUNDS - WARM_ROUNDS]) / 1000 / (WARM_ROUNDS * JOBS_PER_ROUND),
  };
}
