// @slow
/** `replica-refuse-empty-master history`, with whole servers on a simulated clock and network. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { formatCheck, parseCheck } from '../../src/replication/history-check.js';
import { HELLO_CHANNEL } from '../../src/server/api/replication/replication.js';
import { EPOCH_MS } from '../simulation/clock.js';
import { Layout } from '../simulation/cluster/layout.js';
import { Caller } from '../simulation/cluster/servers/caller.js';
import { ClusterServer } from '../simulation/cluster/servers/cluster-server.js';
import { Network } from '../simulation/network.js';
import { SERVER_PORT, WholeServer } from '../simulation/whole-server.js';
import { World } from '../simulation/world.js';

const HISTORY = {
  'replica-refuse-empty-master': 'history',
  'repl-diskless-sync-delay': 0,
} as const;
const RELEASE = 'CONFIG SET replica-refuse-empty-master no';

function simulation(size: number) {
  const world = new World(1);
  const network = new Network(world);
  const hosts = Array.from({ length: size }, (_, i) => world.host(`n${i + 1}`));
  const client = world.host('client');
  onTestFinished(() => expect(world.failure).toBeUndefined());
  const pass = (seconds: number) => world.run(world.nowUs + seconds * 1e6);
  async function ask({ host }: WholeServer, ...lines: string[]) {
    let text = '';
    const caller = new Caller(network, client);
    for (const line of lines)
      caller.call(host.address, line.split(' '), (got) => (text = String(got)));
    await pass(0.2);
    return text;
  }
  /** The master has a write before its replica can connect. */
  async function restart(server: WholeServer) {
    server.dies(false);
    await pass(0.1);
    server.start();
    await pass(0.01);
    await ask(server, 'SET {b}new 1');
    await pass(3);
  }
  return { world, network, hosts, pass, ask, restart };
}

async function pair(directives = {}) {
  const rig = simulation(3);
  const [master, replica, other] = rig.hosts.map(
    (host, i) => new WholeServer(rig.network, host, { ...HISTORY, ...(i === 0 && directives) }),
  );
  replica.master = master.host;
  for (const server of [master, replica]) server.start();
  await rig.pass(2);
  await rig.ask(master, 'SET b kept');
  const info = () => rig.ask(replica, 'INFO replication');
  async function expectKept(value = 'kept') {
    expect(await info()).toMatch(/master_sync_error:Refusing.*replica_keeps_data:1/s);
    expect(replica.text('b')).toBe(value);
  }
  async function expectSynced(to = master) {
    expect(await info()).toContain('master_link_status:up');
    expect(replica.digest).toBe(to.digest);
  }
  async function sentinelSends(server: WholeServer, { host }: WholeServer) {
    await rig.ask(
      server,
      'CLIENT SETNAME sentinel-0-cmd',
      `SLAVEOF ${host.address} ${SERVER_PORT}`,
    );
    await rig.pass(2);
  }
  return { ...rig, sentinelSends, master, replica, other, info, expectKept, expectSynced };
}

describe('a replica keeps its data', () => {
  test('from a master that restarts empty, until it is released', async () => {
    const { ask, expectKept, expectSynced, master, pass, replica, restart } = await pair();
    await restart(master);
    await expectKept();
    expect(await ask(master, 'INCR {b}new')).toBe('2');
    await ask(replica, RELEASE);
    await pass(2);
    await expectSynced();
  });

  test('when that master saves and restarts again', async () => {
    const { ask, expectKept, master, restart } = await pair();
    await restart(master);
    await ask(master, 'SAVE');
    await restart(master);
    await expectKept();
  });

  test.each(['partial', 'full'])('from an older RDB file, after a %s sync', async (kind) => {
    const { ask, expectKept, master, replica, restart } = await pair();
    await ask(master, 'SAVE');
    await ask(master, 'SET b later');
    if (kind === 'partial') await ask(replica, 'SAVE');
    else replica.disk.delete('/dump.rdb');
    await restart(replica);
    await restart(master);
    await expectKept('later');
  });

  test.each([0, 1])('from an older RDB file, %i restarts after its save', async (restarts) => {
    const { ask, expectKept, master, restart, world } = await pair();
    await ask(master, 'SAVE');
    const savedMs = EPOCH_MS + world.nowUs / 1000;
    master.disk.changedMs = (path) => (path.endsWith('.rdb') ? savedMs : 0);
    if (restarts > 0) await restart(master);
    await ask(master, 'SET b later');
    await restart(master);
    await expectKept('later');
  });
});

