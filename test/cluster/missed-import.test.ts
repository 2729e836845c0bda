/** A replica that has missed an atomic slot import is not elected. Whole servers on a simulated network. */
import { expect, test } from 'vitest';
import { cluster } from '../replication/simulated.js';
import type { ClusterServer } from '../simulation/cluster/servers/cluster-server.js';

/** The slot of the key `c`, which the second master has. */
const SLOT = 7365;

/** The first master is the target. With 7 nodes, `servers[6]` is its second replica. */
async function start(size = 6, directives = {}) {
  const rig = await cluster(size, {
    appendonly: true,
    'cluster-allow-replica-migration': false,
    'cluster-replica-validity-factor': 100,
    'replica-refuse-empty-master': false,
    ...directives,
  });
  const { ask, network, other: source, pass, servers } = rig;
  await ask(source, 'SET c 1');
  /** Cuts a server off from all others. */
  function isolate({ host }: ClusterServer, isCut = true) {
    for (const each of servers) {
      if (each.host === host) continue;
      for (const path of [network.path(host, each.host), network.path(each.host, host)]) {
        if (isCut) path.isCut = true;
        else path.heal();
      }
    }
  }
  async function importInto(target: ClusterServer) {
    await ask(target, `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`);
    await pass(1);
    expect(target.owns(SLOT)).toBe(true);
  }
  /** `absent` is cut off during `act`, which returns the master. Then it returns, and that master dies. */
  async function miss(absent: ClusterServer, act: () => Promise<ClusterServer>, isDelayed = false) {
    isolate(absent);
    await pass(5);
    const master = await act();
    master.dies(true);
    await pass(1);
    // The network would otherwise deliver the stream after all.
    if (!isDelayed) network.path(master.host, absent.host).held.length = 0;
    isolate(absent, false);
    await pass(15);
  }
  const missImport = () => miss(rig.replica, () => importInto(rig.master).then(() => rig.master));
  return { ...rig, importInto, isolate, miss, missImport, source };
}

const isMaster = (server: ClusterServer) => server.view.myself.isMaster;

test('it waits for its master, says why, and is elected once it has caught up', async () => {
  const { ask, master, missImport, pass, replica } = await start();
  const lines: string[] = [];
  replica.onLog = (line) => lines.push(line);
  await missImport();
  expect(isMaster(replica)).toBe(false);
  expect(lines.join('\n')).toMatch(/unable to failover: This replica lacks keys.*FORCE/);
  expect(await ask(replica, 'CLUSTER EXPLAIN PROBLEMS')).toContain('import-missed');
  master.start();
  await pass(10);
  master.dies(false);
  await pass(8);
  expect(await ask(replica, 'GET c')).toBe('1');
});

test.each(['restarts', 'freezes'])(
  'a former master that %s says that it has missed an import',
  async (how) => {
    const { ask, importInto, master, pass, replica } = await start();
    const lines: string[] = [];
    master.onLog = (line) => lines.push(line);
    if (how === 'restarts') master.dies(true);
    else master.host.sleeps(10_000);
    await pass(6);
    await importInto(replica);
    replica.dies(true);
    if (how === 'restarts') master.start();
    await pass(12);
    expect(await ask(master, 'CLUSTER EXPLAIN PROBLEMS')).toContain('import-missed');
    expect(lines.findLast((line) => line.includes('unable to failover'))).toContain('lacks keys');
  },
);

test('a replica that has synced before it hears of the import is elected', async () => {
  const { ask, importInto, isolate, master, pass, replica, restart } = await start(6, {
    'repl-ping-replica-period': 100,
    'repl-timeout': 200,
  });
  isolate(replica);
  await pass(5);
  await importInto(master);
  await restart(master);
  const { state } = replica.cluster;
  const { receive } = state;
  state.receive = () => {};
  isolate(replica, false);
  await pass(3);
  expect(replica.text('c')).toBe('1');
  state.receive = receive;
  await pass(4);
  master.dies(true);
  await pass(8);
  expect(await ask(replica, 'GET c')).toBe('1');
});

test('the other masters remember the import after their restart', async () => {
  const { importInto, master, miss, pass, replica, servers } = await start();
  await miss(replica, async () => {
    await importInto(master);
    master.dies(true);
    for (const server of servers) {
      if (server === master || server === replica) continue;
      server.dies(true);
      server.start();
    }
    await pass(3);
    return master;
  });
  expect([isMaster(replica), replica.view.shardMaster.lastImport.epoch > 0]).toEqual([false, true]);
});

