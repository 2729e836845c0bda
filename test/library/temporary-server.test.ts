/** Initial data that the real server accepts also works on the temporary server that builds its copy for a reset. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../src/library/create-server.js';
import { temporaryOptions } from '../../src/library/helpers/temporary-server.js';
import { startControlled } from '../../src/testing/controls/controlled-server.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

const FORMS = {
  createServer: (options) => opened.server(options),
  async 'a shared folder'(options) {
    const host = opened.keep(await startControlled({ kind: 'server', options, isShared: true }));
    return host.controller.servers[0];
  },
};

/** Lines, separated by semicolons, and the options that they need in a folder. */
const CASES = [
  ['SET a 1; WAITAOF 1 0 0', () => ({ appendfsync: 'always' })],
  ['MULTI; SET a 1; WAITAOF 1 0 0; WAIT 1 0; EXEC', () => ({})],
  ['SET a 1; DEBUG RELOAD; debug loadaof', () => ({ 'enable-debug-command': 'yes' })],
  ['ACL SETUSER ann on >pw ~* +@all; AUTH ann pw; HELLO 2 AUTH ann pw; SET a 1', () => ({})],
  ['CONFIG SET requirepass pw; AUTH pw; SET a 1', () => ({})],
  ['RESET; AUTH pw; SET a 1', () => ({ requirepass: 'pw' })],
  ['AUTH ann pw; SET a 1', (dir) => ({ aclfile: file(dir, 'user ann on >pw ~* +@all') })],
  ['CONFIG SET min-replicas-to-write 0; SET a 1', () => ({ 'min-replicas-to-write': 1 })],
  [
    'CONFIG SET maxmemory 0; CONFIG SET SAVE "1 1"; SET a 1; FLUSHALL; SET a 1',
    () => ({ maxmemory: 1 }),
  ],
] as const;

function file(dir: string, text: string, name = 'users.acl'): string {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
}

describe.each(Object.keys(FORMS))('with %s', (form) => {
  test.each(CASES)('reset() returns to %j', async (lines, optionsIn) => {
    const [dir, cwd, previous] = [opened.folder(), opened.folder(), process.cwd()];
    process.chdir(cwd);
    onTestFinished(() => process.chdir(previous));
    const dataFile = file(dir, lines.replaceAll('; ', '\n'), 'data.redis');
    const server = await FORMS[form]({ dir, appendonly: true, dataFile, ...optionsIn(dir) });
    server.call('MSET', 'a', 2, 'b', 2);
    await server.reset();
    expect([server.keys(), server.call('GET', 'a')]).toEqual([['a'], '1']);
    expect(readdirSync(cwd), 'files in the working directory').toEqual([]);
  });
});

test('a temporary server does not listen', async () => {
  const { core } = opened.keep(await startServer(temporaryOptions({ port: 'any', tls: true })));
  expect([core.port, core.tlsPort]).toEqual([0, 0]);
});