describe('a replica syncs', () => {
  test('if only PINGs and messages came after the save', async () => {
    const { ask, expectSynced, master, pass, restart } = await pair();
    await ask(master, 'SAVE');
    await ask(master, 'PUBLISH news 1');
    await pass(11);
    await restart(master);
    await expectSynced();
  });

  test('if only its own clients have written since the save', async () => {
    const { ask, expectSynced, master, pass, replica, restart } = await pair();
    await ask(master, 'SAVE');
    await pass(11);
    await ask(replica, 'CONFIG SET replica-read-only no', 'SET own 1', 'DEL own');
    await restart(master);
    await expectSynced();
  });

  test('with a master that was killed and has loaded its AOF', async () => {
    const { expectSynced, master, restart } = await pair({ appendonly: true });
    await restart(master);
    await expectSynced();
  });

  test('with a master that has freed its backlog and was flushed', async () => {
    const rig = await pair({ 'repl-backlog-ttl': 1 });
    await rig.ask(rig.replica, 'SAVE');
    rig.replica.dies(false);
    await rig.pass(3);
    await rig.ask(rig.master, 'FLUSHALL');
    await rig.restart(rig.replica);
    await rig.expectSynced();
  });

  test('with its first master, when a Sentinel undoes its promotion', async () => {
    const { ask, expectSynced, master, replica, sentinelSends } = await pair();
    await ask(replica, 'REPLICAOF NO ONE', 'SET b stray');
    await sentinelSends(replica, master);
    await expectSynced();
  });

  test('after its own restart, since its files may be old or from another master', async () => {
    const { ask, expectSynced, other, replica, restart } = await pair();
    await ask(replica, 'SAVE');
    replica.master = other.host;
    await restart(other);
    await restart(replica);
    await expectSynced(other);
  });

  test('with an empty server that it is told to replicate', async () => {
    const { ask, expectSynced, other, pass, replica } = await pair();
    other.start();
    await ask(replica, `REPLICAOF ${other.host.address} ${SERVER_PORT}`);
    await pass(2);
    await expectSynced(other);
  });
});

test.each(['released', 'not promoted in time'])(
  'under Sentinels, the master refuses writes until its replica is %s',
  async (end) => {
    const { ask, master, pass, replica, restart } = await pair({ 'repl-timeout': 10 });
    await ask(replica, `SUBSCRIBE ${HELLO_CHANNEL}`);
    await restart(master);
    expect(await ask(master, 'SET a 1')).toContain('NOREPLICAS');
    expect(await ask(master, 'INFO replication')).toContain('master_yielding:1');
    if (end === 'released') await ask(replica, RELEASE);
    await pass(end === 'released' ? 2 : 8);
    expect(await ask(master, 'SET a 1')).toBe('OK');
    expect(replica.text('b')).toBe(end === 'released' ? '' : 'kept');
  },
);

test('a replica that has restarted empty has the priority 0 until it has synced', async () => {
  const { info, master, replica, restart } = await pair();
  master.dies(false);
  replica.disk.delete('/dump.rdb');
  await restart(replica);
  expect(await info()).toContain('slave_priority:0');
  await restart(master);
  expect(await info()).toContain('slave_priority:100');
});

test('so has a master that has restarted empty, taken a write, and been demoted', async () => {
  const { ask, master, other, restart, sentinelSends } = await pair();
  await restart(master);
  await sentinelSends(master, other);
  expect(await ask(master, 'INFO replication')).toContain('slave_priority:0');
  await restart(other);
  expect(await ask(master, 'INFO replication')).toContain('slave_priority:100');
});

async function cluster(size = 4, directives = {}) {
  const rig = simulation(size);
  const layout = new Layout(rig.hosts, 3);
  const servers = rig.hosts.map((host) => new ClusterServer(rig.network, host, layout));
  const [master, other, , replica] = servers;
  for (const server of servers) {
    Object.assign(
      server.directives,
      HISTORY,
      { appendonly: false, 'repl-timeout': 60 },
      directives,
    );
    server.start();
  }
  await rig.pass(3);
  await rig.ask(master, 'SET b kept');
  return { ...rig, master, other, replica, servers };
}

test('a master that returns empty migrates no slots while its replica is away', async () => {
  const { ask, master, other, pass, replica, restart } = await cluster();
  replica.host.sleeps(5000);
  await restart(master);
  await ask(master, `CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE ${other.view.myself.id}`);
  expect(await ask(master, 'CLUSTER GETSLOTMIGRATIONS')).toContain('has started without data');
  await pass(5);
  expect(await ask(replica, 'GET b')).toBe('kept');
});

