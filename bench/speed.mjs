/**
 * Compares the CPU time per request and the requests per second of respd and other servers.
 *
 * All servers stay running and get the load alternately. Each round yields a ratio, and the median
 * is reported. An unmeasured first round warms up the JIT compiler and determines how many requests
 * make a run of `seconds`.
 */

import { KEY_SPACE } from './lib/command-cases.mjs';
import { GOALS, goalAtDepth } from './lib/goals.mjs';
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
import { CLIENTS, connectingUs, fill, inTurns, loadKeys, runOnce, warm } from './lib/run.mjs';
import { bareCommand, redisVersion, respdCommand, startServer } from './lib/servers.mjs';
import { ask } from './lib/wire.mjs';

/** The difference from the bare server is small compared with the noise, so it gets more rounds. */
const BARE_ROUNDS_FACTOR = 3;

/** @typedef {import('./lib/command-cases.mjs').BenchTest} BenchTest */
/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/** @typedef {import('./main.mjs').Options} Options */
/** @typedef {import('./lib/run.mjs').Run} Run */
/** @typedef {Awaited<ReturnType<typeof measure>>} Row */

/** @param {Options & { tests: BenchTest[] }} options */
export async function benchSpeed(options) {
  const { depths, rivals, rounds, tests } = options;
  const about = machine();
  console.log(`## CPU per request\n\n${machineLine(about)}`);
  console.log(`${CLIENTS} clients, ${thousands(KEY_SPACE)} random keys, median of ${rounds}\n`);
  const servers = [await startServer('respd', respdCommand())];
  for (const program of rivals) servers.push(await startServer(redisVersion(program), [program]));
  const rows = [];
  const unsupported = [];
  let bare;
  await Promise.all(servers.map(loadKeys));
  for (const test of tests) {
    await Promise.all(servers.map((server) => fill(server, test.setUp)));
    const problem = await whyUnsupported(test, servers);
    if (problem !== undefined) {
      unsupported.push(`${test.name}: ${problem}`);
      continue;
    }
    for (const depth of depths) rows.push(await measure(test, depth, servers, options));
    if (test.name === 'get' && depths.includes(1)) bare = await besideBare(test, servers, options);
  }
  await Promise.all(servers.map((server) => server.stop()));

  console.log(rowsAsTable(rows, servers.slice(2)));
  for (const line of unsupported) console.log(`\nnot measured: ${line}`);
  const broken = rows.filter((row) => misses(row.ratio, row.limit)).map(brokenPromise);
  if (bare !== undefined) broken.push(...reportBare(bare));
  return { name: 'speed', machine: about, rows, bare, unsupported, broken };
}

/** @param {BenchTest} test @param {BenchServer[]} servers */
async function whyUnsupported(test, servers) {
  for (const { name, port } of servers) {
    const reply = await ask(port, test.probe);
    if (reply.startsWith('-')) return `${name} answered ${reply.trim()}`;
  }
  return undefined;
}

/** @param {BenchTest} test @param {number} depth @param {BenchServer[]} servers @param {Options} options */
async function measure(test, depth, servers, options) {
  const requests = await warm(test, depth, servers, options.seconds, options.requests);
  const [respd, redis, ...rest] = await inRounds(test, depth, requests, servers, options.rounds);
  const others = rest.map((runs, i) => ({
    name: servers[i + 2].name,
    runs,
    ...compared(respd, runs),
  }));
  const limit = goalAtDepth(test.goal, depth);
  const row = {
    test: test.name,
    depth,
    requests,
    respd,
    redis,
    ...compared(respd, redis),
    limit,
    others,
  };
  console.error(`  ${test.name} P=${depth}: ${row.ratio.toFixed(2)}`);
  return row;
}

/**
 * @param {BenchTest} test @param {number} depth @param {number} requests
 * @param {BenchServer[]} servers @param {number} rounds
 * @returns {Promise<Run[][]>} by server and round, without the cost of connecting
 */
async function inRounds(test, depth, requests, servers, rounds) {
  const runs = await inTurns(servers, rounds, (server) => runOnce(test, depth, requests, server));
  const fixedUs = await Promise.all(servers.map(connectingUs));
  return runs.map((own, i) =>
    own.map((run) => ({ ...run, cpuUs: run.cpuUs - fixedUs[i] / requests })),
  );
}

/** @param {Run[]} ours @param {Run[]} theirs */
function compared(ours, theirs) {
  const ratios = ours.map((run, round) => run.cpuUs / theirs[round].cpuUs);
  return { ratio: median(ratios), spread: spread(ratios) };
}

/** @param {BenchTest} test @param {BenchServer[]} servers @param {Options} options */
async function besideBare(test, [respd, redis], options) {
  const server = await startServer('bare', bareCommand());
  const requests = await warm(test, 1, [server], options.seconds, options.requests);
  const rounds = options.rounds * BARE_ROUNDS_FACTOR;
  const [ours, runs, theirs] = await inRounds(test, 1, requests, [respd, server, redis], rounds);
  await server.stop();
  const aboveUs = median(ours.map((run, round) => run.cpuUs - runs[round].cpuUs));
  return { runs, ...compared(runs, theirs), aboveUs };
}

/** @param {Awaited<ReturnType<typeof besideBare>>} bare @returns {string[]} the goal, if it is missed */
function reportBare({ aboveUs, ratio, runs }) {
  const goal = GOALS.aboveBareUs;
  const head = ['get, pipeline 1', 'us', 'ratio', 'respd overhead, us', 'goal'];
  const row = [
    'bare Node.js',
    medianOf(runs, 'cpuUs').toFixed(2),
    ratio.toFixed(2),
    marked(aboveUs, goal),
    goal.toFixed(2),
  ];
  console.log(`\n${table(head, [row])}`);
  return misses(aboveUs, goal)
    ? [`get costs ${aboveUs.toFixed(2)} us more than the bare server`]
    : [];
}

/** @param {Run[]} runs @param {keyof Run} field */
function medianOf(runs, field) {
  return median(runs.map((run) => run[field]));
}

/** @param {Row[]} rows @param {BenchServer[]} others */
function rowsAsTable(rows, others) {
  const head = [
    'test',
    'pipeline',
    'respd us',
    'redis us',
    'ratio',
    'goal',
    'spread',
    'respd req/s',
    'redis req/s',
  ];
  const body = rows.map((row) => [
    row.test,
    String(row.depth),
    medianOf(row.respd, 'cpuUs').toFixed(2),
    medianOf(row.redis, 'cpuUs').toFixed(2),
    marked(row.ratio, row.limit),
    row.limit.toFixed(2),
    `${Math.round(100 * row.spread)} %`,
    thousands(medianOf(row.respd, 'perSecond')),
    thousands(medianOf(row.redis, 'perSecond')),
    ...row.others.map(({ ratio }) => ratio.toFixed(2)),
  ]);
  return table([...head, ...others.map(({ name }) => `ratio to ${name}`)], body);
}

/** @param {Row} row */
function brokenPromise({ test, depth, ratio, limit }) {
  return `${test} at pipeline ${depth} costs ${ratio.toFixed(2)} times Redis's CPU time, goal ${limit}`;
}
