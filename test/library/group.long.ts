/** createGroup through each fault, with real clients, and in another thread. */
import { readFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createGroup, spawnGroup } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { say, text } from '../support/resp-client.js';

const opened = new Opened();
const start = async (options = {}) =>
  opened.keep(await createGroup({ clock: 'manual', data: { k: 1 }, ...options }));
const portOf = (url) => Number(new URL(url).port);
const ask = async (url, request) => say(await opened.client({ port: portOf(url) }), request);
const values = ({ nodes }) => nodes.map(({ server }) => server.call('GET', 'k'));

function connect(...args) {
  const redis = new Redis(...args).on('error', () => {});
  onTestFinished(() => redis.disconnect());
  return redis;
}

const FAULTS = {
  'a killed master': (group) => group.kill(group.master),
  'a killed first replica': (group) => group.kill(group.replicas[0]),
  'a killed second replica': (group) => group.kill(group.replicas[1]),
  'a frozen master': (group) => group.pause(group.master),
  'a frozen replica': (group) => group.pause(group.replicas[0]),
  'a master that is cut off': (group) => group.cut([group.master]),
  'a replica that is cut off': (group) => group.cut([group.replicas[0]]),
  'one bad link': (group) => group.cut([group.master], [group.replicas[0]]),
  'a restart of the master': (group) => group.restart(group.master),
  'an emptied master': (group) => group.master.server.restart({ data: false }),
  'a failover': (group) => group.failover(),
  'a SHUTDOWN of the master': async (group) => {
    const { master } = group;
    void text(await opened.client(master), 'SHUTDOWN').catch(() => {});
    while (master.state !== 'killed') await group.advance(100);
  },
  'a restart of all': async (group) => {
    for (const node of group.nodes) await group.kill(node);
    for (const node of group.nodes) await group.restart(node);
  },
  'a day': (group) => group.advance(86_400_000),
};

describe.each(Object.keys(FAULTS))('%s', (fault) => {
  test('loses no write, and reset() ends it', async () => {
    const group = await start();
    const urls = group.nodes.map(({ server }) => server.groupUrl);
    expect(await ask(group.url, 'INCR k')).toBe(':2');
    await FAULTS[fault](group);
    await group.settled();
    expect(await ask(group.url, 'INCR k')).toBe(':3');
    await group.reset();
    expect(values(group)).toEqual(['1', '1', '1']);
    for (const url of urls) expect(await ask(url, 'GET k')).toBe('"1"');
  });
});

test('with a password and TLS, a plain client and a Sentinel client outlive the master', async () => {
  const group = await start({ requirepass: 'p@ss', tls: true, name: 'jobs', clock: 'real' });
  const tls = { ca: readFileSync(group.master.server.caFile) };
  const clients = [
    connect(group.url, { tls }),
    connect({
      ...{ sentinels: group.addresses, name: 'jobs', password: 'p@ss', sentinelPassword: 'p@ss' },
      ...{ tls, sentinelTLS: tls, enableTLSForSentinelMode: true },
    }),
  ];
  for (const redis of clients) await redis.incr('k');
  await group.kill(group.master);
  for (const redis of clients) expect(await redis.get('k')).toBe('3');
  expect(JSON.stringify(group)).not.toContain('p%40ss');
});

test('members get a user of their own if the default user is locked down', async () => {
  const group = await start({ user: ['default off', 'app on >pw ~* +@all'] });
  await group.failover();
  expect(await connect(group.port, { username: 'app', password: 'pw' }).incr('k')).toBe(2);
});

test('spawnGroup', async () => {
  const group = opened.keep(await spawnGroup({ clock: 'manual', data: { k: 1 } }));
  const master = await group.master();
  await master.kill();
  await group.settled();
  expect(await ask(group.url, 'INCR k')).toBe(':2');
  await group.reset();
  expect(await ask(master.groupUrl, 'GET k')).toBe('"1"');
});
