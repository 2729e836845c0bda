/**
 * Starts respd and Redis alternately with the same data, and measures the wall-clock and CPU time
 * to the first PONG. Subtracting an empty start gives the cost of loading.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cpuTimeNs, residentBytes } from './process-stats.mjs';
import { median } from './report.mjs';
import { redisCommand, respdCommand, startServer } from './servers.mjs';

/**
 * @typedef {object} Start
 * @property {number} seconds wall-clock time of loading alone
 * @property {number} cpu CPU seconds of loading alone: user and system, all threads
 * @property {number} wholeCpu CPU seconds since the process started
 * @property {number} bytes resident memory
 */

const SERVERS = /** @type {const} */ ([
  ['respd', respdCommand],
  ['redis-server', redisCommand],
]);

/**
 * @param {string} data a directory
 * @param {string} part the file or subdirectory of `data` that both servers load
 * @param {string[]} args
 * @param {number} rounds
 * @returns {Promise<Start[]>} the medians of respd and of Redis
 */
export async function compareStarts(data, part, args, rounds) {
  /** @type {Start[][]} */
  const samples = [[], []];
  for (let round = 0; round < rounds; round++) {
    for (const [i, [name, command]] of SERVERS.entries()) {
      const full = await timeStart(name, [...command(), ...args], join(data, part), part);
      const empty = await timeStart(name, [...command(), ...args]);
      samples[i].push({
        ...full,
        seconds: full.seconds - empty.seconds,
        cpu: full.wholeCpu - empty.wholeCpu,
      });
    }
  }
  return samples.map((starts) => ({
    seconds: median(starts.map(({ seconds }) => seconds)),
    cpu: median(starts.map(({ cpu }) => cpu)),
    wholeCpu: median(starts.map(({ wholeCpu }) => wholeCpu)),
    bytes: median(starts.map(({ bytes }) => bytes)),
  }));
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
      const wholeCpu = cpuTimeNs(server.pid) / 1e9;
      return { seconds, wholeCpu, bytes: residentBytes(server.pid) };
    } finally {
      await server.stop();
    }
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}
