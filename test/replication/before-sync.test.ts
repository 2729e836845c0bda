// @slow
/** The default of `replica-refuse-empty-master`, with whole servers on a simulated clock and network. */
import { describe, expect, test } from 'vitest';
import { readAuxFields } from '../../src/formats/rdb/aux-fields.js';
import { ReplyError } from '../../src/resp/reply-error.js';
import { HELLO_CHANNEL } from '../../src/server/api/replication/replication.js';
import { DataServer, SentinelServer } from '../simulation/sentinel/servers/machines.js';
import { SERVER_PORT, WholeServer } from '../simulation/whole-server.js';
import { failure } from '../support/memory-disk.js';
import { cluster, simulation } from './simulated.js';

const SIDE_FILE = '/dump.rdb.before-sync';
const SAVES = { save: '3600 1', 'repl-diskless-sync-delay': 0 };
const AUTO = { ...SAVES, 'replica-refuse-empty-master': 'auto' };

const keysKeptBy = ({ disk }: WholeServer) => readAuxFields(disk, SIDE_FILE).get('respd-keys');

async function pair(directives = {}, replicaDirectives = {}) {
  const rig = simulation(3);
  const [master, replica, other] = rig.hosts.map(
    (host, i) =>
      new WholeServer(rig.network, host, {
        ...SAVES,
        ...(i === 1 ? replicaDirectives : directives),
      }),
  );
  replica.master = master.host;
  for (const server of [master, replica]) server.start();
  await rig.pass(2);
  await rig.ask(master, 'MSET a 1 b kept c 3');
  /** @returns the number of keys in the replica's side file */
  async function follows(leader = master) {
    await rig.pass(2);
    expect(await rig.ask(replica, 'INFO replication')).toContain('master_link_status:up');
    expect(replica.digest).toBe(leader.digest);
    return keysKeptBy(replica);
  }
  return { ...rig, follows, master, other, replica };
}

/** Makes it answer REPLCONF check-history as Redis does. */
function actAsRedis(master: WholeServer): void {
  master.onMade = () => {
    master.server.replication.checkHistory = () => {
      throw new ReplyError('ERR Unrecognized REPLCONF option: check-history');
    };
  };
  master.onMade();
}

describe('a replica saves its data, and follows', () => {
  test('a master that has restarted empty. The file is an ordinary RDB file', async () => {
    const { follows, master, other, pass, replica, restart } = await pair();
    const { digest } = replica;
    await restart(master);
    expect(await follows()).toBe('3');
    other.disk.put('/dump.rdb', replica.disk.synced(SIDE_FILE)!);
    other.start();
    await pass(1);
    expect(other.digest).toBe(digest);
  });

  test.each([0, 1])('a master with an older RDB file, %i restarts old', async (restarts) => {
    const { ask, follows, master, restart } = await pair();
    await ask(master, 'SAVE');
    if (restarts > 0) await restart(master);
    await ask(master, 'MSET d 4 e 5');
    await restart(master);
    expect(await follows()).toBe(String(5 + restarts));
  });

  test.each(['disabled', 'swapdb'])(
    'a Redis that sends no keys, with repl-diskless-load %s',
    async (way) => {
      const { follows, master, pass } = await pair({}, { 'repl-diskless-load': way });
      actAsRedis(master);
      master.dies(false);
      master.start();
      await pass(3);
      expect(await follows()).toBe('3');
    },
  );

  test.each(['disabled', 'swapdb'])(
    'a Redis that sends few keys, with repl-diskless-load %s',
    async (way) => {
      const { follows, master, restart } = await pair({}, { 'repl-diskless-load': way });
      actAsRedis(master);
      await restart(master);
      expect(await follows()).toBe('3');
    },
  );

  test('if both have restarted, and only the replica had saved', async () => {
    const { ask, follows, master, replica, restart } = await pair();
    await ask(replica, 'SAVE');
    replica.dies(false);
    await restart(master);
    await restart(replica);
    expect(await follows()).toBe('3');
  });

  test("under Redis's Sentinels, where the master refuses no write", async () => {
    const { ask, follows, master, replica, restart } = await pair();
    await ask(replica, 'CLIENT SETNAME sentinel-12345678-pubsub', `SUBSCRIBE ${HELLO_CHANNEL}`);
    await restart(master);
    expect(await ask(master, 'SET a 2')).toBe('OK');
    expect(await follows()).toBe('3');
  });

  test("if respd's Sentinels have not promoted it in time", async () => {
    const { ask, follows, master, pass, replica, restart } = await pair({ 'repl-timeout': 15 });
    await ask(replica, 'CLIENT SETNAME sentinel-respd-1-pubsub', `SUBSCRIBE ${HELLO_CHANNEL}`);
    await restart(master);
    expect([await ask(master, 'SET a 2'), replica.text('b')]).toEqual([
      expect.stringContaining('NOREPLICAS'),
      'kept',
    ]);
    await pass(14);
    expect(await follows()).toBe('3');
  });

  test('a successor that was promoted without any data', async () => {
    const { ask, follows, master, other, replica, restart } = await pair();
    master.dies(false);
    other.master = master.host;
    await restart(other);
    await ask(other, 'REPLICAOF NO ONE', 'SET fresh 1');
    await ask(
      replica,
      'CLIENT SETNAME sentinel-0-cmd',
      `SLAVEOF ${other.host.address} ${SERVER_PORT}`,
    );
    expect(await follows(other)).toBe('3');
  });

  test('after a snapshot that is already running', async () => {
    const { ask, follows, master, pass, replica, restart } = await pair();
    await ask(replica, 'CONFIG SET rdb-key-save-delay 1500000', 'BGSAVE');
    await restart(master);
    expect(await ask(replica, 'GET b')).toBe('kept');
    await pass(12);
    expect(await follows()).toBe('3');
  });
});

