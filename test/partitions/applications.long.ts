/**
 * Unchanged libraries under respd's Sentinels and the faults of faults.ts. Each must be served again
 * after every fault. What it saw meanwhile is only printed.
 */
import { describe, expect, type TestContext, test } from 'vitest';
import { table } from '../../bench/lib/report.mjs';
import { Opened } from '../support/opened.js';
import { PYTHON_REDIS } from '../support/programs.js';
import { lacks } from '../support/requirements.js';
import type { Client } from './applications.js';
import { type Audit, auditJobs, auditList, auditLocks } from './audits.js';
import { Deployment } from './deployment.js';
import { inTurn } from './faults.js';
import type { Host } from './host.js';
import { PRIVATE_NETWORK } from './network.js';

const TIMEOUT_MS = 1_800_000;
const LIBRARIES = ['ioredis', 'node-redis', 'redis-py', 'BullMQ'];
const CLIENTS = [...LIBRARIES.flatMap((name) => [name, `${name}+options`]), 'Redlock', 'probe'];

function audit(client: Client, master: Host): Audit | Promise<Audit> {
  if (client.name === 'Redlock') return auditLocks(client);
  return client.name.startsWith('BullMQ') ? auditJobs(client, master) : auditList(client, master);
}

/** @returns the clients that have lost writes */
async function run(opened: Opened, context: TestContext, isGroup: boolean, faults?: RegExp) {
  const title = `libraries ${isGroup ? 'with' : 'without'} a group`;
  const deployment = await Deployment.start(opened, context, { title, isGroup, clients: CLIENTS });
  const { clients } = deployment.applications;
  const rows: string[][] = [];
  for await (const { beganAt, fault } of inTurn(deployment, faults)) {
    const cell = (client: Client) =>
      `${client.stuckAt > beganAt ? '* ' : ''}${(client.longestGapMs(beganAt) / 1000).toFixed(1)}`;
    rows.push([fault.name, ...clients.map(cell)]);
  }
  console.log(
    'The longest time in seconds between two acknowledged writes. * marks a client that was stuck ' +
      `until the fault ended.\n${table([title, ...CLIENTS], rows.sort())}\nErrors:`,
    Object.fromEntries(clients.map(({ errors, name }) => [name, errors])),
  );
  deployment.applications.stopWrites();
  const { server } = await deployment.settle();
  const audits = await Promise.all(clients.map((client) => audit(client, server)));
  const totals = audits.map(({ appliedTwice, lost }, i) =>
    [CLIENTS[i], clients[i].writes.length, lost.length, appliedTwice].map(String),
  );
  console.log(table([title, 'acknowledged', 'lost', 'applied twice'], totals));
  return CLIENTS.filter((_, i) => audits[i].lost.length > 0);
}

describe.skipIf(lacks(PRIVATE_NETWORK, PYTHON_REDIS))('libraries', { timeout: TIMEOUT_MS }, () => {
  describe.concurrent('with a group', () => {
    const opened = new Opened();
    test('lose no write, job or lock in any fault', async (context) => {
      expect(await run(opened, context, true)).toEqual([]);
    });
  });

  describe.concurrent('without a group', () => {
    const opened = new Opened();
    test('all lose some when the master is cut off or emptied', async (context) => {
      const faults = /^master: (partition|restart at once, without the disk)$/;
      expect(await run(opened, context, false, faults)).toEqual(CLIENTS);
    });
  });
});
