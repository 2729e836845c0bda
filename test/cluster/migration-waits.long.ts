/** Whom a slot migration waits for, with whole servers on a simulated clock and network. */
import { expect, test } from 'vitest';
import { cluster } from '../replication/simulated.js';

/** The slot of the key `c`, which the second master has. */
const SLOT = 7365;

/** The first master is the target. With 7 nodes, it has two replicas and the source has one. */
async function start(size = 7, directives = {}) {
  const rig = await cluster(size, { 'cluster-allow-replica-migration': false, ...directives });
  const { ask, master, other: source, pass } = rig;
  await ask(source, 'SET c 1');
  const outcome = () => {
    const [{ message, state }] = source.cluster.moves.all();
    return `${state} ${message}`;
  };
  async function migrate(seconds: number, target = master) {
    const reply = await ask(
      source,
      `CLUSTER MIGRATESLOTS SLOTSRANGE ${SLOT} ${SLOT} NODE ${target.view.myself.id}`,
    );
    if (!reply.includes('OK')) return reply;
    await pass(seconds);
    return outcome();
  }
  return { ...rig, migrate, outcome, source };
}

test.each(['dies', 'freezes'])(
  'it waits for a replica that %s only until that is marked as failing',
  async (how) => {
    const { master, migrate, outcome, pass, replica, servers } = await start();
    if (how === 'dies') replica.dies(false);
    else replica.host.sleeps(60_000);
    expect(await migrate(0.5)).toContain('replicating');
    await pass(6);
    expect(outcome()).toContain('success');
    expect([master.text('c'), servers[6].text('c')]).toEqual(['1', '1']);
  },
);

test('a requested import that the target refuses ends there with the reason', async () => {
  const { ask, master, pass } = await start();
  await ask(master, 'CLIENT PAUSE 3000 WRITE');
  await ask(master, `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`);
  await pass(1);
  expect(master.cluster.moves.all()).toMatchObject([
    { state: 'failed', message: expect.stringContaining('paused') },
  ]);
});

test.each(['MIGRATESLOTS', 'MIGRATION IMPORT'])(
  '%s completes after a failover, while the former master is down',
  async (command) => {
    const { ask, master, migrate, pass, replica } = await start(6);
    master.dies(false);
    await pass(6);
    if (command === 'MIGRATESLOTS') await migrate(0, replica);
    else await ask(replica, `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`);
    await pass(1);
    expect(await ask(replica, 'GET c')).toBe('1');
    master.start();
    await pass(4);
    expect(master.text('c')).toBe('1');
  },
);

test('it waits for a target that has started empty, until that has heard from a replica', async () => {
  const { master, migrate, outcome, pass, replica, restart, source } = await start(6);
  replica.host.sleeps(12_000);
  await pass(4);
  await restart(master);
  expect(await migrate(2)).toContain('replicating');
  await pass(8);
  expect(outcome()).toContain('failed');
  expect([source.text('c'), replica.view.myself.isMaster, replica.text('b')]).toEqual([
    '1',
    true,
    'kept',
  ]);
});

test.each(['is syncing', 'has been stopped'])(
  'a cluster without replicas scales in while a drained master %s',
  async (state) => {
    const { ask, master, migrate, pass, servers } = await start(3, {
      'cluster-allow-replica-migration': true,
      'repl-diskless-sync-delay': 30,
    });
    const drained = servers[2];
    await ask(master, 'CLUSTER MIGRATION IMPORT 10922 16383');
    await pass(2);
    expect(drained.view.myself.master?.id).toBe(master.view.myself.id);
    if (state === 'has been stopped') {
      drained.dies(false);
      await pass(6);
    }
    expect(await migrate(1)).toContain('success');
    expect(master.text('c')).toBe('1');
  },
);

test('a master that is drained during a migration to the same target does not delay it', async () => {
  const { ask, master, migrate, outcome, pass, replica, servers } = await start(6, {
    'cluster-allow-replica-migration': true,
  });
  await ask(master, 'CONFIG SET repl-diskless-sync-delay 30');
  await ask(replica, 'CLIENT PAUSE 3000 WRITE');
  await ask(master, 'CLUSTER MIGRATION IMPORT 10922 16383');
  expect(await migrate(0)).toContain('replicating');
  await pass(4);
  expect(servers[2].view.myself.master?.id).toBe(master.view.myself.id);
  expect(outcome()).toContain('success');
});

test('a replica that is down does not matter if it is never elected', async () => {
  const { ask, migrate, pass, replica } = await start();
  await ask(replica, 'CONFIG SET cluster-replica-no-failover yes');
  await pass(3);
  replica.dies(false);
  expect(await migrate(1)).toContain('success');
});

test('it continues when an awaited replica moves to another master', async () => {
  const { ask, migrate, outcome, pass, replica, servers } = await start();
  await ask(replica, 'CLIENT PAUSE 60000 WRITE');
  expect(await migrate(1)).toContain('replicating');
  await ask(replica, `CLUSTER REPLICATE ${servers[2].view.myself.id}`);
  await pass(2);
  expect(outcome()).toContain('success');
});

test('it names the replicas if one of them does not catch up', async () => {
  const { ask, migrate, replica } = await start(7, { 'repl-timeout': 5 });
  await ask(replica, 'CONFIG SET masterauth wrong masteruser nobody', 'CLIENT KILL TYPE master');
  expect(await migrate(7)).toContain("failed The target's replicas have not confirmed");
});

test('it does not wait for the votes of a failover and its reversal', async () => {
  const { ask, master, migrate, pass, replica } = await start(6, {
    'cluster-node-timeout': 15_000,
  });
  for (const successor of [replica, master]) {
    await ask(successor, 'CLUSTER FAILOVER');
    await pass(2);
    expect(successor.view.myself.isMaster).toBe(true);
  }
  expect(await migrate(1)).toContain('success');
});

test('clients are served while no majority answers', async () => {
  const { ask, migrate, outcome, pass, servers, source } = await start(3, {
    'cluster-node-timeout': 15_000,
  });
  // The target gives up its slots, so that the source needs the third master.
  const [target, , bystander] = servers;
  await ask(target, `CLUSTER MIGRATESLOTS SLOTSRANGE 0 5460 NODE ${bystander.view.myself.id}`);
  await pass(2);
  bystander.host.sleeps(8000);
  expect(await migrate(1)).toContain('replicating');
  expect(await ask(source, 'INCR c')).toBe('2');
  await pass(8);
  expect(outcome()).toContain('success');
  expect(target.text('c')).toBe('2');
});
