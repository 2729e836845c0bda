/**
 * Measures what a synchronous group costs: the throughput, the master's CPU time per request, and the p99.
 *
 * 1. A group with its defaults, which fsyncs before it acknowledges. Beside it are Redis with `appendfsync
 *    always` and `WAITAOF 1 1 0` after each SET, and etcd if the variable ETCD names that program.
 * 2. A group with `appendonly no`, beside respd without a group, and Redis with and without `WAIT 1 0`.
 * 3. A group that elects its master, through another member's `synchronous-port` and directly.
 * 4. The time without service when such a group loses its master (lib/outage-table.mjs).
 * 5. The writes and the time that faults cost under Sentinel (lib/fault-table.mjs).
 *
 * Each master has two replicas. All servers and the clients share this machine and its disk, so the
 * throughput includes the replicas' work. ROWS is a pattern for "TABLE: ROW", and for "outages" and "faults".
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { driveEtcd, etcdVersion, startEtcd } from './lib/etcd.mjs';
import { faultRows, measureFaults } from './lib/fault-table.mjs';
import { GOALS } from './lib/goals.mjs';
import { compareOutages } from './lib/outage-table.mjs';
import { NO_NAMESPACE } from './lib/partition-tests.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, misses, table, thousands } from './lib/report.mjs';
import {
  freePorts,
  redisCommand,
  redisVersion,
  respdCommand,
  startServer,
} from './lib/servers.mjs';
import { ask, drive, encode, Template } from './lib/wire.mjs';

/** Every server has written the keys that are read. */
const KEYS = { SET: 100_000, GET: 1000 };
const VALUE = 'x'.repeat(100);
/** Each is sent in the same write as its SET. An array of two counts as three replies. */
const WAIT = { request: encode(['WAIT', '1', '0']), replies: 1 };
const WAITAOF = { request: encode(['WAITAOF', '1', '1', '0']), replies: 3 };
const WARM_MS = 6000;
const POLL_MS = 50;

/** @typedef {{ stop: () => unknown }[]} Servers */
/** @typedef {{ name: string, command: 'SET' | 'GET', connections: number, depth: number }} Row */
/** @typedef {Row & { until: number, onBatch: (sentAt: number) => void }} Plan */
/** @typedef {{ name: string, pid: number, load: (plan: Plan) => Promise<{ sent: number }> }} Master */
/** @typedef {{ name: string, perSecond: number, cpuUs: number, p99Ms: number }} Figures */
/**
 * @typedef {object} Setup
 * @property {string} title
 * @property {(servers: Servers) => Promise<Master[]>} start
 * @property {(row: Row) => number} roundMs
 * @property {Row[]} [rows] the default is all
 */

/** @type {Row[]} The goals are about the first. */
const ROWS = [
  { name: 'SET, 50 connections', command: 'SET', connections: 50, depth: 1 },
  { name: 'SET, 1 connection', command: 'SET', connections: 1, depth: 1 },
  { name: 'SET, 50 connections, pipeline 16', command: 'SET', connections: 50, depth: 16 },
  { name: 'GET, 50 connections', command: 'GET', connections: 50, depth: 1 },
  { name: 'GET, 1 connection', command: 'GET', connections: 1, depth: 1 },
];

/** @param {number} seat */
const member = (seat) => [...respdCommand(), '--synchronous-group', 'bench', `${seat}`, '3'];

/** @type {Setup} */
const DURABLE = {
  title: 'durable',
  async start(servers) {
    const redis = [...redisCommand(), '--appendonly', 'yes', '--appendfsync', 'always'];
    const { ETCD } = process.env;
    return [
      respMaster('group', await startThree(servers, member)),
      respMaster(`${redisVersion()}, WAITAOF`, await startThree(servers, () => redis), WAITAOF),
      ...(ETCD ? [await etcdMaster(ETCD, servers)] : []),
    ];
  },
  // Without other writes, a WAITAOF can wait for the ACK that a replica sends once a second.
  roundMs: ({ command, connections }) => (command === 'SET' && connections === 1 ? 5000 : 2000),
};

/** @type {Setup} */
const IN_MEMORY = {
  title: 'appendonly no',
  async start(servers) {
    const group = await startThree(servers, (seat) => [...member(seat), '--appendonly', 'no']);
    const redis = await startThree(servers, redisCommand);
    return [
      respMaster('group', group),
      respMaster('no group', await startThree(servers, respdCommand)),
      respMaster(redisVersion(), redis),
      respMaster(`${redisVersion()}, WAIT 1`, redis, WAIT),
    ];
  },
  roundMs: () => 1000,
};