describe('a replica follows without a side file', () => {
  test.each([
    ['it has no persistence', { save: '' }],
    ['the directive is no', { 'replica-refuse-empty-master': false }],
  ])('if %s', async (_, directives) => {
    const { follows, master, restart } = await pair({}, directives);
    await restart(master);
    expect(await follows()).toBeUndefined();
  });

  test('after an ordinary restart of either', async () => {
    const { ask, follows, master, replica, restart } = await pair();
    for (const server of [master, replica, master]) {
      await ask(server, 'SAVE');
      await restart(server);
      expect(await follows()).toBeUndefined();
    }
  });

  test('after a power failure of a master with an AOF', async () => {
    const { ask, follows, master, pass } = await pair({ appendonly: true, appendfsync: 'no' });
    await ask(master, 'BGREWRITEAOF');
    await ask(master, 'SET b unsynced');
    master.dies(true);
    master.start();
    await pass(2);
    expect(await follows()).toBeUndefined();
  });

  test('after a Redis has restarted with most of its keys', async () => {
    const { ask, follows, master, restart } = await pair();
    await ask(master, 'SAVE');
    await ask(master, 'MSET d 4 e 5');
    actAsRedis(master);
    await restart(master);
    expect(await follows()).toBeUndefined();
  });

  test.each(['respd', 'Redis'])('after a FLUSHALL on %s that it has missed', async (kind) => {
    const { ask, follows, master, replica, restart } = await pair();
    if (kind === 'Redis') actAsRedis(master);
    await ask(replica, 'SAVE');
    replica.dies(false);
    await ask(
      master,
      'CONFIG SET repl-backlog-size 16384',
      `SET a ${'x'.repeat(200_000)}`,
      'FLUSHALL',
    );
    await restart(replica);
    expect(await follows()).toBeUndefined();
  });

  test('if it is told to replicate an empty server', async () => {
    const { ask, follows, other, replica } = await pair();
    other.start();
    await ask(replica, `REPLICAOF ${other.host.address} ${SERVER_PORT}`);
    expect(await follows(other)).toBeUndefined();
  });

  test('if the file cannot be written', async () => {
    const { ask, follows, master, replica, restart } = await pair();
    replica.disk.onOperation = (path) => {
      if (path === SIDE_FILE) throw failure('EACCES');
    };
    await restart(master);
    expect(await follows()).toBeUndefined();
    expect(await ask(replica, 'PING')).toBe('PONG');
  });
});

test('for a day, the file is not replaced by one with fewer keys', async () => {
  const { ask, follows, master, replica, restart } = await pair();
  for (const server of [master, master, replica, master]) await restart(server);
  expect(await follows()).toBe('3');
  await ask(master, 'MSET a 1 b 2 c 3');
  await restart(master);
  expect(await follows()).toBe('4');
  const { clock } = replica.server;
  const now = clock.now.bind(clock);
  clock.now = () => now() + 24 * 3600 * 1000;
  await restart(master);
  expect(await follows()).toBe('1');
});

