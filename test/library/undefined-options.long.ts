/** An option that is `undefined` counts as not given. test/package checks that the types allow it. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import {
  createCluster,
  createSentinels,
  createServer,
  joinServer,
  sharedServer,
  spawnCluster,
  spawnSentinels,
  spawnServer,
} from '../../src/index.js';
import { DIRECTIVES } from '../../src/server/config/directives/index.js';
import { Opened } from '../support/opened.js';
import { useOwnEnvironment } from '../support/own-environment.js';
import { spawnSync } from '../support/run-sync.js';

const opened = new Opened();
useOwnEnvironment();
afterEach(() => {
  vi.restoreAllMocks();
});

const unset = (names: string[]) => Object.fromEntries(names.map((name) => [name, undefined]));
const UNSET = unset([
  ...Object.keys(DIRECTIVES),
  ...['clock', 'startMs', 'random', 'log', 'user', 'role', 'rename-command', 'files'],
  ...['keepsProcess', 'data', 'dataFile', 'tls', 'debugArena'],
  ...['masters', 'replicas', 'name', 'sentinels', 'quorum', 'down-after-milliseconds'],
]);

describe.each([{}, { requirepass: 'secret', tls: true }])('beside %o', (given) => {
  test.each([
    ['createServer', createServer],
    ['createCluster', createCluster],
    ['createSentinels', createSentinels],
    ['spawnServer', spawnServer],
    ['spawnCluster', spawnCluster],
    ['spawnSentinels', spawnSentinels],
  ])('%s has the configuration that it has without them', async (_, start) => {
    const configOf = async (options) => {
      const started = opened.keep(await start(options));
      const node = started.nodes?.[0] ?? started;
      const words = await (node.server ?? node).call('CONFIG', 'GET', '*');
      const pairs = words.flatMap((name, i) => (i % 2 === 0 ? [[name, words[i + 1]]] : []));
      await opened.closeLast();
      // Ports and temporary certificates differ at each start.
      return Object.fromEntries(pairs.filter(([name]) => !/port$|^tls-.*-file$/.test(name)));
    };
    expect(await configOf({ ...UNSET, ...given })).toEqual(await configOf(given));
  });
});

test.each([
  ['sharedServer', sharedServer],
  ['joinServer', joinServer],
])('%s sees no change of options in them', async (_, join) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const place = (join === joinServer ? { dir: opened.folder() } : {}) as { dir: string };
  opened.keep(await join({ ...place, maxmemory: '9mb' }));
  opened.keep(await join({ ...UNSET, ...place, maxmemory: '9mb' }));
  opened.keep(await join({ ...UNSET, ...place }));
  expect(warn).not.toHaveBeenCalled();
});

test.each([
  ['respd', 'setupTestServer(options)'],
  ['respd/vite', 'respd(options).configureServer({ config: { plugins: [], logger: console } })'],
])('with `keepsProcess: undefined`, %s lets the process end after %s', (entry, call) => {
  const program = `const options = { keepsProcess: undefined }; require('${entry}').${call}`;
  // Outside a test runner, a server keeps the process alive by default.
  const { status } = spawnSync(process.execPath, ['-e', program], { env: {}, timeout: 30_000 });
  expect(status).toBe(0);
});

test.each([
  ['RespdServer', createServer],
  ['TestServer', spawnServer],
])('the methods of %s use their defaults', async (_, start) => {
  const server = opened.keep(await start({ clock: 'manual' }));
  const redis = opened.redis(server);
  const fault = unset(['command', 'key', 'times']);
  const counts = unset(['connected', 'blocked', 'subscribed', 'timeoutMs']);

  await server.fail({ ...fault, error: undefined });
  await expect(redis.incr('a')).rejects.toThrow('ERR failed on purpose');

  const hang = await server.hang(fault);
  const held = redis.incr('a');
  await server.waitFor({ ...counts, blocked: 1 });
  await hang.end();
  expect(await held).toBe(1);

  await server.delay({ ...fault, ms: 500 });
  const delayed = redis.incr('a');
  await server.waitFor({ ...counts, blocked: 1 });
  await server.advance(500);
  expect(await delayed).toBe(2);

  await server.restart({ data: undefined });
  expect(await server.callWith(unset(['buffers', 'bigints', 'db']), 'INCR', 'a')).toBe(3);
});
