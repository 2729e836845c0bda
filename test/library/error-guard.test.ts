/** An exception in a server's background work does not crash the host process. */
import { once } from 'node:events';
import { afterEach, beforeEach, expect, type MockInstance, test, vi } from 'vitest';
import type { Server } from '../../src/app/server.js';
import type { StartOptions } from '../../src/library/own-options.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
let warnings: MockInstance;
beforeEach(() => {
  warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
});
afterEach(() => warnings.mockRestore());

function fail(): never {
  throw new Error('on purpose');
}

async function begin(options: StartOptions): Promise<Server> {
  return (await opened.server(options)).core;
}

const WORK: Record<string, (server: Server) => void> = {
  'a cron task': ({ cron }) => cron.every(0, fail),
  'a timer': ({ clock }) => clock.setTimer(fail, 0),
  'a deferred call': ({ clock }) => clock.defer(fail),
  'a callback of the disk': ({ persistence }) =>
    persistence.rdbParts().disk.syncFolderLater('.', fail),
};

for (const clock of ['real', 'date'] as const) {
  test.each(Object.keys(WORK))(`an error in %s is a warning (${clock} clock)`, async (kind) => {
    const lines: string[] = [];
    const server = await begin({ clock, hz: 100, log: { warning: (line) => lines.push(line) } });
    WORK[kind]!(server);
    await expect.poll(() => lines.join()).toContain('on purpose');
    expect(warnings).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('on purpose'), {
      code: 'RESPD_BACKGROUND_ERROR',
    });
    expect(await opened.redis({ url: `redis://127.0.0.1:${server.port}` }).ping()).toBe('PONG');
  });
}

test('an error in a listener of an outgoing connection closes that connection', async () => {
  const server = await begin({});
  const target = { host: '127.0.0.1', port: server.port, tls: false };
  const stream = server.dial(target, () => stream.write('PING\r\n')).on('data', fail);
  await once(stream, 'close');
  expect(warnings).toHaveBeenCalledOnce();
});

test('a logger that throws does not stop startup or replication', async () => {
  const log = { notice: fail, warning: fail };
  const master = await opened.server({ log, data: { k: 'v' } });
  const replica = await opened.server({ log, replicaof: { host: '127.0.0.1', port: master.port } });
  await expect.poll(() => replica.keys()).toEqual(['k']);
  expect(warnings).toHaveBeenCalledWith(expect.stringContaining('logger threw'), expect.anything());
});
