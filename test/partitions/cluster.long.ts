/**
 * A cluster of processes under network faults. It has five masters, so that two are a minority.
 * Only a and b have a replica and writers. Each scenario ends with `Rig.verify`.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { settled } from '../cluster/interchange/node-process.js';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';
import { encodeCommand } from '../support/resp-client.js';
import { type Host, PORT } from './host.js';
import { between, PRIVATE_NETWORK, packets } from './network.js';
import { KEEPS_HISTORY, Rig, SERVER_LINES } from './rig.js';

const opened = new Opened();

const SLOTS = ['0-4999', '5000-9999', '10000-15999', '16000-16199', '16200-16383'];
/** In the slots 3300, 7365 and 15495. */
const [KEY_A, KEY_B, KEY_C] = ['{b}first', '{c}second', '{a}third'];
const CLUSTER_LINES = [
  'cluster-enabled yes',
  'cluster-node-timeout 2000',
  'cluster-require-full-coverage no',
];
const DURABLE = ['appendonly yes', 'appendfsync always'];

const TAKE_OFFSET = encodeCommand(['CLUSTER', 'SYNCSLOTS', 'TAKE', 0]).indexOf('TAKE');
/** Matches the request with which a migration's source hands over. Payloads are indexed in bits. */
const TAKE = `tcp dport ${PORT} @ih,${8 * TAKE_OFFSET},32 0x${Buffer.from('TAKE').toString('hex')}`;

async function startCluster(lines: readonly string[]) {
  const rig = await Rig.open(opened, [KEY_A, KEY_B]);
  const config = [...SERVER_LINES, ...CLUSTER_LINES, ...lines];
  const hosts = Array.from({ length: SLOTS.length + 2 }, () => rig.add(config));
  // The smaller ID wins a tie of epochs. The worst case is that a deposed master has it.
  const idOf = (host: Host) => `${hosts.indexOf(host) + 1}`.repeat(40);
  for (const [i, host] of hosts.entries()) {
    const own = `${idOf(host)} :0@0 myself,master - 0 0 ${i + 1} connected ${SLOTS[i] ?? ''}`;
    const vars = `vars currentEpoch ${hosts.length} lastVoteEpoch 0`;
    writeFileSync(join(host.dir, 'nodes.conf'), `${own.trim()}\n${vars}\n`);
  }
  await Promise.all(hosts.map((host) => host.start()));
  for (const [i, host] of hosts.entries()) {
    for (const { ip } of hosts.slice(0, i)) await host.text(`CLUSTER MEET ${ip} ${PORT}`);
  }
  const [a, b, c] = hosts;
  const [a2, b2] = hosts.slice(SLOTS.length);
  await a2.until(`CLUSTER REPLICATE ${idOf(a)}`, '+OK');
  await b2.until(`CLUSTER REPLICATE ${idOf(b)}`, '+OK');
  await settled(hosts);
  await rig.startWriters();
  const { network, writers } = rig;

  /** Waits until the replica serves instead of its master. */
  const failover = async (master: Host) => {
    rig.replaced.add(master);
    if (master === a) await writers.next('acknowledged', KEY_A, a2);
    else await writers.next('acknowledged', KEY_B, b2);
  };
  /** Moves the slot of KEY_A, and waits for the cut that this triggers. */
  const migrateTo = async (target: Host) => {
    const request = `CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3309 NODE ${idOf(target)}`;
    expect(await a.text(request)).toBe('+OK');
    await network.triggered();
  };
  const healMigration = async () => {
    network.heal();
    await a.until('CLUSTER GETSLOTMIGRATIONS', /state (success|failed)/);
  };
  return { a, b, c, rig, network, writers, failover, migrateTo, healMigration };
}

type Cluster = Awaited<ReturnType<typeof startCluster>>;

function scenario(title: string, lines: string[], run: (cluster: Cluster) => Promise<void>): void {
  test(title, async () => {
    const cluster = await startCluster(lines);
    await run(cluster);
    await cluster.rig.verify(() => settled(cluster.rig.hosts));
  });
}

