/**
 * Unchanged libraries under the faults of faults.ts, with respd's Sentinels and with members that elect.
 * Each must be served again after every fault. The times are only printed.
 */
import { describe, expect, type TestContext, test } from 'vitest';
import { table } from '../../bench/lib/report.mjs';
import { makeCertificates } from '../support/certificates.js';
import { Opened } from '../support/opened.js';
import { PYTHON_REDIS } from '../support/programs.js';
import { lacks } from '../support/requirements.js';
import { Applications, type Client, GROUP_HOST_NAME } from './applications.js';
import { type Audit, auditJobs, auditList, auditLocks } from './audits.js';
import { Deployment, type Setup } from './deployment.js';
import { inTurn } from './faults.js';
import type { Host } from './host.js';
import { PRIVATE_NETWORK } from './network.js';
import { addressOf } from './rig.js';

const TIMEOUT_MS = 1_800_000;
const LIBRARIES = ['ioredis', 'node-redis', 'redis-py', 'BullMQ'];
const withOptions = (name: string) => `${name}+options`;
const bothVariants = (name: string) => [name, withOptions(name)];
const bothRoutes = (name: string) => [`${name}@name`, name];
const CLIENTS = [...LIBRARIES.flatMap(bothVariants), 'Redlock', 'probe'];
const OF_MEMBERS = [...LIBRARIES, 'Socket.IO'];
const TLS_FAULTS = /^master: (kill|freeze|partition, also from clients|restart by SIGTERM)$/;

function audit(client: Client, master: Host): Audit | Promise<Audit> {
  if (client.name === 'Redlock') return auditLocks(client);
  // A message is not stored.
  if (client.name.startsWith('Socket.IO')) return { lost: [], appliedTwice: 0 };
  return client.name.startsWith('BullMQ') ? auditJobs(client, master) : auditList(client, master);
}

/** What a planned restart must not cause. */
function disturbances({ failures, name }: Client, since: number): string[] {
  const mustWrite = name.startsWith('BullMQ');
  return failures
    .filter(({ at }) => at >= since)
    .filter(({ isOfWrite, message }) => (isOfWrite && mustWrite) || /READ ?ONLY/i.test(message))
    .map(({ message }) => `${name}: ${message}`);
}

/** @returns the clients that have lost writes */
async function run(opened: Opened, context: TestContext, setup: Setup, faults?: RegExp) {
  const { clients: names, title } = setup;
  const deployment = await Deployment.start(opened, context, setup);
  const { clients } = deployment.applications;
  const rows: string[][] = [];
  const disturbed: string[] = [];
  for await (const { beganAt, fault } of inTurn(deployment, faults)) {
    const cell = (client: Client) =>
      `${client.stuckAt > beganAt ? '* ' : ''}${(client.longestGapMs(beganAt) / 1000).toFixed(1)}`;
    rows.push([fault.name, ...clients.map(cell)]);
    if (fault.name.endsWith('SIGTERM'))
      disturbed.push(...clients.flatMap((client) => disturbances(client, beganAt)));
  }
  console.log(
    'The longest time in seconds between two acknowledged writes. * marks a client that was stuck ' +
      `until the fault ended.\n${table([title, ...names], rows.sort())}\nErrors:`,
    Object.fromEntries(clients.map(({ errors, name }) => [name, errors])),
  );
  deployment.applications.stopWrites();
  const { server } = await deployment.settle();
  const audits = await Promise.all(clients.map((client) => audit(client, server)));
  const totals = audits.map(({ appliedTwice, lost }, i) =>
    [names[i], clients[i].writes.length, lost.length, appliedTwice].map(String),
  );
  console.log(table([title, 'acknowledged', 'lost', 'applied twice'], totals));
  expect(disturbed).toEqual([]);
  return names.filter((_, i) => audits[i].lost.length > 0);
}

describe.skipIf(lacks(PRIVATE_NETWORK, PYTHON_REDIS))('libraries', { timeout: TIMEOUT_MS }, () => {
  describe.concurrent('with a group', () => {
    const opened = new Opened();
    test('lose no write, job or lock in any fault', async (context) => {
      const setup = { title: 'libraries with a group', isGroup: true, clients: CLIENTS };
      expect(await run(opened, context, setup)).toEqual([]);
    });
  });

  describe.concurrent('without a group', () => {
    const opened = new Opened();
    test('all lose some when the master is cut off or emptied', async (context) => {
      const faults = /^master: (partition|restart at once, without the disk)$/;
      const setup = { title: 'libraries without a group', isGroup: false, clients: CLIENTS };
      expect(await run(opened, context, setup, faults)).toEqual(CLIENTS);
    });
  });
});

describe.skipIf(lacks(PRIVATE_NETWORK, PYTHON_REDIS))('members that elect', () => {
  const opened = new Opened();
  // The pause keeps so many clients from filling a core.
  const members = { isGroup: true, elects: true, pauseMs: 150 };

  test('lose nothing of any library in any fault', { timeout: TIMEOUT_MS }, async (context) => {
    const clients = [
      ...OF_MEMBERS.flatMap(bothVariants).flatMap(bothRoutes),
      ...[1, 2, 3].map((seat) => `BullMQ+options@${seat}`),
    ];
    const setup = { ...members, title: 'libraries with elections', clients };
    expect(await run(opened, context, setup)).toEqual([]);
  });

  test('do so with TLS, an ACL user and I/O threads', async (context) => {
    const hosts = [GROUP_HOST_NAME, ...[1, 2, 3].map(addressOf)];
    const certificates = await makeCertificates(hosts);
    opened.keep({ close: certificates.remove });
    const clients = OF_MEMBERS.map(withOptions).flatMap(bothRoutes);
    const setup = { ...members, title: 'libraries with TLS', clients, certificates };
    const lines = ['io-threads 2'];
    expect(await run(opened, context, { ...setup, lines }, TLS_FAULTS)).toEqual([]);
  });

  test('serve Sentinel clients that start while the master is frozen', async (context) => {
    const lines = ['synchronous-failover-timeout 600000'];
    const setup = { ...members, title: 'a start during a freeze', clients: [], lines };
    const deployment = await Deployment.start(opened, context, setup);
    const { access, rig } = deployment;
    const { server } = await deployment.settle();
    server.freeze();
    const names = OF_MEMBERS.map(withOptions);
    const applications = new Applications(opened, rig.network, access, names);
    // The failover begins only when node-redis has subscribed, by which time it has chosen its master.
    const others = rig.except(server);
    const lists = () => Promise.all(others.map((host) => host.text('CLIENT LIST')));
    await expect.poll(async () => `${await lists()}`).toMatch(/psub=[1-9].*lib-name=node-redis/);
    for (const host of others)
      await host.until('CONFIG SET synchronous-failover-timeout 2000', '+OK');
    await applications.served();
  });
});