test('a replica that has the import is elected instead', async () => {
  const { ask, missImport, replica, servers } = await start(7);
  await missImport();
  expect(await ask(servers[6], 'GET c')).toBe('1');
  expect([isMaster(replica), replica.text('c')]).toEqual([false, '1']);
});

test('it does not succeed the successor either', async () => {
  const { importInto, master, miss, pass, replica, servers } = await start(7);
  await miss(replica, async () => {
    await importInto(master);
    master.dies(true);
    await pass(6);
    expect(isMaster(servers[6])).toBe(true);
    return servers[6];
  });
  expect(isMaster(replica)).toBe(false);
});

test.each(['before', 'after'])('its master may restart %s the import', async (when) => {
  const { importInto, master, miss, pass, replica } = await start();
  const restart = async () => {
    master.dies(false);
    master.start();
    await pass(4);
  };
  await miss(
    replica,
    async () => {
      if (when === 'before') await restart();
      await importInto(master);
      if (when === 'after') await restart();
      return master;
    },
    when === 'before',
  );
  expect(isMaster(replica)).toBe(false);
});

test('it learns of the import also if the claim has reached it without that', async () => {
  const { missImport, replica } = await start();
  const { state } = replica.cluster;
  const receive = state.receive.bind(state);
  // Until it has asked for votes, it hears only what Redis would relay.
  let hasAsked = false;
  replica.onLog = (line) =>
    (hasAsked ||=
      line.startsWith('Starting a failover election') &&
      replica.view.slots.ownerOf(SLOT) === replica.view.shardMaster);
  state.receive = (packet, link, nowMs) =>
    receive(
      hasAsked ? packet : { ...packet, header: { ...packet.header, lastImport: undefined } },
      link,
      nowMs,
    );
  await missImport();
  expect([hasAsked, isMaster(replica)]).toEqual([true, false]);
});

test.each([
  'CLUSTER FAILOVER FORCE',
  'CLUSTER FAILOVER TAKEOVER',
  'CONFIG SET cluster-replica-validity-factor 0',
])('%s promotes it without the keys', async (command) => {
  const { ask, missImport, pass, replica } = await start();
  await missImport();
  await ask(replica, command);
  await pass(4);
  expect([replica.owns(SLOT), await ask(replica, 'GET b'), replica.text('c')]).toEqual([
    true,
    'kept',
    '',
  ]);
});

test('the replicas of a master that was promoted without the keys can be elected', async () => {
  const { ask, importInto, isolate, master, miss, pass, replica, servers, source } = await start(7);
  await ask(source, 'SETRANGE {c}large 100000 x');
  isolate(servers[6]);
  await miss(replica, () => importInto(master).then(() => master));
  isolate(servers[6], false);
  await ask(replica, 'CLUSTER FAILOVER FORCE');
  await pass(8);
  replica.dies(false);
  await pass(8);
  expect(await ask(servers[6], 'GET b')).toBe('kept');
});

test('a replica is elected after its master has restarted from older files', async () => {
  const { ask, importInto, master, pass, replica, restart, source } = await start(6, {
    appendonly: false,
  });
  await ask(source, 'SETRANGE {c}large 100000 x');
  await ask(master, 'SAVE');
  await importInto(master);
  await restart(master);
  master.dies(false);
  await pass(8);
  expect(await ask(replica, 'GET b')).toBe('kept');
});

test.each(['ADDSLOTS', 'SETSLOT'])('a replica that has missed %s is elected', async (command) => {
  const { ask, master, miss, pass, replica, servers } = await start();
  const slot = SLOT + 1;
  await miss(replica, async () => {
    if (command === 'SETSLOT') {
      await ask(master, `CLUSTER SETSLOT ${slot} IMPORTING ${servers[1].view.myself.id}`);
      await ask(master, `CLUSTER SETSLOT ${slot} NODE ${master.view.myself.id}`);
    } else {
      await ask(servers[1], `CLUSTER DELSLOTS ${slot}`);
      await ask(
        master,
        `CLUSTER DELSLOTS ${slot}`,
        `CLUSTER ADDSLOTS ${slot}`,
        'CLUSTER BUMPEPOCH',
      );
    }
    await pass(2);
    return master;
  });
  expect(replica.owns(slot)).toBe(true);
});

test('a replica of an earlier release gets its votes', async () => {
  const { missImport, replica } = await start();
  const { outputs } = replica.view;
  const { send } = outputs;
  outputs.send = (link, packet) =>
    send(link, { ...packet, header: { ...packet.header, lastImport: undefined } });
  Object.defineProperty(replica.view.facts, 'data', { value: undefined });
  await missImport();
  expect(isMaster(replica)).toBe(true);
});