/** @type {Setup} The CPU time is that of the member to which the clients connect. */
const FORWARDED = {
  title: 'through a member',
  rows: [ROWS[0], ROWS[3]],
  async start(servers) {
    const [master, other] = await startMembers(servers);
    return [respMaster('forwarded', other), respMaster('direct', master)];
  },
  roundMs: () => 1000,
};

/** @param {{ rounds: number, seed: number }} options */
export async function benchGroup({ rounds, seed }) {
  const about = machine();
  console.log(`## A synchronous group\n\n${machineLine(about)}`);
  const wanted = new RegExp(process.env.ROWS ?? '');
  const durable = await compare(DURABLE, wanted, rounds);
  const durableSets = durable[ROWS[0].name];
  if (durableSets) reportThroughput(durableSets);
  const inMemory = await compare(IN_MEMORY, wanted, rounds);
  const sets = inMemory[ROWS[0].name];
  const broken = sets ? reportCpu(sets) : [];
  const forwarded = await compare(FORWARDED, wanted, rounds);
  reportForwarding(forwarded);
  const outages = wanted.test('outages') ? await compareOutages(rounds) : undefined;
  const costs = sets && durableSets && [sets[2], sets[3], durableSets[0]];
  const faults = wanted.test('faults') ? await compareUnderFaults(seed, costs) : undefined;
  return { name: 'group', machine: about, durable, inMemory, forwarded, outages, faults, broken };
}

/** This goal depends on the disk, so a miss is only printed. @param {Figures[]} figures */
function reportThroughput([group, ...peers]) {
  const goal = GOALS.group.minOfPeers;
  const ratios = peers.map(({ name, perSecond }) => {
    const ratio = group.perSecond / perSecond;
    return `${ratio.toFixed(2)}${ratio < goal ? ' !' : ''} times those of ${name}`;
  });
  console.log(`\nSETs a second with 50 connections (the goal is ${goal}): ${ratios.join('; ')}.`);
}

/**
 * This goal depends on the number of cores, so a miss is only printed.
 * @param {Partial<Record<string, Figures[]>>} rows
 */
function reportForwarding(rows) {
  const goal = GOALS.group.minOfDirect;
  for (const [name, [forwarded, direct] = []] of Object.entries(rows)) {
    const ratio = forwarded.perSecond / direct.perSecond;
    const figure = `${ratio.toFixed(2)}${ratio < goal ? ' !' : ''}`;
    console.log(`\n${name}: ${figure} of the direct throughput (the goal is ${goal}).`);
  }
}

/** @param {Figures[]} figures @returns {string[]} the goals that are missed */
function reportCpu(figures) {
  const [group, plain, , waiting] = figures.map(({ cpuUs }) => cpuUs);
  const { ofPlain, ofWait } = GOALS.group;
  console.log(
    `\nCPU time per SET with 50 connections: ${marked(group / plain, ofPlain)} of that ` +
      `without a group, and ${marked(group / waiting, ofWait)} of Redis's with WAIT 1.`,
  );
  return [
    ...(misses(group / plain, ofPlain) ? ['CPU time per SET, beside no group'] : []),
    ...(misses(group / waiting, ofWait) ? ['CPU time per SET, beside WAIT 1'] : []),
  ];
}

/**
 * Prints the table of a setup.
 * @param {Setup} setup @param {RegExp} wanted @param {number} rounds
 * @returns {Promise<Partial<Record<string, Figures[]>>>} by row
 */
async function compare({ roundMs, rows: all = ROWS, start, title }, wanted, rounds) {
  const rows = all.filter(({ name }) => wanted.test(`${title}: ${name}`));
  if (rows.length === 0) return {};
  /** @type {Record<string, Figures[]>} */
  const results = {};
  /** @type {Servers} */
  const servers = [];
  try {
    const masters = await start(servers);
    for (const master of masters) await runRound(master, ROWS[0], WARM_MS);
    for (const row of rows) results[row.name] = await measure(masters, row, roundMs(row), rounds);
  } finally {
    for (const server of servers) await server.stop();
  }
  const head = results[rows[0].name].flatMap(({ name }) => [
    `${name}: requests/s`,
    'CPU us',
    'p99 ms',
  ]);
  /** @param {Figures} figures */
  const cells = ({ cpuUs, p99Ms, perSecond }) => [
    thousands(perSecond),
    cpuUs.toFixed(1),
    p99Ms.toFixed(2),
  ];
  const lines = rows.map(({ name }) => [name, ...results[name].flatMap(cells)]);
  console.log(`\n${table([title, ...head], lines)}`);
  return results;
}

