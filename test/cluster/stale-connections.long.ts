/** Connections to a node's client port that go silent without an error, while the node is well. */
import { once as event } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { Visitor } from '../web/visitor.js';
import { ALL, COUNT, idOf, startIndexed } from './fan-out/rig.js';

const opened = new Opened();

/** A proxy. `silence` makes its open connections, and no later ones, drop all data. */
async function startProxy(target: number) {
  const sockets: Socket[] = [];
  // Nagle's algorithm can hold a write for 40 ms, in which the manual clock advances by seconds.
  const listener = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: target, host: '127.0.0.1', noDelay: true });
    for (const socket of [near, far]) sockets.push(socket.on('error', () => {}));
    near.pipe(far).pipe(near);
  }).listen(0, '127.0.0.1');
  await event(listener, 'listening');
  onTestFinished(() => {
    listener.close();
    for (const socket of sockets) socket.destroy();
  });
  /** Resolves when something has been dropped. */
  const silence = () =>
    new Promise((resolve) => {
      for (const socket of sockets) socket.unpipe().on('data', resolve).resume();
    });
  return { port: (listener.address() as AddressInfo).port, silence };
}

/** `own` reaches the client port of `other`, the master of the key `a`, through a proxy. */
async function start(replicas = 0) {
  const { cluster, once } = await startIndexed(opened, {
    replicas,
    'http-port': 'any',
    'cluster-ping-interval': 100,
    'enable-debug-command': 'yes',
  });
  const [own, other] = [cluster.masterOf('b'), cluster.masterOf('a')];
  const { port, silence } = await startProxy(other.port);
  const announce = (announced: number) => {
    other.server.call('CONFIG', 'SET', 'cluster-announce-port', announced);
    return cluster.advance(1000);
  };
  await announce(port);
  const events = {
    'a new address': () => announce(other.port),
    'a new bus link': () => {
      own.server.call('DEBUG', 'CLUSTERLINK', 'KILL', 'TO', idOf(other));
      return cluster.advance(1000);
    },
  };
  return { cluster, events, once, other, own, silence };
}

const eachEvent = test.each(['a new address', 'a new bus link'] as const);

eachEvent('after %s, idle connections are not used again', async (name) => {
  const { events, once, own, silence } = await start();
  await Promise.all([1, 2, 3, 4].map(() => once(own, COUNT)));
  void silence();
  await events[name]();
  expect(await once(own, 'FT.CREATE more SCHEMA n NUMERIC')).toBe('+OK');
  expect(await once(own, COUNT)).toBe(ALL);
});

eachEvent('after %s, a waiting query is repeated', async (name) => {
  const { events, once, own, silence } = await start();
  await once(own, COUNT);
  const dropped = silence();
  const reply = once(own, COUNT);
  await dropped;
  await events[name]();
  expect(await reply).toBe(ALL);
});

eachEvent('after %s, the web UI ends a waiting request and reconnects', async (name) => {
  const { events, other, own, silence } = await start();
  other.server.call('SET', 'a', 1);
  const visitor = new Visitor(own.server.httpPort);
  const status = async () => (await visitor.ask('key-facts?key=YQ')).status;
  await visitor.ask('session');
  expect(await status()).toBe(200);
  const dropped = silence();
  const waiting = status();
  await dropped;
  await events[name]();
  expect([await waiting, await status()]).toEqual([503, 200]);
});

test.each([
  ['silent', 'has changed its address'],
  ['working', 'success'],
])('after a new address, a migration on a %s connection ends soon', async (kind, outcome) => {
  const { cluster, events, once, other, own, silence } = await start(1);
  const [replica] = cluster.replicasOf(other);
  const state = () => once(own, 'CLUSTER GETSLOTMIGRATIONS');
  // This holds the migration before the handover.
  await once(replica, 'CLIENT PAUSE 100000 WRITE');
  own.server.call('SET', 'b', 1);
  await once(own, `CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE ${idOf(other)}`);
  await events['a new address']();
  expect(await state()).not.toMatch(/failed|success/);
  if (kind === 'silent') void silence();
  await once(replica, 'CLIENT UNPAUSE');
  await cluster.advance(4000);
  expect(await state()).toContain(outcome);
});
