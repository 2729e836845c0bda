/**
 * A group under respd's Sentinels, with the guide's timeouts, BullMQ at work and a random fault every
 * 20 s. SOAK_MINUTES is its length. A restart would hide a leak, so one member is never killed.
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
import { auditJobs } from './audits.js';
import { Deployment, type Machine } from './deployment.js';
import { apply, castRoles, FAULTS, handOver, SEED } from './faults.js';
import type { Host } from './host.js';
import { PRIVATE_NETWORK } from './network.js';

const opened = new Opened();

const PERIOD_MS = 20_000;
const LENGTH_MS = Number(process.env.SOAK_MINUTES ?? 2) * 60_000;
const MB = 1024 * 1024;
/** How far a figure may end above its earlier peak. */
const TOLERANCES = { 'used MB': 2, 'RSS MB': 16, 'disk MB': 2, descriptors: 3 };
const FIGURES = Object.keys(TOLERANCES) as (keyof typeof TOLERANCES)[];
const MAX_ROWS = 12;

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
  const allowed = FAULTS.filter(
    ({ addsServer, kills = [] }) => !addsServer && kills.every((role) => roles[role] !== spared),
  );
  const { beganAt, fault } = await apply(random.pick(allowed), deployment, roles);
  const gapMs = deployment.applications.clients[0].longestGapMs(beganAt);
  console.log(`${fault.name}: ${(gapMs / 1000).toFixed(1)} s without service`);
  await sleep(Math.max(0, beganAt + PERIOD_MS - Date.now()));
}

describe.skipIf(lacks(PRIVATE_NETWORK))('a soak', { timeout: LENGTH_MS + 600_000 }, () => {
  test('loses no job, and leaks nothing', async (context) => {
    const setup = { title: 'soak', isGroup: true, downAfterMs: 5000, clients: ['BullMQ+options'] };
    const deployment = await Deployment.start(opened, context, setup);
    const { applications, machines, rig } = deployment;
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
      expect.soft(growing(own), `what keeps growing in seat ${i + 1}`).toEqual([]);
    }
    applications.stopWrites();
    const [jobs] = applications.clients;
    const { appliedTwice, lost } = await auditJobs(jobs, (await deployment.settle()).server);
    console.log(
      `Seed ${SEED}, ${faults} faults: ${lost.length} of ${jobs.writes.length} jobs lost, ` +
        `${appliedTwice} run twice`,
    );
    expect(lost).toEqual([]);
  });
});
