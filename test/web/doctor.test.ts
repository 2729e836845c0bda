/** The doctor's route, which every page polls. */
import { expect, it } from 'vitest';
import { createCluster } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { Visitor } from './visitor.js';

const opened = new Opened();

it('checks all nodes of a cluster, and names one that does not answer', async () => {
  const cluster = opened.keep(
    await createCluster({ 'http-port': 'any', replicas: 0, 'cluster-node-timeout': 60_000 }),
  );
  const [own, other] = cluster.masters;
  const visitor = new Visitor(own.server.httpPort);
  const report = async () => (await visitor.ask('doctor')).json;
  const node = `127.0.0.1:${other.port}`;
  other.server.call('CONFIG', 'SET', 'min-replicas-to-write', 1);
  await expect
    .poll(async () => (await report()).findings[0])
    .toMatchObject({ id: 'replicas-refuse', node });
  await cluster.kill(other);
  expect((await report()).skipped).toContainEqual(
    expect.objectContaining({ nodes: [node], checks: [] }),
  );
});

it('tells how far a test has advanced the clock', async () => {
  const server = await opened.server({ 'http-port': 'any' });
  const visitor = new Visitor(server.httpPort);
  const minutesAhead = async () =>
    Math.round((await visitor.ask('doctor')).json.clockAheadMs / 60_000);
  server.advance(120_000);
  expect(await minutesAhead()).toBe(2);
  await server.reset();
  expect(await minutesAhead()).toBe(0);
});

it('sends no forbidden command, and does not keep a session from expiring', async () => {
  const server = await opened.server({
    'http-port': 'any',
    clock: 'manual',
    requirepass: 'pw',
    user: 'few on >pw +info +@connection +acl|whoami',
  });
  const visitor = new Visitor(server.httpPort);
  expect((await visitor.ask('doctor')).status).toBe(401);
  await visitor.login('few', 'pw');
  await server.advance(600_000);
  expect((await visitor.ask('doctor')).json.skipped[0].reason).toContain('may not run SLOWLOG GET');
  expect(server.call('ACL', 'LOG')).toEqual([]);
  await server.advance(600_000);
  expect((await visitor.ask('doctor')).status).toBe(401);
});

it('opens a session on a server that refuses PING', async () => {
  const replicaof = `127.0.0.1 ${await freePort()}`;
  const server = await opened.server({
    'http-port': 'any',
    replicaof,
    'replica-serve-stale-data': false,
  });
  const visitor = new Visitor(server.httpPort);
  expect((await visitor.ask('session')).status).toBe(200);
  expect((await visitor.ask('doctor')).json.status).toBe('critical');
});

it('sets no cookie, and is invisible to the faults, recordings and slow logs of other nodes', async () => {
  const { masters } = opened.keep(await createCluster({ 'http-port': 'any', replicas: 0 }));
  const [own, other] = masters.map(({ server }) => server);
  other.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
  other.fail();
  const recorded = other.record();
  const { headers, json } = await new Visitor(own.httpPort).ask('doctor');
  expect([headers['set-cookie'], json.nodes.length]).toEqual([undefined, 3]);
  expect(recorded).toEqual([]);
  expect(String(other.call('SLOWLOG', 'GET', -1))).not.toMatch(/INFO|CLUSTER|CLIENT/);
  await expect(opened.redis(other).ping()).rejects.toThrow();
  await expect.poll(() => own.call('CLIENT', 'LIST')).not.toContain('respd-web');
});
