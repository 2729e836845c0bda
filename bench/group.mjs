/**
 * Measures what a synchronous group costs: the master's CPU time per request, and the throughput. A
 * second table sets that beside the writes and the time that faults cost (lib/fault-table.mjs).
 *
 * Three masters have two replicas each: respd in a group, respd without one, and Redis. Redis is measured
 * also with `WAIT 1 0` after each SET, in the same write, which is the cheapest way to wait for a replica.
 * All servers and the clients share this machine, so the throughput includes the replicas' work.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { faultRows, measureFaults } from './lib/fault-table.mjs';
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, table, thousands } from './lib/report.mjs';
import { redisCommand, redisVersion, respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, encode, Template } from './lib/wire.mjs';

const KEYS = 100_000;
const SET = encode(['SET', 'key:########', 'x'.repeat(100)]);
const GET = encode(['GET', 'key:########']);
const WAIT = encode(['WAIT', '1', '0']);
const ALWAYS = ['--appendonly', 'yes', '--appendfsync', 'always'];
const ROUND_MS = 300;
const WARM_ROUNDS = 5;
const ROUNDS = 15;
const POLL_MS = 50;

/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/** @typedef {{ name: string, request: string, connections: number, depth?: number }} Row */
/** @typedef {{ cpuUs: number, perSecond: number }} Figures */

/** @type {{ options: string[], rows: Row[] }[]} */
const SETUPS = [
  {
    options: [],
    rows: [
      { name: 'SET, 50 connections', request: SET, connections: 50 },
      { name: 'GET, 50 connections', request: GET, connections: 50 },
      { name: 'SET, 50 connections, pipeline 16', request: SET, connections: 50, depth: 16 },
      { name: 'SET, 1 connection', request: SET, connections: 1 },
      { name: 'GET, 1 connection', request: GET, connections: 1 },
    ],
  },
  {
    options: ALWAYS,
    rows: [
      { name: 'SET, 50 connections, `appendfsync always`', request: SET, connections: 50 },
      { name: 'SET, 1 connection, `appendfsync always`', request: SET, connections: 1 },
    ],
  },
];

/** @param {{ seed: number }} options */
export async function benchGroup({ seed }) {
  const about = machine();
  console.log(`## A synchronous group\n\n${machineLine(about)}\n`);
  const results = [];
  for (const { options, rows } of SETUPS) {
    /** @type {BenchServer[]} */
    const servers = [];
    try {
      const seat = (/** @type {number} */ n) => ['--synchronous-group', 'bench', `${n}`, '3'];
      const masters = [
        await startThree(servers, (n) => [...respdCommand(), ...options, ...seat(n)]),
        await startThree(servers, () => [...respdCommand(), ...options]),
        await startThree(servers, () => [...redisCommand(), ...options]),
      ];
      for (const row of rows)
        results.push({ name: row.name, figures: await measure([...masters, masters[2]], row) });
    } finally {
      for (const server of servers) await server.stop();
    }
  }
  const names = ['group', 'no group', redisVersion(), `${redisVersion()}, WAIT 1`];
  const head = ['', ...names.flatMap((name) => [`${name}: CPU us`, 'requests/s'])];
  const cells = (/** @type {Figures} */ each) => [each.cpuUs.toFixed(1), thousands(each.perSecond)];
  const lines = results.map(({ name, figures }) => [name, ...figures.flatMap(cells)]);
  console.log(table(head, lines));
  const [group, plain, , redis] = results[0].figures.map(({ cpuUs }) => cpuUs);
  console.log(
    `\nCPU time per SET with 50 connections: ${marked(group / plain, GOALS.group.ofPlain)} of that ` +
      `without a group, and ${marked(group / redis, GOALS.group.ofWait)} of Redis's with WAIT 1.`,
  );
  const broken = [];
  if (group / plain > GOALS.group.ofPlain) broken.push('CPU time per SET, beside no group');
  if (group / redis > GOALS.group.ofWait) broken.push('CPU time per SET, beside WAIT 1');
  const faults = await compareUnderFaults(seed, results[0].figures);
  return { name: 'group', machine: about, results, faults, broken };
}

/** @param {number} seed @param {Figures[]} figures of SET with 50 connections */
async function compareUnderFaults(seed, [group, , redis, waiting]) {
  console.log(`\nWrites lost and time without service, under Sentinel, with seed ${seed}:\n`);
  const faults = await measureFaults(seed);
  if (!faults) {
    console.log('Not measured. It needs `unshare --user --net`, and `ip` and `nft` in PATH.');
    return undefined;
  }
  const costs = [redis, waiting, group];
  const rows = [
    ...faultRows(faults),
    ['CPU us per SET', ...costs.map(({ cpuUs }) => cpuUs.toFixed(1))],
    ['SETs per second', ...costs.map(({ perSecond }) => thousands(perSecond))],
  ];
  console.log(table(['', redisVersion(), 'with WAIT 1', 'respd group'], rows));
  return faults;
}

/**
 * Starts a master and two replicas, and waits until both have synced.
 * @param {BenchServer[]} servers receives them
 * @param {(seat: number) => string[]} command
 */
async function startThree(servers, command) {
  const master = await startServer('master', [...command(1), '--repl-diskless-sync-delay', '0']);
  servers.push(master);
  for (const seat of [2, 3]) {
    const follow = ['--replicaof', '127.0.0.1', `${master.port}`];
    servers.push(await startServer('replica', [...command(seat), ...follow]));
  }
  const online = async () => (await ask(master.port, ['INFO', 'replication'])).match(/=online/g);
  while ((await online())?.length !== 2) await sleep(POLL_MS);
  return master;
}

/**
 * The masters take turns, so that whatever else the machine does affects them alike.
 * @param {BenchServer[]} masters the last one gets WAIT
 * @param {Row} row
 * @returns {Promise<Figures[]>}
 */
async function measure(masters, { connections, depth = 1, request }) {
  /** @type {Figures[][]} */
  const rounds = masters.map(() => []);
  for (let round = -WARM_ROUNDS; round < ROUNDS; round++) {
    for (const [i, { pid, port }] of masters.entries()) {
      const waits = request === SET && i === masters.length - 1;
      const template = new Template(waits ? request + WAIT : request, [(index) => index % KEYS]);
      template.replies = waits ? 2 : 1;
      const before = cpuTimeNs(pid);
      const until = performance.now() + ROUND_MS;
      const total = Number.POSITIVE_INFINITY;
      const { seconds, sent } = await drive({ port, connections, depth, total, template, until });
      const cpuUs = (cpuTimeNs(pid) - before) / 1000 / sent;
      if (round >= 0) rounds[i].push({ cpuUs, perSecond: sent / seconds });
    }
  }
  return rounds.map((all) => ({
    cpuUs: median(all.map(({ cpuUs }) => cpuUs)),
    perSecond: median(all.map(({ perSecond }) => perSecond)),
  }));
}
