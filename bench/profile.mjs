/**
 * Profiles respd during one test: writes a flame graph, and lists the functions with the most self
 * time.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { runJobs } from './jobs.mjs';
import { chooseTests } from './lib/command-cases.mjs';
import { callTree, flameGraph } from './lib/flame-graph.mjs';
import { withTimeout } from './lib/observed.mjs';
import { table } from './lib/report.mjs';
import { fill, loadKeys, runOnce, warm } from './lib/run.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';

const FOLDER = 'build/profiles';
const SAMPLE_US = 500;
const SHOWN_FUNCTIONS = 15;
const JOBS = 20_000;

/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/** @typedef {import('./lib/flame-graph.mjs').Frame} Frame */

/** @param {string} name of a test, a group, or `jobs` @param {import('./main.mjs').Options} options */
export async function profile(name, { depths, requests, rounds, seconds }) {
  const tests = name === 'jobs' ? [] : chooseTests([name]);
  const hook = new URL('./lib/profiler.mjs', import.meta.url).href;
  const server = await startServer('respd', respdCommand(), {
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    env: { ...process.env, NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${hook}` },
  });
  await post(server, 'Profiler.enable');
  await post(server, 'Profiler.setSamplingInterval', { interval: SAMPLE_US });
  if (name === 'jobs') {
    const jobs = requests ?? JOBS;
    await runJobs(server, jobs);
    await record(server, name, jobs, (start) => start().then(() => runJobs(server, jobs)));
  } else await loadKeys(server);
  for (const test of tests) {
    await fill(server, test.setUp);
    for (const depth of depths) {
      const count = await warm(test, depth, [server], seconds * rounds, requests);
      await record(server, `${test.name}-${depth}`, count, (start) =>
        runOnce(test, depth, count, server, start),
      );
    }
  }
  await server.stop();
}

/**
 * @param {BenchServer} server @param {string} method @param {object} [params]
 * @returns {Promise<{ cpu: NodeJS.CpuUsage, profile: import('node:inspector').Profiler.Profile }>}
 */
function post({ child }, method, params) {
  return withTimeout('the profiler in respd', (resolve) => {
    child.once('message', resolve);
    child.send({ method, params });
  });
}

/**
 * @param {BenchServer} server @param {string} row @param {number} requests
 * @param {(start: () => Promise<void>) => Promise<unknown>} run
 */
async function record(server, row, requests, run) {
  let before = { user: 0, system: 0 };
  await run(async () => {
    before = (await post(server, 'Profiler.start')).cpu;
  });
  const { cpu, profile } = await post(server, 'Profiler.stop');
  const root = callTree(profile);
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(`${FOLDER}/${row}.cpuprofile`, JSON.stringify(profile));
  writeFileSync(`${FOLDER}/${row}.svg`, flameGraph(root));
  /** @param {'user' | 'system'} mode */
  const each = (mode) => `${((cpu[mode] - before[mode]) / requests).toFixed(2)} us ${mode}`;
  console.log(`## ${FOLDER}/${row}.svg\n\nPer request: ${each('user')}, ${each('system')}\n`);
  const rows = [...ownSamples(root)]
    .sort((a, b) => b[1] - a[1])
    .slice(0, SHOWN_FUNCTIONS)
    .map(([place, samples]) => [place, ((100 * samples) / root.total).toFixed(1)]);
  console.log(`${table(['function', '% self time'], rows)}\n`);
}

/** @param {Frame} frame @param {Map<string, number>} sums by function */
function ownSamples({ children, name, own }, sums = new Map()) {
  sums.set(name, (sums.get(name) ?? 0) + own);
  for (const child of children) ownSamples(child, sums);
  return sums;
}
