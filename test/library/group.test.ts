/** createGroup, and servers of createServer that have `synchronous-members`. group.long.ts has more faults. */
import { expect, test } from 'vitest';
import { createCluster, createGroup, createServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { say } from '../support/resp-client.js';

const opened = new Opened();
const start = async (options = {}) =>
  opened.keep(await createGroup({ clock: 'manual', data: { k: 1 }, ...options }));
const portOf = (url) => Number(new URL(url).port);
const ask = async (url, request) => say(await opened.client({ port: portOf(url) }), request);

test('every address leads to the master, and no time has passed', async () => {
  const group = await start({ startMs: 1e12 });
  const urls = [group.url, ...group.nodes.map(({ server }) => server.groupUrl)];
  for (const [i, url] of urls.entries()) expect(await ask(url, 'INCR k')).toBe(`:${i + 2}`);
  expect(group.master.server.call('TIME')[0]).toBe('1000000000');
  expect(group.nodes.map(({ role }) => role)).toEqual(['master', 'replica', 'replica']);
});

test('failover() returns another master each time, also for one that is down', async () => {
  const group = await start();
  for (const fault of [() => {}, () => {}, () => group.kill(group.master)]) {
    const { master } = group;
    await fault();
    expect(await group.failover()).not.toBe(master);
    expect(await ask(group.url, 'SET k 2')).toBe('+OK');
  }
  for (const { server, state } of group.nodes)
    if (state === 'running')
      expect(server.call('CONFIG', 'GET', 'synchronous-failover-timeout')[1]).toBe('1000');
  await group.pause(group.master);
  await expect(group.failover()).rejects.toThrow('needs two members');
});

test('a frozen member does not run its election', async () => {
  const lines = [];
  const group = await start({ log: { warning: (line) => lines.push(line), debug() {} } });
  await group.pause(group.nodes[2]);
  await group.advance(3000);
  expect(lines.filter((line) => line.startsWith('node 2'))).toEqual([]);
});

test.each([
  [createGroup, { appendonly: true }, 'only to a single server'],
  [createGroup, { 'synchronous-port': 0 }, 'leads to this port'],
  [createGroup, { name: 'a b' }, 'name'],
  [createGroup, { 'synchronous-members': 'a b c' }, 'make the list themselves'],
  [createCluster, { 'synchronous-members': 'a b c' }, 'make the list themselves'],
])('options that cannot form a group are refused (%#)', async (create, options, message) => {
  await expect(create(options)).rejects.toThrow(message);
});

test('createServer makes a member, which keeps its seat and ports in a restart', async () => {
  const group = await start();
  const [, , lost] = group.nodes;
  const members = group.addresses.map(({ host, port }) => `${host}:${port}`);
  await group.kill(lost);
  await group.kill(group.nodes[1]);
  await group.restart(group.nodes[1]);
  const options = { port: lost.port, 'synchronous-members': members, 'synchronous-port': 'any' };
  const server = opened.keep(await createServer(options));
  const { groupUrl } = server;
  const info = () => server.call('INFO', 'replication');
  for (let round = 0; round < 2; round++) {
    await expect.poll(info, { interval: 5 }).toMatch(/group_seat:3.*group_in_service:1/s);
    expect(await ask(groupUrl, 'GET k')).toBe('"1"');
    await server.restart();
  }
});