test('after the validity time, a replica keeps its data and is not promoted', async () => {
  const { ask, master, other, pass, replica, restart } = await cluster(4, {
    'cluster-replica-validity-factor': 1,
  });
  for (const server of [master, other]) server.dies(false);
  await pass(30);
  await restart(master);
  await pass(8);
  expect(await ask(replica, 'INFO replication')).toContain('replica_keeps_data:1');
  expect(replica.text('b')).toBe('kept');
});

test.each(['dies', 'restarts'])(
  'a replica that was left behind ranks last if its master %s',
  async (how) => {
    const { ask, master, pass, replica, restart, servers } = await cluster(7, {
      'repl-timeout': 5,
      'repl-ping-replica-period': 1,
      'cluster-replica-validity-factor': 100,
    });
    await ask(master, `SET b ${'long'.repeat(1000)}`);
    await ask(servers[6], RELEASE);
    replica.host.sleeps(7000);
    await restart(master);
    await pass(8);
    expect(await ask(replica, 'INFO replication')).toMatch(
      /keeps_data:1.*slave_priority:2147483647/s,
    );
    await ask(master, 'SET {b}new 1');
    await ask(servers[6], 'CONFIG SET replica-refuse-empty-master history');
    if (how === 'dies') master.dies(false);
    else await restart(master);
    await pass(8);
    expect(await ask(servers[6], 'GET {b}new')).toBe('1');
  },
);

test('replicas that were left behind keep their order, and move to no orphaned master', async () => {
  const { ask, master, pass, replica, restart, servers } = await cluster(7, {
    'repl-timeout': 5,
    'repl-ping-replica-period': 1,
    'cluster-replica-validity-factor': 100,
    'cluster-allow-replica-migration': true,
  });
  const [stale, fresh] = [replica, servers[6]].sort((a, b) =>
    a.view.myself.id < b.view.myself.id ? -1 : 1,
  );
  stale.host.sleeps(14_000);
  await pass(7);
  await ask(master, 'SET b later');
  fresh.host.sleeps(7000);
  await restart(master);
  await pass(8);
  servers[4].dies(false);
  await pass(15);
  expect([stale.text('b'), fresh.text('b')]).toEqual(['kept', 'later']);
  master.dies(false);
  await pass(10);
  expect(await ask(fresh, 'GET b')).toBe('later');
});

test.each(['dies', 'freezes'])(
  'a migration fails when an awaited replica %s, and can be repeated',
  async (how) => {
    const { ask, master, other, pass, replica } = await cluster(7);
    await ask(other, 'SET c 1');
    if (how === 'dies') replica.dies(false);
    else replica.host.sleeps(60_000);
    for (const outcome of ['A replica of the target has failed', 'success']) {
      await ask(other, `CLUSTER MIGRATESLOTS SLOTSRANGE 7365 7365 NODE ${master.view.myself.id}`);
      await pass(6);
      expect(await ask(other, 'CLUSTER GETSLOTMIGRATIONS')).toContain(outcome);
    }
  },
);

test('a replaced master takes over again if its successor has returned empty', async () => {
  const { ask, master, pass, replica, restart } = await cluster();
  master.host.sleeps(10_000);
  await pass(6);
  expect(replica.view.myself.isMaster).toBe(true);
  replica.disk.delete('/dump.rdb');
  await restart(replica);
  await pass(8);
  expect(await ask(master, 'GET b')).toBe('kept');
});

test.each(['10.0.0.1', '10.0.0.99'])(
  'a cluster replaces a master that returns empty at %s',
  async (address) => {
    const { ask, master, replica, restart, world } = await cluster();
    master.dies(false);
    if (address !== master.host.address) world.host('nobody').address = master.host.address;
    master.host.address = address;
    await restart(master);
    expect(await ask(replica, 'GET b')).toBe('kept');
    expect(master.text('b')).toBe('kept');
  },
);

test('the request has a version, and any damaged one is rejected', () => {
  const check = {
    id: 'a'.repeat(40),
    changeOffset: 7,
    changeAgeMs: 0,
    canBePromoted: true,
    isNew: false,
  };
  const text = formatCheck(check);
  expect(text).toBe(`1,${check.id},7,0,1,0`);
  expect(parseCheck(text)).toEqual(check);
  expect(parseCheck(`2${text.slice(1)}`)).toBeUndefined();
  for (let i = 0; i < text.length; i++)
    expect(parseCheck(text.slice(0, i) + text.slice(i + 1))).toBeUndefined();
});
