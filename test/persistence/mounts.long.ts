/** `dir` on a volume of its own, in a mount namespace: the volume is detached, or fills up. */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { ROOT_NAMESPACES } from '../deploy/image.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';
import { ask } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';

describe.skipIf(lacks(ROOT_NAMESPACES))('a server on a mounted volume', () => {
  const opened = new Opened();

  async function start(mount: string, dir: string, ...options: string[]) {
    const command = ['unshare', '-m', 'sh', '-c', `${mount} && exec "$@"`, 'sh'];
    const respd = [process.execPath, distFile('main.js')];
    const args = ['--dir', dir, '--appendonly', 'yes', '--save', '', ...options];
    const [client, server] = await opened.process(
      ServerProcess.other([...command, ...respd], opened.folder(), ...args),
    );
    const run = (line: string) =>
      execFileSync('nsenter', ['-m', '-t', String(server.pid), 'sh', '-c', line]);
    return { client, run, server };
  }

  test('keeps all writes, saves and rewrites on it after umount -l', async () => {
    const [volume, dir] = [opened.folder(), opened.folder()];
    const mount = `mount --bind ${volume} ${dir}`;
    const { client, run, server } = await start(mount, dir, '--appendfsync', 'always');
    let count = 0;
    const writeFor = async (ms: number) => {
      for (const endMs = Date.now() + ms; Date.now() < endMs;)
        expect(await ask(client, 'INCR n')).toBe(`:${++count}`);
    };
    run(`umount -l ${dir}`);
    await writeFor(4000);
    await ask(client, 'BGSAVE');
    await server.logs(/Background saving terminated with success/);
    await ask(client, 'BGREWRITEAOF');
    await server.logs(/AOF rewrite finished successfully/);
    run(mount);
    await writeFor(3000);
    expect(await ask(client, 'INFO persistence')).toContain('aof_faults:0');
    await server.kill();
    expect([readdirSync(dir), readdirSync(volume)]).toEqual([[], ['appendonlydir', 'dump.rdb']]);
    const next = await opened.server({ dir: volume, appendonly: true });
    expect(next.call('GET', 'n')).toBe(String(count));
  });

  test('keeps the previous files as links if it has no room for copies', async () => {
    const dir = opened.folder();
    const options = ['--keep-previous-files', 'yes', '--rdbcompression', 'no'];
    const { client } = await start(`mount -t tmpfs -o size=2m none ${dir}`, dir, ...options);
    await ask(client, 'SETRANGE big 1200000 x');
    expect([await ask(client, 'SAVE'), await ask(client, 'FLUSHDB')]).toEqual(['+OK', '+OK']);
  });

  test('takes the room of a side copy for a BGSAVE, and refuses no write', async () => {
    const dir = opened.folder();
    const mount = `mount -t tmpfs -o size=2m none ${dir} && head -c 1500000 /dev/zero >${dir}/dump.rdb.foreign`;
    const options = ['--appendonly', 'no', '--save', '3600 1', '--rdbcompression', 'no'];
    const { client, server } = await start(mount, dir, ...options);
    await ask(client, 'SETRANGE big 1200000 x');
    await ask(client, 'BGSAVE');
    await server.logs(/dump.rdb.foreign \(1.43M\) has been deleted.*terminated with success/s);
    expect(server.output).not.toContain('Background saving error');
  });

  test('takes the room of a side copy for its AOF, and does not exit with appendfsync always', async () => {
    const dir = opened.folder();
    const mount = `mount -t tmpfs -o size=2m none ${dir} && head -c 1500000 /dev/zero >${dir}/dump.rdb.foreign`;
    const { client, server } = await start(mount, dir, '--appendfsync', 'always');
    expect(await ask(client, `SET big ${'x'.repeat(1_200_000)}`)).toBe('+OK');
    await server.logs(/dump.rdb.foreign .* has been deleted/);
  });

  describe('as a replica, with 2 MB of data', () => {
    const EXAMPLE = readFileSync(new URL('../../deploy/respd.conf', import.meta.url), 'utf8')
      .match(/^(?!bind|dir)\w.*/gm)!
      .flatMap((line) => `--${line}`.split(' '));

    async function replicate(size: string, ...options: string[]) {
      const master = await opened.server({
        'repl-diskless-sync-delay': 0,
        'enable-debug-command': 'yes',
      });
      for (let i = 0; i < 20; i++) master.call('SET', `k${i}`, randomBytes(100_000));
      const dir = opened.folder();
      const mount = `mount -t tmpfs -o size=${size} none ${dir}`;
      const replica = await start(mount, dir, ...EXAMPLE, ...options);
      const info = () => ask(replica.client, 'INFO');
      const isSynced = async () => {
        const id = /master_replid:\w+/.exec(String(master.call('INFO')))![0];
        return RegExp(`master_link_status:up.*${id}`, 's').test(await info());
      };
      await ask(replica.client, `REPLICAOF 127.0.0.1 ${master.port}`);
      await expect.poll(isSynced).toBe(true);
      /** What a power failure of the master causes. */
      const forceFullSync = () => {
        master.call('DEBUG', 'CHANGE-REPL-ID');
        master.call('CLIENT', 'KILL', 'TYPE', 'replica');
      };
      return { ...replica, dir, forceFullSync, info, isSynced, master };
    }

    test('takes no more room after ten full syncs, with the example configuration', async () => {
      const { dir, forceFullSync, info, isSynced, run } = await replicate('10m');
      const usedKb = () => Number.parseInt(String(run(`du -sk ${dir}`)), 10);
      const first = usedKb();
      for (let i = 0; i < 10; i++) {
        forceFullSync();
        await expect.poll(isSynced).toBe(true);
      }
      await expect.poll(usedKb).toBeLessThan(first + 50);
      expect(await info()).toContain('aof_health:ok');
    });

    test('stays in sync through ten crashes of its master, on a disk of five times the data', async () => {
      const { dir, info, isSynced, master, run } = await replicate('10m');
      for (let crash = 0; crash < 10; crash++) {
        await master.restart({ data: false });
        for (let i = 0; i < 20; i++) master.call('SET', `k${i}`, randomBytes(100_000));
        await expect.poll(isSynced).toBe(true);
      }
      expect(await info()).toContain('aof_health:ok');
      expect(String(run(`ls ${dir}`))).toBe('appendonlydir\ndump.rdb\ndump.rdb.before-sync\n');
    });

    test('says that its AOF is missing, and what to delete, if kept files leave no room', async () => {
      const { client, dir, forceFullSync, info, run, server } = await replicate(
        '7m',
        '--keep-previous-files',
        'yes',
      );
      forceFullSync();
      await server.logs(/AOF health is 'missing'/);
      await server.logs(/The disk is full\. respd's own copies .* in dump\.rdb\.kept/);
      expect(await info()).toMatch(/aof_health:missing.*master_link_status:up/s);
      await ask(client, 'REPLICAOF NO ONE');
      expect(await ask(client, 'SET n 1')).toMatch(/^-MISCONF/);
      run(`rm -r ${dir}/dump.rdb.kept`);
      await server.logs(/AOF health is 'ok' again/);
      expect(await ask(client, 'SET n 1')).toBe('+OK');
    });

    test('is told by the doctor to make room if a full sync does not fit, and then syncs', async () => {
      const { dir, forceFullSync, info, isSynced, run, server } = await replicate('10m');
      await expect.poll(info).toMatch(/aof_enabled:1.*aof_rewrite_in_progress:0/);
      run(`cat /dev/zero > ${dir}/filler 2> /dev/null || true`);
      forceFullSync();
      await expect.poll(info).toContain('master_sync_error');
      const doctor = [process.execPath, distFile('main.js'), 'doctor', '-s', server.socket].join(
        ' ',
      );
      expect(String(run(`${doctor} --single || true`))).toMatch(/replica-down.*Make\s+room/s);
      run(`rm ${dir}/filler`);
      await expect.poll(isSynced, { timeout: 60_000 }).toBe(true);
    });

    test('forgets a failed rewrite when a full sync gives it a new base file', async () => {
      const { client, dir, forceFullSync, info, run, server } = await replicate('10m');
      run(`head -c 5000000 /dev/zero > ${dir}/filler`);
      await ask(client, 'BGREWRITEAOF');
      await server.logs(/AOF rewrite terminated with error/);
      run(`rm ${dir}/filler`);
      forceFullSync();
      await expect.poll(info).toContain('aof_last_bgrewrite_status:ok');
    });

    test('says what to delete if kept files leave no room for a full sync', async () => {
      const { dir, forceFullSync, isSynced, run, server } = await replicate('5m');
      run(`cd ${dir}; mkdir dump.rdb.kept; head -c 500000 /dev/zero > dump.rdb.kept/dump.rdb`);
      forceFullSync();
      await server.logs(/The disk is full\. respd's own copies of the data take 488\.28K/);
      expect(await isSynced()).toBe(false);
    });
  });

  test.each([
    ['appendonlydir/*incr.aof', 'appendonlydir'],
    ['appendonlydir', 'rescue-appendonlydir-1'],
  ])('takes writes again when it is full, and %s is deleted', async (deleted, appenddirname) => {
    const [dir, copy] = [opened.folder(), opened.folder()];
    const { client, run, server } = await start(`mount -t tmpfs -o size=2m none ${dir}`, dir);
    const values = Array.from({ length: 100 }, (_, i) => `k${i} ${String(Math.random())}`);
    await ask(client, `MSET ${values.join(' ')}`);
    while ((await ask(client, `SET big ${'x'.repeat(1000)}`)) === '+OK');
    run(`rm -r ${dir}/${deleted}`);
    await server.logs(/AOF rewrite finished successfully/);
    expect(await ask(client, 'SET n 1')).toBe('+OK');
    run(`cp -r ${dir}/. ${copy}`);
    const next = await opened.server({ dir: copy, appendonly: true, appenddirname });
    expect(next.call('DBSIZE')).toBe(102);
  });
});
