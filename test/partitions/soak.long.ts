/**
 * Groups with BullMQ at work and the guide's timeouts, for SOAK_MINUTES. Two get a random fault every
 * 20 s. A restart would hide a leak, so one of their members is never killed. The third gets no fault.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { median, table } from '../../bench/lib/report.mjs';
import { Random } from '../differential/random.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';
import { plain } from '../support/resp-client.js';
import { auditJobs } from './audits.js';
import { Deployment, type Machine, type Setup } from './deployment.js';
import { apply, castRoles, faultsOf, handOver, SEED } from './faults.js';
import type { Host } from './host.js';
import { PRIVATE_NETWORK } from './network.js';

const PERIOD_MS = 20_000;
const LENGTH_MS = Number(process.env.SOAK_MINUTES ?? 2) * 60_000;
const MB = 1024 * 1024;
/** How far a figure may end above its earlier peak. */
const TOLERANCES = { 'used MB': 2, 'RSS MB': 16, 'disk MB': 2, descriptors: 3 };
const FIGURES = Object.keys(TOLERANCES) as (keyof typeof TOLERANCES)[];
const MAX_ROWS = 12;
/** They give saves and rewrites some work. */
const KEYS = 200_000;
const FILL = `for i = 1, 1000 do redis.call('SET', 'key:' .. ARGV[1] + i, string.rep('x', 100)) end`;
/** TIME stands still in a script, and os.clock runs slowly on a busy machine. */
const SCRIPT_OF_3_S = `local function now()
  return redis.call('INFO', 'server'):match('server_time_usec:(%d+)') / 1e6
end
redis.call('INCR', 'scripts')
local endsAt = now() + 3
while now() < endsAt do end
return 'done'`;
const HAS_SAVED =
  /bgsave_in_progress:0.*bgsave_status:ok.*rewrite_in_progress:0.*rewrite_scheduled:0.*bgrewrite_status:ok/s;

type Usage = typeof TOLERANCES;

async function usageOf(server: Host): Promise<Usage> {
  const info = await server.text('INFO memory');
  const sizes = readdirSync(server.dir, { recursive: true, encoding: 'utf8' }).map(
    (name) => statSync(join(server.dir, name), { throwIfNoEntry: false })?.size ?? 0,
  );
  return {
    'used MB': infoNumber(info, 'used_memory') / MB,
    'RSS MB': infoNumber(info, 'used_memory_rss') / MB,
    'disk MB': sizes.reduce((sum, size) => sum + size, 0) / MB,
    descriptors: readdirSync(`/proc/${server.process.pid}/fd`).length,
  };
}

/** The figures whose median in the last third is well above their peak until then. */
function growing(samples: readonly Usage[]): string[] {
  const split = Math.floor((samples.length * 2) / 3);
  return FIGURES.filter((figure) => {
    const values = samples.map((usage) => usage[figure]);
    return median(values.slice(split)) > Math.max(...values.slice(0, split)) + TOLERANCES[figure];
  });
}

function usageTable(title: string, seconds: number[], samples: readonly Usage[]): string {
  const step = Math.ceil(samples.length / MAX_ROWS);
  const rows = samples.map((usage, i) => [
    `${seconds[i]} s`,
    ...FIGURES.map((figure) => `${Number(usage[figure].toFixed(1))}`),
  ]);
  const shown = rows.filter((_, i) => (rows.length - 1 - i) % step === 0);
  return table([title, ...FIGURES], shown);
}

async function applyRandomFault(deployment: Deployment, random: Random, spared: Machine) {
  const roles = await castRoles(deployment, random);
  const allowed = faultsOf(deployment.setup).filter(
    ({ addsServer, kills = [] }) => !addsServer && kills.every((role) => roles[role] !== spared),
  );
  const { beganAt, fault } = await apply(random.pick(allowed), deployment, roles);
  const gapMs = Math.max(
    ...deployment.applications.clients.map((one) => one.longestGapMs(beganAt)),
  );
  console.log(
    `${deployment.setup.title}, ${fault.name}: ${(gapMs / 1000).toFixed(1)} s without service`,
  );
  await sleep(Math.max(0, beganAt + PERIOD_MS - Date.now()));
}

