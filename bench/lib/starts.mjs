/**
 * Starts respd and Redis alternately with the same data, and measures the wall-clock and CPU time
 * to the first PONG. Subtracting an empty start gives the cost of loading.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { medianInterval, paired } from './paired.mjs';
import { cpuTimeNs } from './process-stats.mjs';
import { median } from './report.mjs';
import { redisCommand, respdCommand, startServer } from './servers.mjs';

const SERVERS = /** @type {const} */ ([
  ['respd', respdCommand],
  ['redis-server', redisCommand],
]);

/**
 * @param {string} data a directory
 * @param {string} part the file or subdirectory of `data` that both servers load
 * @param {string[]} args
 * @param {number} seconds the time limit of the paired rounds
 * @returns the comparisons of the CPU time of all threads, and of the elapsed time
 */
export async function compareStarts(data, part, args, seconds) {
  /** @type {number[][]} */
  const elapsed = [[], []];
  const [ours, theirs] = SERVERS.map(([name, command], i) => async () => {
    const full = await timeStart(name, [...command(), ...args], join(data, part), part);
    const empty = await timeStart(name, [...command(), ...args]);
    elapsed[i].push(full.seconds - empty.seconds);
    return full.cpu - empty.cpu;
  });
  const cpu = await paired(ours, theirs, { seconds, warmRounds: 0 });
  const [a, b] = elapsed;
  const interval = medianInterval(a.map((figure, i) => figure / b[i]));
  return { cpu, seconds: { ...cpu, ours: median(a), theirs: median(b), ...interval } };
}

/**
 * @param {string} name @param {string[]} command
 * @param {string} [from] a file or folder to start with @param {string} [to] its name there
 */
async function timeStart(name, command, from, to = '') {
  const dir = mkdtempSync(join(tmpdir(), 'respd-bench-start-'));
  try {
    if (from !== undefined) cpSync(from, join(dir, to), { recursive: true });
    const before = performance.now();
    const server = await startServer(name, [...command, '--dir', dir]);
    try {
      const seconds = (performance.now() - before) / 1000;
      return { seconds, cpu: cpuTimeNs(server.pid) / 1e9 };
    } finally {
      await server.stop();
    }
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}
