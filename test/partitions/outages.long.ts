/**
 * Measures the time without service when the master is killed, cut off with its machine, or restarted by
 * SIGTERM. All servers have the same timeout. Service must return, and the times go into `meta`, which
 * bench/lib/outage-table.mjs reads. OUTAGE_ROUNDS repeats the faults, and ETCD names that program.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, type TestContext, test } from 'vitest';
import { etcdVersion } from '../../bench/lib/etcd.mjs';
import type { Outage } from '../../bench/lib/outage-table.mjs';
import { Opened } from '../support/opened.js';
import { lacksSuccessors } from '../support/redis-8-valkey.js';
import { lacks } from '../support/requirements.js';
import { type Access, APPLICATION_MACHINE, Applications } from './applications.js';
import { Deployment, type Setup, SHORT_DOWN_AFTER_MS } from './deployment.js';
import { EtcdMember } from './etcd.js';
import { between, type Hosts, Network, PRIVATE_NETWORK } from './network.js';

const opened = new Opened();

const ROUNDS = Number(process.env.OUTAGE_ROUNDS ?? 1);
const { ETCD = '' } = process.env;
/** It is part of every time. */
const PAUSE_MS = 10;
/** Clients are warm by then, and have forgotten their earlier attempts. */
const WARM_MS = 500;

interface Master {
  readonly server: Hosts[number];
  /** The addresses of its machine. */
  readonly machine: Hosts;
  stop(signal: NodeJS.Signals): Promise<unknown>;
  start(): Promise<void>;
}

interface Subject {
  readonly network: Network;
  readonly access: Access;
  /** Waits until it is ready for a fault. */
  master(): Promise<Master>;
  /** Their names, by their titles. @param seat of a member that is not the master */
  clients(seat: number): Record<string, string>;
}

/** Each returns a function that ends it. */
const FAULTS = {
  async kill(master: Master) {
    await master.stop('SIGKILL');
    return master.start;
  },
  cut({ machine }: Master, { access, network }: Subject) {
    const all = [...access.servers, ...(access.sentinels ?? []), APPLICATION_MACHINE];
    network.drop(between(machine, all));
    return () => network.heal();
  },
  async SIGTERM(master: Master) {
    await master.stop('SIGTERM');
    await master.start();
    return () => {};
  },
};

/** Each fault gets new clients, so that those of the name are connected to the master. */
async function measure(context: TestContext, subject: Subject): Promise<void> {
  const { access, network } = subject;
  const outages: Outage[] = [];
  Object.assign(context.task.meta, { outages });
  for (let round = 0; round < ROUNDS; round++) {
    for (const fault of ['kill', 'cut', 'SIGTERM'] as const) {
      const master = await subject.master();
      const named = subject.clients(master.server === access.servers[0] ? 2 : 1);
      const applications = new Applications(
        opened,
        network,
        access,
        Object.values(named),
        PAUSE_MS,
      );
      applications.resolve(master.server, 'first');
      await applications.served();
      await sleep(WARM_MS);
      const beganAt = Date.now();
      const end = await FAULTS[fault](master, subject);
      await applications.served();
      const timeoutMs = fault === 'cut' ? SHORT_DOWN_AFTER_MS : 0;
      for (const [i, client] of Object.keys(named).entries()) {
        const own = applications.clients[i];
        const errors = own.failures.filter(({ at, isOfWrite }) => isOfWrite && at > beganAt).length;
        outages.push({ client, fault, gapMs: own.longestGapMs(beganAt), errors, timeoutMs });
      }
      applications.close();
      await end();
    }
  }
  expect(await subject.master()).toBeDefined();
}

async function deploy(context: TestContext, setup: Omit<Setup, 'clients'>) {
  const deployment = await Deployment.start(opened, context, { ...setup, clients: [] });
  const master = async (): Promise<Master> => {
    const { sentinel, server } = await deployment.settle();
    const stop = (signal: NodeJS.Signals) => server.process.kill(signal);
    return { server, machine: [server, sentinel], stop, start: () => server.start() };
  };
  return { network: deployment.rig.network, access: deployment.access, master };
}

describe.skipIf(lacks(PRIVATE_NETWORK))('service returns', { timeout: ROUNDS * 300_000 }, () => {
  test('in a group that elects', async (context) => {
    const clients = (seat: number) => ({
      'respd: ioredis with its defaults, by URL of a surviving member': `ioredis@${seat}`,
      'respd: ioredis, by URL of a surviving member': `ioredis+options@${seat}`,
      'respd: BullMQ, by URL of a surviving member': `BullMQ+options@${seat}`,
      'respd: ioredis on the lost member, by a name with three addresses': 'ioredis+options@name',
      'respd: ioredis as a Sentinel client': 'ioredis+options',
    });
    const setup = { title: 'outages of a group', isGroup: true, elects: true };
    await measure(context, { ...(await deploy(context, setup)), clients });
  });

  test.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('in Redis under Sentinel', async (context) => {
    const clients = () => ({ 'Redis 8.8: ioredis as a Sentinel client': 'ioredis+options' });
    const [servers, sentinels] = ['REDIS_8_SERVER', 'REDIS_8_SERVER'] as const;
    const setup = { title: 'outages of Redis', isGroup: false, servers, sentinels };
    await measure(context, { ...(await deploy(context, setup)), clients });
  });

  // etcd cannot choose its source address, so its cut spares the connections that the leader has opened.
  // It sends no messages on those.
  test.runIf(ETCD)('in etcd', async (context) => {
    const network = opened.keep(await Network.open());
    const servers = EtcdMember.three(network, ETCD, opened.folder(), SHORT_DOWN_AFTER_MS);
    await Promise.all(servers.map((server) => opened.keep(server).start()));
    const master = async (): Promise<Master> => {
      // After a cut, each member must be back.
      const probes = new Applications(opened, network, { servers }, ['etcd@1', 'etcd@2', 'etcd@3']);
      await probes.served().finally(() => probes.close());
      const server = servers.reduce((a, b) => (b.ledTerm > a.ledTerm ? b : a));
      return {
        server,
        machine: [server],
        stop: (signal) => server.close(signal),
        start: () => server.start(),
      };
    };
    const clients = (seat: number) => ({
      [`${etcdVersion(ETCD)}: puts of at most 0.1 s, to a surviving member`]: `etcd@${seat}`,
    });
    await measure(context, { network, access: { servers }, master, clients });
  });
});