/** @param {number} seed @param {Figures[] | undefined} costs of SET with 50 connections */
async function compareUnderFaults(seed, costs) {
  console.log(`\nWrites lost and time without service, under Sentinel, with seed ${seed}:\n`);
  const faults = await measureFaults(seed);
  if (!faults) {
    console.log(NO_NAMESPACE);
    return undefined;
  }
  const rows = faultRows(faults);
  if (costs) {
    rows.push(
      ['CPU us per SET', ...costs.map(({ cpuUs }) => cpuUs.toFixed(1))],
      ['SETs per second', ...costs.map(({ perSecond }) => thousands(perSecond))],
    );
  }
  console.log(table(['', redisVersion(), 'with WAIT 1', 'respd group'], rows));
  return faults;
}

/**
 * Starts a master and two replicas, and waits until both have synced.
 * @param {Servers} servers receives them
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
 * Starts three members that elect their master, and waits until two acknowledge.
 * @param {Servers} servers receives them
 * @returns {Promise<{ pid: number, port: number }[]>} with their `synchronous-port`, the master first
 */
async function startMembers(servers) {
  const ports = await freePorts(6);
  const list = ['--synchronous-members', ...ports.slice(3).map((port) => `127.0.0.1:${port}`)];
  const members = [];
  for (const [i, port] of ports.slice(0, 3).entries()) {
    const command = [...respdCommand(), ...list, '--synchronous-port', `${port}`];
    const server = await startServer('member', command, { port: ports[i + 3] });
    servers.push(server);
    members.push({ pid: server.pid, port, ownPort: server.port });
  }
  for (; ; await sleep(POLL_MS)) {
    for (const master of members) {
      const info = await ask(master.ownPort, ['INFO', 'replication']);
      if (info.includes('group_acknowledging_members:2'))
        return [master, ...members.filter((one) => one !== master)];
    }
  }
}

/**
 * @param {string} name
 * @param {{ pid: number, port: number }} server
 * @param {typeof WAIT} [wait] follows each SET
 * @returns {Master}
 */
function respMaster(name, { pid, port }, wait = { request: '', replies: 0 }) {
  const requests = {
    SET: encode(['SET', 'key:########', VALUE]) + wait.request,
    GET: encode(['GET', 'key:########']),
  };
  /** @param {Plan} plan */
  const load = (plan) => {
    const { command } = plan;
    const template = new Template(requests[command], [(index) => index % KEYS[command]]);
    if (command === 'SET') template.replies += wait.replies;
    return drive({ ...plan, port, template, total: Number.POSITIVE_INFINITY });
  };
  return { name, pid, load };
}

/** @param {string} program @param {Servers} servers @returns {Promise<Master>} */
async function etcdMaster(program, servers) {
  const name = etcdVersion(program);
  const { pid, url } = await startEtcd(program, servers);
  /** @param {Plan} plan */
  const load = (plan) => {
    const { command } = plan;
    const key = (/** @type {number} */ i) => `key:${`${i % KEYS[command]}`.padStart(8, '0')}`;
    return driveEtcd(url, (i) => (command === 'SET' ? [key(i), VALUE] : [key(i)]), plan);
  };
  return { name, pid, load };
}

/**
 * Only what is answered within the round counts, because Redis's last WAITAOF can take a second.
 * With a pipeline, a latency is that of a whole batch.
 * @param {Master} master @param {Row} row @param {number} ms
 */
async function runRound({ load, pid }, row, ms) {
  /** @type {number[]} */
  const latencies = [];
  const before = cpuTimeNs(pid);
  const until = performance.now() + ms;
  const onBatch = (/** @type {number} */ sentAt) => {
    const now = performance.now();
    if (now <= until) latencies.push(now - sentAt);
  };
  const { sent } = await load({ ...row, until, onBatch });
  const cpuUs = (cpuTimeNs(pid) - before) / 1000 / sent;
  return { cpuUs, latencies, perSecond: (latencies.length * row.depth * 1000) / ms };
}

/**
 * The masters take turns, so that whatever else the machine does affects them alike.
 * @param {Master[]} masters @param {Row} row @param {number} ms @param {number} rounds
 * @returns {Promise<Figures[]>}
 */
async function measure(masters, row, ms, rounds) {
  /** @type {Awaited<ReturnType<typeof runRound>>[][]} */
  const results = masters.map(() => []);
  for (const master of masters) await runRound(master, row, ms / 2);
  for (let round = 0; round < rounds; round++)
    for (const [i, master] of masters.entries()) results[i].push(await runRound(master, row, ms));
  return results.map((all, i) => {
    const latencies = Float64Array.from(all.flatMap((round) => round.latencies)).sort();
    return {
      name: masters[i].name,
      perSecond: median(all.map(({ perSecond }) => perSecond)),
      cpuUs: median(all.map(({ cpuUs }) => cpuUs)),
      p99Ms: latencies[Math.floor(latencies.length * 0.99)] ?? Number.NaN,
    };
  });
}
