// @slow
/** The errors of a server that cannot start, in this thread, another thread and another process. */
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import * as respd from '../../src/index.js';
import { errorOfText, errorText } from '../../src/testing/remote/errors.js';
import { startForTests } from '../../src/testing/remote/setup-test-server.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';

const { ConfigError, ListenError, LoadError, TlsConfigError } = respd;
const opened = new Opened();

const rejection = (promise: Promise<unknown>) => promise.then(expect.unreachable, (error) => error);

function damaged(dir: string): respd.CreateServerOptions {
  writeFileSync(join(dir, 'dump.rdb'), 'REDIS0011 damaged');
  return { dir, files: true, appendonly: false };
}

const FOR_ALL = [
  {
    type: ConfigError,
    fields: { name: 'ConfigError', code: 'BAD_VALUE', directive: 'maxmemory' },
    options: () => ({ maxmemory: 'lots' }),
  },
  {
    type: ListenError,
    fields: { name: 'ListenError', code: 'EADDRINUSE', kind: 'tcp', host: '127.0.0.1' },
    options: async () => ({ port: (await opened.server()).port }),
  },
  {
    type: TlsConfigError,
    fields: { name: 'TlsConfigError', code: 'BAD_TLS_CONFIG' },
    options: () => ({ 'tls-port': 'any' }),
  },
];
const FOR_ONE_SERVER = [
  {
    type: ListenError,
    fields: { name: 'ListenError', code: 'LISTEN_FAILED', kind: 'unix' },
    options: () => ({ unixsocket: join(opened.folder(), 'x'.repeat(120)) }),
  },
  {
    type: LoadError,
    fields: {
      name: 'LoadError',
      code: 'LOAD_FAILED',
      message: expect.stringContaining('dump.rdb'),
    },
    options: () => damaged(opened.folder()),
  },
];

describe.each([
  ['createServer', respd.createServer],
  ['spawnServer', respd.spawnServer],
  ['the setup of a runner', startForTests],
  ['joinServer', (options) => respd.joinServer({ dir: opened.folder(), ...options })],
])('%s', (_name, start) => {
  test.each([...FOR_ALL, ...FOR_ONE_SERVER])('rejects with $fields.code', async (row) => {
    const error = await rejection(start(await row.options()));
    expect(error).toBeInstanceOf(row.type);
    expect(error).toMatchObject(row.fields);
  });
});

describe.each([
  respd.createCluster,
  respd.createSentinels,
  respd.spawnCluster,
  respd.spawnSentinels,
])('%o', (start) => {
  test.each(FOR_ALL)('rejects with $fields.code', async (row) => {
    const error = await rejection(start(await row.options()));
    expect(error).toBeInstanceOf(row.type);
    expect(error).toMatchObject(row.fields);
  });
});

test('an error from another thread has the message and properties of one from this thread', async () => {
  const { spawnServer } = createRequire(import.meta.url)(distFile('test.cjs'));
  for (const options of [{ maxmemry: 1 }, damaged(opened.folder())]) {
    const here = await rejection(respd.createServer(options));
    for (const spawn of [respd.spawnServer, spawnServer]) {
      const there = await rejection(spawn(options));
      expect(there).toMatchObject({ ...here, name: here.name, message: here.message });
    }
  }
});

test('a restart through the control port rejects with the name, code and message', async () => {
  const dir = opened.folder();
  const server = opened.keep(await respd.spawnServer({ dir, files: true }));
  await server.kill();
  const squatter = await opened.server({ port: server.port });
  expect(await rejection(server.restart())).toMatchObject({
    name: 'ListenError',
    code: 'EADDRINUSE',
  });
  await squatter.close();
  const { message } = await rejection(respd.createServer(damaged(dir)));
  expect(await rejection(server.restart())).toMatchObject({
    name: 'LoadError',
    code: 'LOAD_FAILED',
    message,
  });
});

test('a message that starts like the name of an error stays whole in a reply', () => {
  const fields = { name: 'Error', message: 'Error: no such thing' };
  expect(errorOfText(errorText(fields))).toMatchObject(fields);
});
