/** How the web UI reaches the other nodes of a cluster. */
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { createCluster, createServer, type RespdCluster, type RespdNode } from '../../src/index.js';
import { ENDPOINTS } from '../../src/web/api/routes.js';
import { Visitor } from './visitor.js';

let cluster: RespdCluster;
let other: RespdNode;
let visitor: Visitor;

/** The key `a` is on another master than the web UI, which runs on the master of `b`. */
async function start(options = {}) {
  cluster = await createCluster({
    replicas: 0,
    'http-port': 'any',
    'http-write': true,
    'cluster-node-timeout': 15_000,
    'cluster-databases': 2,
    data: { a: 'remote' },
    ...options,
  });
  other = cluster.masterOf('a');
  visitor = new Visitor(cluster.masterOf('b').server.httpPort);
}

beforeEach(() => start());

afterEach(() => cluster.close());

const read = (key = 'a', db = 0) =>
  visitor.ask(`key-facts?db=${db}&key=${Buffer.from(key).toString('base64url')}`);
const addUser = ({ server }: RespdNode, ...rules: string[]) =>
  server.call('ACL', 'SETUSER', 'reader', 'on', '>secret', '+@all', ...rules);

it('reads a key of another node, in the selected database', async () => {
  expect((await read('a', 1)).status).toBe(404);
  expect((await read()).json.length).toBe('remote'.length);
});

it('follows ASK during a slot migration', async () => {
  const move = await cluster.openSlot('a', cluster.masterOf('c'));
  await move.move('a');
  expect((await read()).json.length).toBe('remote'.length);
  const { json } = await visitor.post('command', { line: 'APPEND a !' });
  expect(json).toEqual({ text: '(integer) 7', isError: false });
});

it.each([
  ['plain ports', {}],
  ['TLS ports only', { tls: true }],
])('follows redirections from and to its own node, with %s', async (_, options) => {
  await cluster.close();
  await start(options);
  const own = cluster.masterOf('b');
  const run = async (line: string) => (await visitor.post('command', { line })).json.text;
  await visitor.ask('session');
  expect(await run('GET a')).toBe('"remote"');
  await run('SET b local');
  await (await cluster.openSlot('b', other)).move('b');
  expect(await run('GET b')).toBe('"local"');
  await (await cluster.openSlot('a', own)).move('a');
  expect(await run('GET a')).toBe('"remote"');
});

it("is subject to each node's own ACL rules", async () => {
  for (const node of cluster.nodes) addUser(node, node === other ? '~x' : '~*');
  await visitor.login('reader', 'secret');
  expect((await read()).status).toBe(403);
});

it('does not fall back to the default user on a node that lacks the user', async () => {
  addUser(cluster.masterOf('b'), '~*');
  await visitor.login('reader', 'secret');
  const { json, status } = await read();
  expect(status).toBe(502);
  expect(json.error).toContain(`Node 127.0.0.1:${other.port} refuses the connection: WRONGPASS`);
  expect((await visitor.post('command', { line: 'DEL a' })).status).toBe(502);
  expect(other.server.call('GET', 'a')).toBe('remote');
});

it('reaches no other node without the login that this node requires', async () => {
  cluster.masterOf('b').server.call('CONFIG', 'SET', 'requirepass', 'secret');
  for (const name of Object.keys(ENDPOINTS)) {
    const { status, text } = await visitor.ask(`${name}?key=YQ`);
    expect([name, status, text]).toEqual([name, 401, expect.not.stringContaining('127.0.0.1')]);
  }
});

it('names a node that cannot be reached, and reconnects later', async () => {
  await read();
  await cluster.kill(other);
  const { json, status } = await read();
  expect(status).toBe(503);
  expect(json.error).toContain(`Node 127.0.0.1:${other.port} cannot be reached`);
  await cluster.restart(other);
  await expect.poll(async () => (await read('{a}missing')).status).toBe(404);
});

it('closes its connections at logout', async () => {
  await read();
  const clients = () => other.server.call('CLIENT', 'LIST');
  expect(clients()).toContain('respd-web');
  await visitor.post('logout', {});
  await expect.poll(clients).not.toContain('respd-web');
});

it("sends nothing to a server that has taken a dead node's address", async () => {
  for (const node of cluster.nodes) addUser(node, '~*');
  await visitor.login('reader', 'secret');
  await cluster.kill(other);
  const stranger = await createServer({ port: other.port, user: 'reader on >secret ~* +@all' });
  onTestFinished(() => stranger.close());
  expect((await visitor.post('command', { line: 'DEL a' })).status).toBe(503);
  expect(stranger.call('INFO', 'commandstats')).not.toMatch(/cmdstat_(auth|del)/);
});

it.each([
  ['another node', '+@all'],
  ['a standalone server', '+@all'],
  ['a standalone server', '-cluster'],
])('runs no command on %s at an announced port, as a user with %s', async (kind, rule) => {
  const standalone = await createServer({ user: 'reader on >secret ~* +@all' });
  onTestFinished(() => standalone.close());
  const stranger = kind === 'another node' ? cluster.masterOf('c').server : standalone;
  const own = cluster.masterOf('b').server;
  for (const node of cluster.nodes) addUser(node, '~*', rule);
  await visitor.login('reader', 'secret');
  other.server.call('CONFIG', 'SET', 'cluster-announce-port', String(stranger.port));
  other.server.call('CONFIG', 'SET', 'cluster-ping-interval', '1');
  await expect
    .poll(() => own.call('CLUSTER', 'NODES'))
    .toContain(`${other.server.call('CLUSTER', 'MYID')} 127.0.0.1:${stranger.port}`);
  expect((await visitor.post('command', { line: 'DEL a' })).json.error).toMatch(
    /another server answers|cluster support disabled/,
  );
  expect(stranger.call('INFO', 'commandstats')).not.toContain('cmdstat_del');
});