describe.skipIf(lacks(PRIVATE_NETWORK))('a cluster keeps its writes and recovers from', () => {
  scenario('a master in a minority', [], async ({ a, failover, network, rig, writers }) => {
    network.drop(rig.around(a));
    await failover(a);
    await writers.next('refused', KEY_A, a);
    network.heal();
  });

  scenario('a master that can only receive', [], async ({ a, failover, network, rig, writers }) => {
    network.drop([packets([a], rig.except(a))]);
    await failover(a);
    await writers.next('refused', KEY_A, a);
    network.heal();
  });

  const QUICK_REPLICAS = ['repl-timeout 4', 'repl-ping-replica-period 1'];
  scenario('half-open connections', QUICK_REPLICAS, async ({ a, network, rig, writers }) => {
    rig.replaced.add(a);
    network.drop(network.connectionsOf(a.ip));
    await writers.next('confirmed', KEY_A, ...rig.servers);
  });

  scenario('a suspended master', [], async ({ a, failover }) => {
    process.kill(a.process.pid, 'SIGSTOP');
    await failover(a);
    process.kill(a.process.pid, 'SIGCONT');
  });

  scenario('a master with a new address', DURABLE, async ({ a, failover, rig }) => {
    await rig.powerOff(a);
    await failover(a);
    await rig.startAtNewAddress(a);
  });

  scenario('a master that restarts empty', [KEEPS_HISTORY], async ({ a, rig }) => {
    // The master must be back before anyone misses it.
    for (const host of rig.hosts) await host.until('CONFIG SET cluster-node-timeout 20000', '+OK');
    rig.replaced.add(a);
    await a.close();
    await a.start();
  });

  scenario('a migration within a minority', [], async ({ a, c, network, rig, ...steps }) => {
    network.dropAt(TAKE, 'delivered', rig.around(a, c));
    await steps.migrateTo(c);
    await steps.failover(a);
    await steps.healMigration();
  });

  scenario('a migration whose target is cut off', [], async ({ b, network, rig, ...steps }) => {
    network.dropAt(TAKE, 'delivered', rig.around(b));
    await steps.migrateTo(b);
    await steps.failover(b);
    await steps.writers.next('confirmed', KEY_A, ...rig.except(b));
    await steps.healMigration();
  });

  scenario('a migration whose source is cut off', [], async ({ a, b, network, rig, ...steps }) => {
    network.dropAt(TAKE, 'lost', rig.around(a));
    await steps.migrateTo(b);
    await steps.failover(a);
    await steps.healMigration();
  });

  scenario('a migration with both ends cut off', [], async ({ a, b, network, rig, ...steps }) => {
    network.dropAt(TAKE, 'delivered', [...rig.around(a), ...rig.around(b)]);
    await steps.migrateTo(b);
    await steps.failover(a);
    await steps.failover(b);
    await steps.healMigration();
  });

  scenario('a migration whose link is cut', [], async ({ a, b, network, writers, ...steps }) => {
    network.dropAt(TAKE, 'lost', between([a], [b]));
    await steps.migrateTo(b);
    await writers.next('confirmed', KEY_A, a);
    await steps.healMigration();
  });

  scenario('a searched shard with a new address', DURABLE, async ({ a, c, rig }) => {
    const query = 'FT.SEARCH colors @color:{red} NOCONTENT';
    const found = `:1 ${KEY_C}`;
    // Concurrent queries leave several connections in the pool.
    const search = () => Promise.all([query, query, query].map((each) => a.text(each)));
    expect(await a.text('FT.CREATE colors SCHEMA color TAG')).toBe('+OK');
    await c.text(`HSET ${KEY_C} color red`);
    await expect.poll(search).toEqual([found, found, found]);
    await rig.powerOff(c);
    await rig.startAtNewAddress(c);
    await settled(rig.hosts);
    await c.until(query, found);
    expect(await search()).toEqual([found, found, found]);
  });
});