async function expectAllJobs(deployment: Deployment, events: string): Promise<void> {
  const { applications, setup } = deployment;
  applications.stopWrites();
  const { server } = await deployment.settle();
  for (const jobs of applications.clients) {
    const { appliedTwice, lost } = await auditJobs(jobs, server);
    console.log(
      `${setup.title}, ${events}: ${jobs.name} has lost ${lost.length} of ${jobs.writes.length} ` +
        `jobs, and run ${appliedTwice} twice. Errors:`,
      jobs.errors,
    );
    expect(lost, jobs.name).toEqual([]);
  }
}

async function underFaults(deployment: Deployment): Promise<void> {
  const { machines, rig } = deployment;
  // By default, the AOF would grow to 64 MB.
  for (const server of rig.servers) await server.configure('auto-aof-rewrite-min-size 1mb');
  const random = new Random(SEED);
  const samples: Usage[][] = machines.map(() => []);
  const seconds: number[] = [];
  const beganAt = Date.now();
  const sample = async () => {
    seconds.push(Math.round((Date.now() - beganAt) / 1000));
    for (const [i, { server }] of machines.entries()) samples[i].push(await usageOf(server));
  };
  // A master needs more memory than a replica, so each member serves once before the faults begin.
  for (const successor of [...machines.slice(1), machines[0]]) {
    await sleep(PERIOD_MS / 2);
    await handOver(deployment, successor);
    await sample();
  }
  let faults = 0;
  for (const endsAt = Date.now() + LENGTH_MS; Date.now() < endsAt; faults++) {
    await applyRandomFault(deployment, random, machines[0]);
    await sample();
  }
  for (const [i, own] of samples.entries()) {
    console.log(usageTable(`seat ${i + 1}${i === 0 ? ', never killed' : ''}`, seconds, own));
  }
  await expectAllJobs(deployment, `seed ${SEED}, ${faults} faults`);
  expect(samples.map(growing), 'what keeps growing, by seat').toEqual([[], [], []]);
}

/** Each of these could make a healthy master look silent. */
async function underUpkeep(deployment: Deployment): Promise<void> {
  const { servers } = deployment.rig;
  const { server: master } = await deployment.settle();
  const client = await master.connect();
  const promises = () =>
    Promise.all(
      servers.map(async (one) => infoNumber(await one.text('INFO replication'), 'group_promise')),
    );
  const first = await promises();
  for (let i = 0; i < KEYS; i += 1000) await client.send('EVAL', FILL, 0, i);
  let rounds = 0;
  for (const endsAt = Date.now() + LENGTH_MS; Date.now() < endsAt; rounds++) {
    const pause = sleep(PERIOD_MS);
    for (const request of ['BGSAVE', 'BGREWRITEAOF']) {
      for (const server of servers) await server.until(request, /^\+Background/);
      for (const server of servers) await server.until('INFO persistence', HAS_SAVED);
    }
    expect(plain(await client.send('EVAL', SCRIPT_OF_3_S, 0))).toBe('done');
    await deployment.applications.served();
    await pause;
    expect(await promises(), 'the terms that the members have accepted').toEqual(first);
  }
  client.close();
  await expectAllJobs(deployment, `${rounds} rounds`);
}

const ELECTING = {
  isGroup: true,
  elects: true,
  clients: ['BullMQ+options@name', 'BullMQ+options'],
};
const RUNS: [Setup, string, typeof underFaults][] = [
  [
    {
      title: 'a soak under Sentinel',
      isGroup: true,
      downAfterMs: 5000,
      clients: ['BullMQ+options'],
    },
    'loses no job, and leaks nothing',
    underFaults,
  ],
  [{ ...ELECTING, title: 'a soak with elections' }, 'loses no job, and leaks nothing', underFaults],
  [{ ...ELECTING, title: 'a soak without faults' }, 'has no failover', underUpkeep],
];

for (const [setup, claim, run] of RUNS) {
  describe.skipIf(lacks(PRIVATE_NETWORK)).concurrent(setup.title, () => {
    const opened = new Opened();
    test(claim, { timeout: LENGTH_MS + 600_000 }, async (context) =>
      run(await Deployment.start(opened, context, setup)),
    );
  });
}
