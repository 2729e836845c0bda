// @slow
/** What `console.log` and `JSON.stringify` show of the library's objects. */
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, expect, test, vi } from 'vitest';
import {
  createCluster,
  createSentinels,
  spawnCluster,
  spawnSentinels,
  spawnServer,
} from '../../src/index.js';
import { server as handle } from '../../src/testing/runners/test.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const SECRET = { requirepass: 'p@ss?password=/ word' };
const FEW_SENTINELS = { ...SECRET, replicas: 1, sentinels: 1 };

afterEach(() => vi.unstubAllEnvs());

const shown = (value: unknown) => inspect(value).replace(/\s+/g, ' ');
const urlOf = ({ port }: { port: number }) => `redis://default:***@127.0.0.1:${port}`;

test('a server shows its URL without the password, and its state', async () => {
  const server = await opened.server(SECRET);
  const url = urlOf(server);
  expect(shown(server)).toBe(`RespdServer { url: '${url}', state: 'running' }`);
  for (const [method, state] of [
    ['pause', 'paused'],
    ['kill', 'killed'],
    ['close', 'closed'],
  ] as const) {
    await server[method]();
    expect(shown(server)).toBe(`RespdServer { url: '${url}', state: '${state}' }`);
    expect(JSON.stringify(server)).toBe(JSON.stringify({ url, state }));
  }
});

test('a server shows its Unix socket, and its TLS and HTTP ports', async () => {
  const unixsocket = join(opened.folder(), 'a@b.sock');
  expect(shown(await opened.server({ ...SECRET, unixsocket }))).toBe(
    `RespdServer { url: 'unix://${unixsocket}?password=***', state: 'running' }`,
  );
  const server = await opened.server({ ...SECRET, tls: true, 'http-port': 'any' });
  const { httpPort, tlsPort } = server;
  expect(shown(server)).toBe(
    `RespdServer { url: 'rediss://default:***@127.0.0.1:${tlsPort}', tlsPort: ${tlsPort}, httpPort: ${httpPort}, state: 'running' }`,
  );
});

test('a snapshot shows its time, and a fault its options', async () => {
  const server = await opened.server({ clock: 'manual', startMs: 5, data: { a: 1 } });
  expect(shown(server.snapshot())).toBe('Snapshot { takenMs: 5 }');
  expect(shown(server.fail({ command: 'get' }))).toBe("Fault { kind: 'fail', command: 'get' }");
});

test('a deployment shows a line for each node', async () => {
  const cluster = opened.keep(await createCluster({ ...SECRET, masters: 1, replicas: 1 }));
  const [master, replica] = cluster.nodes;
  await cluster.kill(replica);
  expect(shown(cluster)).toBe(
    `RespdCluster { nodes: [ 'node 0 at 127.0.0.1:${master.port}: master, running', 'node 1 at 127.0.0.1:${replica.port}: replica, killed' ] }`,
  );
  expect(shown(master)).toBe(
    `RespdNode { name: 'node 0', host: '127.0.0.1', port: ${master.port}, role: 'master', state: 'running' }`,
  );
  const sentinels = opened.keep(await createSentinels(FEW_SENTINELS));
  expect(shown(sentinels)).toMatch(
    /^RespdSentinels \{ name: 'mymaster', nodes: \[ ('node [^']*', ){2}'sentinel [^']*: sentinel, running' \] \}$/,
  );
});

test('the handles to other threads show their addresses without the password', async () => {
  const server = opened.keep(await spawnServer(SECRET));
  expect(shown(server)).toBe(`SpawnedServer { url: '${urlOf(server)}' }`);
  expect(JSON.parse(JSON.stringify(server)).url).toBe(server.url);
  expect(shown(await server.delay({ ms: 5 }))).toBe("TestFault { kind: 'delay', ms: 5 }");
  const cluster = opened.keep(await spawnCluster({ ...SECRET, masters: 1 }));
  const [node] = cluster.nodes;
  expect(shown(cluster)).toBe(`TestCluster { nodes: [ 'node 0 at 127.0.0.1:${node.port}' ] }`);
  expect(shown(node)).toBe(`SpawnedNode { name: 'node 0', url: '${urlOf(node)}' }`);
  expect(shown(opened.keep(await spawnSentinels(FEW_SENTINELS)))).toMatch(
    /^TestSentinels \{ name: 'mymaster', nodes: \[ ('[\w ]+ at [\d.:]+',? ){3}\] \}$/,
  );
});

test('the handle of respd/test shows the server of the setup, or that there is none', () => {
  vi.stubEnv('RESPD_TEST_SERVER', undefined);
  expect(shown(handle)).toBe("TestServer { state: 'no setup has run' }");
  const url = 'redis://default:secret@127.0.0.1:7';
  vi.stubEnv('RESPD_TEST_SERVER', JSON.stringify({ url, tlsPort: 0, httpPort: 0, secret: 'x' }));
  expect(shown(handle)).toBe(`TestServer { url: '${urlOf({ port: 7 })}' }`);
});
