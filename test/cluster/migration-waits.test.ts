/** Whom a slot migration waits for, with whole servers on a simulated clock and network. */
import { expect, test } from 'vitest';
import { cluster } from '../replication/simulated.js';

/** The slot of the key `c`, which the second master has. */
const SLOT = 7365;
const REFUSED = /is down.*CLUSTER FORGET/;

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

test.each(['dies', 'freezes'])('it is refused if one of two replicas %s', async (how) => {
  const { ask, master, migrate, replica, servers } = await start();
  if (how === 'dies') replica.dies(false);
  else replica.host.sleeps(60_000);
  expect(await migrate(6)).toMatch(REFUSED);
  expect(await migrate(0)).toMatch(/^ReplyError.*is down/);
  expect(await ask(master, `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`)).toMatch(
    /^ReplyError.*is down/,
  );
  for (const server of servers)
    if (server !== replica) await ask(server, `CLUSTER FORGET ${replica.view.myself.id}`);
  // A frozen replica that has been forgotten is awaited until its connection times out.
  expect(await migrate(how === 'dies' ? 1 : 55)).toContain('success');
});

test('a requested import that the target refuses ends there with the reason', async () => {
  const { ask, master, pass } = await start();
  await ask(master, 'CLIENT PAUSE 3000 WRITE');
  await ask(master, `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`);
  await pass(1);
  expect(master.cluster.moves.all()).toMatchObject([
    { state: 'failed', message: expect.stringContaining('paused') },
  ]);
});

test('it is refused until a former master has returned', async () => {
  const { master, migrate, pass, replica } = await start(6);
  master.host.sleeps(10_000);
  await pass(6);
  expect(await migrate(0, replica)).toMatch(REFUSED);
  await pass(8);
  expect(await migrate(1, replica)).toContain('success');
  expect(master.text('c')).toBe('1');
});

test('it is refused also if the source has no replicas, since its keys may have had some', async () => {
  const { ask, master, migrate, pass, replica, servers, source } = await start(6);
  await ask(servers[4], `CLUSTER REPLICATE ${servers[2].view.myself.id}`);
  await pass(3);
  expect(source.view.myself.replicas.size).toBe(0);
  replica.host.sleeps(10_000);
  expect(await migrate(6)).toMatch(REFUSED);
  expect(await migrate(0)).toMatch(/^ReplyError.*is down/);
  await pass(8);
  expect(await migrate(1)).toContain('success');
  expect([master.text('c'), replica.text('c')]).toEqual(['1', '1']);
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

test('it is refused if the only other replica has replaced the source', async () => {
  const { ask, master, other, pass, replica, servers } = await start(5);
  other.dies(false);
  await pass(8);
  expect(servers[4].view.myself.isMaster).toBe(true);
  replica.dies(false);
  await pass(6);
  expect(await ask(master, `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`)).toMatch(REFUSED);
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
