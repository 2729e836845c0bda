/**
 * Measures the cost of cluster mode: CPU per request and bytes per key compared with a standalone
 * respd, the cluster bus with 100 nodes, and event-loop turns while a large key or whole slots
 * migrate.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { formCluster, nodeOptions, startNode, until } from './lib/cluster-nodes.mjs';
import { chooseTests } from './lib/command-cases.mjs';
import { GOALS } from './lib/goals.mjs';
import { insideSummary, startObserved } from './lib/observed.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, median, table } from './lib/report.mjs';
import { runOnce } from './lib/run.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

const KEYS = 1_000_000;
/**
 * The machine's speed drifts by more than the measured difference, so a round alternates many short
 * runs.
 */
const REQUESTS = 40_000;
const RUNS_PER_ROUND = 20;
const DEPTH = 16;
const NODES = 100;
const DEAD_NODES = 33;
/** Longer than it takes to mark a dead node FAIL. */
const SETTLE_SECONDS = 30;
/** Over only 20 seconds, a single GC or compilation changes the result by half. */
const BUS_SECONDS = 80;

/** @typedef {[what: string, figure: number, limit?: number]} Row */

/** @param {{ rounds: number }} options */
export async function benchCluster({ rounds }) {
  console.log(`\n## Cluster mode\n\n${machineLine(machine())}\n`);
  const rows = [...(await requests(rounds)), ...(await moves()), ...(await bus())];
  const cells = rows.map(([what, figure, limit]) => [what, figure.toFixed(2), String(limit ?? '')]);
  console.log(table(['measurement', 'result', 'goal'], cells));
  const broken = rows
    .filter(([, figure, limit = Infinity]) => Number(figure.toFixed(2)) > limit)
    .map(([what]) => what);
  return { name: 'cluster', rows, broken };
}

/**
 * @param {number} port
 * @param {string[]} args a command with a `#` placeholder
 */
function fill(port, args) {
  return drive({ port, connections: 1, depth: 500, total: KEYS, template: new Template(args) });
}

/** @param {number} port */
async function usedBytes(port) {
  return Number(/used_memory:(\d+)/.exec(await ask(port, ['INFO', 'memory']))?.[1]);
}

/**
 * One node owns all slots, since it computes the slot of each key however many it owns.
 * @param {number} rounds
 * @returns {Promise<Row[]>}
 */
async function requests(rounds) {
  const single = await startServer('respd', respdCommand());
  const node = await startNode(respdCommand());
  await formCluster([node], 1);
  const grown = [];
  for (const { port } of [single, node]) {
    const before = await usedBytes(port);
    await fill(port, ['SET', 'key:############', 'xxx']);
    await sleep(1000);
    grown.push((await usedBytes(port)) - before);
  }
  /** @type {Row[]} */
  const rows = [
    [
      'additional bytes per key',
      Math.round((grown[1] - grown[0]) / KEYS),
      GOALS.node.extraKeyBytes,
    ],
  ];
  for (const test of chooseTests(['set', 'get'])) {
    const ratios = [];
    for (let round = 0; round <= rounds * RUNS_PER_ROUND; round++) {
      const alone = await runOnce(test, DEPTH, REQUESTS, single);
      ratios.push((await runOnce(test, DEPTH, REQUESTS, node)).cpuUs / alone.cpuUs);
    }
    rows.push([
      `CPU per ${test.name} at pipeline ${DEPTH}, ratio to standalone`,
      median(ratios.slice(1)),
      GOALS.node.cpuOfSingle,
    ]);
  }
  await Promise.all([single.stop(), node.stop()]);
  return rows;
}

/** @returns {Promise<Row[]>} */
async function moves() {
  const source = await startObserved(GOALS.turnMs, await nodeOptions());
  const target = await startObserved(GOALS.turnMs, await nodeOptions());
  const [sourceId, targetId] = await formCluster([source, target], 1);
  await fill(source.port, ['SET', 'key:############', 'xxx']);
  await fill(source.port, ['SADD', 'bar', 'member:############']);
  /** @param {string} what @param {() => Promise<unknown>} move @returns {Promise<Row[]>} */
  const measure = async (what, move) => {
    await Promise.all([source, target].map(insideSummary));
    const began = performance.now();
    await move();
    const seconds = (performance.now() - began) / 1000;
    const [from, to] = await Promise.all([source, target].map(insideSummary));
    return [
      [`${what}: seconds`, seconds],
      [
        `${what}: longest iteration on the source, ms`,
        from?.worstOwnTurnMs ?? Number.NaN,
        GOALS.turnMs,
      ],
      [
        `${what}: longest iteration on the target, ms`,
        to?.worstOwnTurnMs ?? Number.NaN,
        GOALS.turnMs,
      ],
    ];
  };
  await until(target, `CLUSTER SETSLOT 5061 IMPORTING ${sourceId}`, '+OK');
  const byKey = await measure('MIGRATE, a set of 1 million members', () =>
    until(source, `MIGRATE 127.0.0.1 ${target.port} bar 0 60000 COPY`, '+OK'),
  );
  await until(target, 'CLUSTER SETSLOT 5061 STABLE', '+OK');
  const bySlots = await measure('MIGRATESLOTS, that set and 500,000 keys', async () => {
    await until(source, `CLUSTER MIGRATESLOTS SLOTSRANGE 0 8191 NODE ${targetId}`, '+OK');
    await until(source, 'CLUSTER COUNTKEYSINSLOT 8191', ':0');
  });
  await Promise.all([source.stop(), target.stop()]);
  return [...byKey, ...bySlots];
}

/**
 * One respd among Redis nodes, with the default node timeout.
 * @returns {Promise<Row[]>}
 */
async function bus() {
  const nodes = [await startNode(respdCommand())];
  while (nodes.length < NODES) nodes.push(await startNode(redisCommand()));
  await formCluster(nodes, NODES);
  const [own, ...others] = await corePercents(nodes);
  await Promise.all(nodes.splice(-DEAD_NODES).map((node) => node.stop()));
  const [ownLater, ...othersLater] = await corePercents(nodes);
  await Promise.all(nodes.map((node) => node.stop()));
  return [
    [`% of a core for an idle node among ${NODES}, all threads`, own, GOALS.node.idleCorePercent],
    ['the same for redis-server', median(others)],
    [`added when ${DEAD_NODES} of them are dead`, ownLater - own, GOALS.node.deadPeersCorePercent],
    ['added for redis-server', median(othersLater) - median(others)],
  ];
}

/** @param {{ pid: number }[]} nodes */
async function corePercents(nodes) {
  await sleep(SETTLE_SECONDS * 1000);
  const before = nodes.map(({ pid }) => cpuTimeNs(pid));
  await sleep(BUS_SECONDS * 1000);
  return nodes.map(({ pid }, i) => (cpuTimeNs(pid) - before[i]) / 1e7 / BUS_SECONDS);
}
