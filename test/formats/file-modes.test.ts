/** Which users of the machine can read the files that a server and the client write. */
import { chmodSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { cliArgs, ownCli } from '../support/redis-cli.js';
import { say } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const modeOf = (path: string) => statSync(path).mode & 0o777;

describe.skipIf(process.platform === 'win32')('file modes', () => {
  const opened = new Opened();

  function publicFile(name: string, content = ''): string {
    const path = join(opened.folder(), name);
    writeFileSync(path, content);
    chmodSync(path, 0o644);
    return path;
  }

  it.each([
    ['000', 0o660, 0o770],
    ['022', 0o640, 0o750],
    ['077', 0o600, 0o700],
  ])('of data give only the group what umask %s allows', async (umask, file, folder) => {
    const dir = opened.folder();
    const args = ['--appendonly', 'yes', '--keep-previous-files', 'yes'];
    const [client] = await opened.process(
      ServerProcess.limited(`-c 0; umask ${umask}`, dir, ...args),
    );
    for (const line of ['SET k v', 'SAVE', 'FLUSHALL', 'BACKUP START'])
      expect(await say(client, line), line).toBe('+OK');
    const names = () => readdirSync(dir, { recursive: true, encoding: 'utf8' });
    await expect.poll(() => names().join()).toMatch(/backupdir\/[^,]*\.base\.rdb/);
    expect(names().join()).toMatch(/dump\.rdb\.kept\/[^,]*\/dump\.rdb/);
    for (const name of names().filter((each) => !/^s$|\.lock$|temp/.test(each))) {
      const path = join(dir, name);
      if (statSync(path).isFile()) expect(modeOf(path), name).toBe(file);
      // A generation has the mode of `dir`.
      else expect(modeOf(path) & ~folder, name).toBe(0);
    }
  });

  it.each([
    ['', 'CONFIG SET requirepass secret', 0o640],
    ['', 'CONFIG SET masterauth secret', 0o640],
    ['', 'ACL SETUSER app on >secret', 0o640],
    ['rename-command FLUSHALL secret', 'PING', 0o640],
    ['# requirepass example\nmasterauth ""\nrename-command KEYS ""', 'ACL SETUSER app on', 0o644],
  ])('of a configuration with %j after %s and a rewrite', async (content, line, mode) => {
    const configFile = publicFile('redis.conf', content);
    const command = [process.execPath, distFile('main.js'), configFile];
    const [client] = await opened.process(ServerProcess.other(command, opened.folder()));
    await say(client, line);
    expect(await say(client, 'CONFIG REWRITE')).toBe('+OK');
    expect(modeOf(configFile)).toBe(mode);
  });

  it.each(['--export', '--rdb'])('of the output of %s are closed to others', async (option) => {
    const { port } = await opened.start({ 'repl-diskless-sync-delay': 0 }, ['SET k v']);
    const [old, fresh] = [publicFile('old'), join(opened.folder(), 'new')];
    for (const path of [old, fresh]) {
      const { status } = await ownCli(cliArgs(`-p ${port} ${option} ${path}`), {}, 'respd cli');
      expect(status).toBe(0);
    }
    expect([modeOf(old), modeOf(fresh)]).toEqual([0o640, 0o660 & ~process.umask()]);
  });
});
