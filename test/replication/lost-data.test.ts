// @slow
/** `replica-refuse-empty-master`, with whole servers on a simulated clock and network. */
import { describe, expect, test } from 'vitest';
import { formatCheck, parseCheck } from '../../src/replication/history-check.js';
import { HELLO_CHANNEL } from '../../src/server/api/replication/replication.js';
import { EPOCH_MS } from '../simulation/clock.js';
import { DataServer, SentinelServer } from '../simulation/sentinel/servers/machines.js';
import { SERVER_PORT, WholeServer } from '../simulation/whole-server.js';
import { cluster, HISTORY, simulation } from './simulated.js';

const RELEASE = 'CONFIG SET replica-refuse-empty-master no';
const RESTARTED = { 'replica-refuse-empty-master': 'restarted' };

async function pair(directives = {}, replicaDirectives = {}) {
  const rig = simulation(3);
  const [master, replica, other] = rig.hosts.map(
    (host, i) =>
      new WholeServer(rig.network, host, {
        ...HISTORY,
        ...(i === 0 ? directives : replicaDirectives),
      }),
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
    // As after a chown at each start.
    master.disk.changedMs = (path) => (path.endsWith('.rdb') ? EPOCH_MS + world.nowUs / 1000 : 0);
    if (restarts > 0) await restart(master);
    await ask(master, 'SET b later');
    await restart(master);
    await expectKept('later');
  });
});

describe('with the value restarted', () => {
  test('a replica keeps its data from a master that has started without any', async () => {
    const { expectKept, master, restart } = await pair(RESTARTED, RESTARTED);
    await restart(master);
    await expectKept();
  });

  test.each([0, 1])(
    'it follows a master with an older RDB file, %i restarts old',
    async (restarts) => {
      const { ask, expectSynced, master, replica, restart } = await pair(RESTARTED, RESTARTED);
      await ask(master, 'SAVE');
      if (restarts > 0) await restart(master);
      await ask(master, 'SET b later');
      await restart(master);
      await expectSynced();
      expect(replica.text('b')).toBe('kept');
    },
  );

  test('a cluster replaces a master that returns empty', async () => {
    const { ask, master, replica, restart } = await cluster(4, RESTARTED);
    await restart(master);
    expect([await ask(replica, 'GET b'), master.text('b')]).toEqual(['kept', 'kept']);
  });
});

describe('a replica syncs', () => {
  test.each([true, 'restarted', 'history'])(
    'under %s, once its keys have expired',
    async (value) => {
      const directives = { 'replica-refuse-empty-master': value };
      const { ask, expectSynced, info, master, pass } = await pair(directives, directives);
      await ask(master, 'EXPIRE b 10');
      master.dies(false);
      master.start();
      await pass(3);
      expect(await info()).toContain('master_link_status:down');
      await pass(10);
      await expectSynced();
    },
  );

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
  expect(await ask(master, 'INFO replication')).not.toContain('master_yielding:1');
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

describe("the manual's steps promote a replica that the master has left behind", () => {
  const addressOf = ({ host }) => `${host.address} ${SERVER_PORT}`;

  async function promote({ ask }, keeper, others) {
    await ask(keeper, 'REPLICAOF NO ONE');
    for (const server of others) await ask(server, `REPLICAOF ${addressOf(keeper)}`);
  }

  /** The replica sleeps for longer than the master yields. */
  async function leaveBehind({ ask, pass, restart }, master, keeper) {
    keeper.host.sleeps(8000);
    await restart(master);
    await pass(30);
    expect(await ask(master, 'SET b discarded')).toBe('OK');
    expect(await ask(keeper, 'INFO replication')).toContain('replica_keeps_data:1');
  }

  test('with replication only', async () => {
    const rig = await pair();
    const { master, replica } = rig;
    await leaveBehind(rig, master, replica);
    await promote(rig, replica, [master]);
    await rig.pass(5);
    expect([replica.text('b'), master.text('b')]).toEqual(['kept', 'kept']);
  });

  test('in a cluster', async () => {
    const rig = await cluster(7, { 'repl-timeout': 5, 'repl-ping-replica-period': 1 });
    const { ask, master, replica, servers } = rig;
    await ask(servers[6], RELEASE);
    await leaveBehind(rig, master, replica);
    await ask(replica, 'CLUSTER FAILOVER FORCE');
    await rig.pass(30);
    expect(await ask(replica, 'GET b')).toBe('kept');
    expect([master.text('b'), servers[6].text('b')]).toEqual(['kept', 'kept']);
  });

  test('under Sentinel', async () => {
    const rig = simulation(6);
    const { ask, hosts, network, pass } = rig;
    const servers = hosts.slice(0, 3).map((host) => new DataServer(network, host, false));
    const [master, keeper, other] = servers;
    for (const server of [master, keeper]) Object.assign(server.directives, HISTORY);
    Object.assign(other.directives, { 'replica-refuse-empty-master': false });
    for (const server of [keeper, other]) server.master = master.host;
    const sentinels = hosts.slice(3).map((host) => new SentinelServer(network, host, master.host));
    for (const server of [...servers, ...sentinels]) server.start();
    await pass(15);
    await ask(master, 'SET b kept');
    await leaveBehind(rig, master, keeper);

    for (const sentinel of sentinels) await ask(sentinel, 'SENTINEL REMOVE m');
    await promote(rig, keeper, [master, other]);
    for (const sentinel of sentinels)
      await ask(sentinel, `SENTINEL MONITOR m ${addressOf(keeper)} 2`);
    await pass(60);
    expect(servers.map((server) => server.text('b'))).toEqual(['kept', 'kept', 'kept']);
    for (const sentinel of sentinels)
      expect(await ask(sentinel, 'SENTINEL GET-MASTER-ADDR-BY-NAME m')).toContain(
        keeper.host.address,
      );
    expect(await ask(keeper, 'SET a 1', 'WAIT 2 100')).toBe('2');
  });
});

test('the request has a version, and any damaged one is rejected', () => {
  const check = {
    id: 'a'.repeat(40),
    changeOffset: 7,
    changeAgeMs: 0,
    canBePromoted: true,
    isNew: false,
    follows: false,
  };
  const text = formatCheck(check);
  expect(text).toBe(`1,${check.id},7,0,1,0`);
  expect(parseCheck(text)).toEqual(check);
  expect(parseCheck(`2${text.slice(1)}`)).toEqual({ ...check, follows: true });
  expect(parseCheck(`3${text.slice(1)}`)).toBeUndefined();
  for (let i = 0; i < text.length; i++)
    expect(parseCheck(text.slice(0, i) + text.slice(i + 1))).toBeUndefined();
});
