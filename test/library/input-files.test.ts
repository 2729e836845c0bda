/** Where relative paths of ACL and TLS files lead, once there is a `dir`. */
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { localCertificate } from '../../src/app/local-certificate.js';
import { launch } from '../cli/launch.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const HOME = process.cwd();
const start = (options: object) => opened.server({ dir: 'd', save: '', ...options });

beforeEach(() => {
  process.chdir(opened.folder());
  mkdirSync('d');
  writeFileSync('users.acl', 'user outer on');
});
afterEach(() => process.chdir(HOME));

test('an ACL file in dir comes before one in the working directory', async () => {
  const users = async () => (await start({ aclfile: 'users.acl' })).call('ACL', 'USERS');
  expect(await users()).toEqual(['default', 'outer']);
  symlinkSync('target', 'd/users.acl');
  await expect(users()).rejects.toThrow('No such file');
  writeFileSync('d/target', 'user inner on');
  expect(await users()).toEqual(['default', 'inner']);
});

test('TLS files are looked for only if they are needed', async () => {
  const paths = localCertificate('tls');
  expect((await start({ ...paths, 'tls-port': 'any' })).caFile).toBe(realpathSync('tls/ca.crt'));
  expect((await start(paths)).caFile).toBe(join(realpathSync('d'), 'tls/ca.crt'));
});

test('the program looks for the file of an option, but not for that of its configuration', async () => {
  writeFileSync('a.conf', 'bind 127.0.0.1\nport any\nsave ""\ndir d\naclfile users.acl');
  expect(await launch('.', ['a.conf']).ended).toContain('No such file');
  const server = launch('.', ['a.conf', '--aclfile', 'users.acl']);
  expect(await server.awaitOutput(/Using (\S+) as aclfile.*Ready to/s)).toBe(
    realpathSync('users.acl'),
  );
  await server.stop();
});