describe('a failover', () => {
  test('in a cluster replaces a master that returns empty', async () => {
    const { ask, master, replica, restart } = await cluster(4, AUTO);
    await restart(master);
    expect([await ask(replica, 'GET b'), master.text('b')]).toEqual(['kept', 'kept']);
    expect([master, replica].map(keysKeptBy)).toEqual([undefined, undefined]);
  });

  test('in a cluster leaves the writes that such a master has taken in its side file', async () => {
    const { ask, master, pass, replica, restart } = await cluster(4, AUTO);
    replica.host.sleeps(5000);
    await restart(master);
    expect(await ask(master, 'MSET {b}1 1 {b}2 2')).toBe('OK');
    await pass(8);
    expect([master.text('b'), keysKeptBy(master)]).toEqual(['kept', '2']);
  });

  test('in a cluster does not undo a restore', async () => {
    const { ask, master, pass, replica, restart } = await cluster(4, AUTO);
    await ask(master, 'SAVE');
    await ask(master, 'SET b later');
    await restart(master);
    await pass(2);
    expect([await ask(master, 'GET b'), replica.text('b')]).toEqual(['kept', 'kept']);
    expect(keysKeptBy(replica)).toBe('1');
  });

  async function underSentinels(appendonly: boolean) {
    const rig = simulation(6);
    const { hosts, network } = rig;
    const servers = hosts.slice(0, 3).map((host) => new DataServer(network, host, appendonly));
    for (const server of servers) Object.assign(server.directives, { 'repl-timeout': 60 });
    for (const server of servers.slice(1)) server.master = hosts[0];
    const sentinels = hosts.slice(3).map((host) => new SentinelServer(network, host, hosts[0]));
    for (const server of [...servers, ...sentinels]) server.start();
    await rig.pass(15);
    await rig.ask(servers[0], 'SET b kept');
    return { ...rig, servers, leader: () => sentinels[0].masterAmong(servers) };
  }

  test("by respd's Sentinels replaces a master that returns empty", async () => {
    const { leader, pass, restart, servers } = await underSentinels(false);
    Object.assign(servers[0].directives, SAVES);
    await restart(servers[0]);
    await pass(25);
    expect(leader()).not.toBe(servers[0]);
    expect(servers.map((server) => server.text('b'))).toEqual(['kept', 'kept', 'kept']);
    expect(keysKeptBy(servers[0])).toBe('1');
  });

  test('replaces a master without persistence each time, also one that was a replica', async () => {
    const { ask, leader, pass, restart, servers } = await underSentinels(false);
    for (const value of ['first', 'second', 'third']) {
      const master = leader();
      await ask(master, `SET b ${value}`);
      await restart(master);
      await pass(45);
      expect(servers.map((server) => server.text('b'))).toEqual([value, value, value]);
    }
  });

  test('leaves the writes of a master that returns empty after it in its side file', async () => {
    const { pass, restart, servers } = await underSentinels(false);
    servers[0].dies(false);
    await pass(15);
    Object.assign(servers[0].directives, SAVES);
    await restart(servers[0]);
    await pass(25);
    expect([servers[0].text('b'), keysKeptBy(servers[0])]).toEqual(['kept', '1']);
  });

  /** @returns once its first base file has failed */
  async function loseAof({ ask, pass }, server: WholeServer) {
    server.disk.onOperation = (path) => {
      if (path.includes('temp-rewrite')) throw failure('EACCES');
    };
    await ask(server, 'CONFIG SET appendonly no', 'CONFIG SET appendonly yes');
    await pass(3);
    expect(await ask(server, 'INFO replication')).toContain('replica_aof_missing:1');
  }

  test.each([1, 2])('by Sentinels passes over replica %i, whose AOF is missing', async (i) => {
    const rig = await underSentinels(true);
    await loseAof(rig, rig.servers[i]);
    expect(await rig.ask(rig.servers[0], 'SET b both', 'WAIT 2 100')).toBe('2');
    rig.servers[0].dies(false);
    await rig.pass(15);
    expect(rig.leader()).toBe(rig.servers[3 - i]);
  });

  test.each([3, 6])('in a cluster passes over node %i, whose AOF is missing', async (i) => {
    const rig = await cluster(7, { ...AUTO, appendonly: true });
    await loseAof(rig, rig.servers[i]);
    rig.master.dies(false);
    await rig.pass(15);
    expect([i, 9 - i].map((n) => rig.servers[n].view.myself.isMaster)).toEqual([false, true]);
  });
});
