/**
 * Compares the CPU time per request and the requests per second of respd and other servers.
 *
 * All servers stay running and get the load in paired rounds (lib/paired.mjs). An unmeasured first round
 * warms up the JIT compiler and determines how many requests make a round.
 */

import { KEY_SPACE } from './lib/command-cases.mjs';
import { GOALS, goalAtDepth } from './lib/goals.mjs';
import { paired, ratioCells } from './lib/paired.mjs';
import { machine, machineLine, marked, median, misses, table, thousands } from './lib/report.mjs';
import { CLIENTS, connectingUs, fill, loadKeys, runOnce, warm } from './lib/run.mjs';
import { bareCommand, redisVersion, respdCommand, startServer } from './lib/servers.mjs';
import { ask } from './lib/wire.mjs';

/** The difference from the bare server is small compared with the noise, so it gets more time. */
const BARE_PATIENCE_FACTOR = 3;
/** The share of `--seconds` that a round takes. Short rounds see the same background load. */
const ROUND_SHARE = 0.2;

/** @typedef {import('./lib/command-cases.mjs').BenchTest} BenchTest */
/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/** @typedef {import('./main.mjs').Options} Options */
/** @typedef {Awaited<ReturnType<typeof measure>>} Row */

/** @param {Options & { tests: BenchTest[] }} options */
export async function benchSpeed(options) {
  const { depths, rivals, tests } = options;
  const about = machine();
  console.log(`## CPU per request\n\n${machineLine(about)}`);
  console.log(`${CLIENTS} clients, ${thousands(KEY_SPACE)} random keys\n`);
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
  broken.push(...reportMedians(rows, depths));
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
  const requests = await warm(
    test,
    depth,
    servers,
    options.seconds * ROUND_SHARE,
    options.requests,
  );
  const [respd, ...rivals] = servers;
  const results = [];
  for (const rival of rivals)
    results.push(await compare(test, depth, requests, [respd, rival], options.patience));
  const [first, ...others] = results;
  console.error(`  ${test.name} P=${depth}: ${first.ratio.toFixed(2)}`);
  return {
    test: test.name,
    depth,
    requests,
    ...first,
    limit: goalAtDepth(test.goal, depth),
    others,
  };
}

/**
 * Compares the CPU time per request of two servers, without the cost of connecting.
 * @param {BenchTest} test @param {number} depth @param {number} requests
 * @param {BenchServer[]} pair @param {number} seconds
 */
async function compare(test, depth, requests, pair, seconds) {
  const fixedUs = await Promise.all(pair.map(connectingUs));
  /** @type {number[][]} */
  const rates = [[], []];
  const [ours, theirs] = pair.map((server, i) => async () => {
    const { cpuUs, perSecond } = await runOnce(test, depth, requests, server);
    rates[i].push(perSecond);
    return cpuUs - fixedUs[i] / requests;
  });
  return {
    ...(await paired(ours, theirs, { seconds, warmRounds: 1 })),
    perSecond: rates.map(median),
  };
}

/** @param {BenchTest} test @param {BenchServer[]} servers @param {Options} options */
async function besideBare(test, [respd], options) {
  const server = await startServer('bare', bareCommand());
  const requests = await warm(test, 1, [server], options.seconds * ROUND_SHARE, options.requests);
  const result = await compare(
    test,
    1,
    requests,
    [respd, server],
    options.patience * BARE_PATIENCE_FACTOR,
  );
  await server.stop();
  return { ...result, aboveUs: (result.ratio - 1) * result.theirs };
}

/** @param {Row[]} rows @param {number[]} depths @returns {string[]} the goals that are missed */
function reportMedians(rows, depths) {
  const medians = depths.map((depth) => ({
    depth,
    ratio: median(rows.filter((row) => row.depth === depth).map(({ ratio }) => ratio)),
    goal: goalAtDepth(GOALS.speedMedian, depth),
  }));
  const cells = medians.map(({ depth, ratio, goal }) => [
    String(depth),
    marked(ratio, goal),
    goal.toFixed(2),
  ]);
  console.log(`\n${table(['pipeline', 'median of all tests', 'goal'], cells)}`);
  return medians
    .filter(({ ratio, goal }) => misses(ratio, goal))
    .map((row) => brokenPromise({ ...row, test: 'the median test', limit: row.goal }));
}

/** @param {Awaited<ReturnType<typeof besideBare>>} bare @returns {string[]} the goal, if it is missed */
function reportBare({ aboveUs, theirs }) {
  const goal = GOALS.aboveBareUs;
  const head = ['get, pipeline 1', 'us', 'respd overhead, us', 'goal'];
  const row = ['bare Node.js', theirs.toFixed(2), marked(aboveUs, goal), goal.toFixed(2)];
  console.log(`\n${table(head, [row])}`);
  return misses(aboveUs, goal)
    ? [`get costs ${aboveUs.toFixed(2)} us more than the bare server`]
    : [];
}

/** @param {Row[]} rows @param {BenchServer[]} others */
function rowsAsTable(rows, others) {
  const head = [
    'test',
    'pipeline',
    'respd us',
    'redis us',
    'ratio',
    '95% interval',
    'goal',
    'respd req/s',
    'redis req/s',
  ];
  const body = rows.map((row) => [
    row.test,
    String(row.depth),
    row.ours.toFixed(2),
    row.theirs.toFixed(2),
    ...ratioCells(row, row.limit),
    row.limit.toFixed(2),
    ...row.perSecond.map((rate) => thousands(rate)),
    ...row.others.map(({ ratio }) => ratio.toFixed(2)),
  ]);
  return table([...head, ...others.map(({ name }) => `ratio to ${name}`)], body);
}

/** @param {Pick<Row, 'test' | 'depth' | 'ratio' | 'limit'>} row */
function brokenPromise({ test, depth, ratio, limit }) {
  return `${test} at pipeline ${depth} costs ${ratio.toFixed(2)} times Redis's CPU time, goal ${limit}`;
}
