/** Operators edit, truncate, restore and move data files. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { TcpProcess } from '../support/tcp-process.js';
import { incrFile, info, inSync, onBoth, repeat, stop } from './servers.js';

const AOF = 'appendonly yes';

function edit(path: string, from: string | RegExp, to: string): void {
  const text = readFileSync(path, 'latin1');
  expect(text).toMatch(from);
  writeFileSync(path, text.replace(from, to), 'latin1');
}

async function expectSame(master: TcpProcess, replica: TcpProcess, keys: number): Promise<void> {
  await master.text('SET after 1');
  await replica.until('GET after', '1');
  await inSync(master, replica);
  expect(await master.text('DBSIZE')).toBe(`:${keys + 1}`);
  expect(await replica.text('DEBUG DIGEST')).toBe(await master.text('DEBUG DIGEST'));
}

onBoth((servers) => {
  async function pair(...replicaLines: string[]) {
    const master = await servers.start(AOF);
    const replica = await servers.replicaOf(master, AOF, ...replicaLines);
    await repeat(master, 100, (i) => ['SET', `key:${i}`, `value:${i}`]);
    await inSync(master, replica);
    await replica.until('INFO persistence', /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/);
    return { master, replica };
  }

  test("a FLUSHALL is deleted from the master's AOF", async () => {
    const { master, replica } = await pair();
    await master.text('FLUSHALL');
    await inSync(master, replica);
    await stop(master);
    edit(incrFile(master), /\*1\r\n\$8\r\nFLUSHALL\r\n/i, '');
    await master.run();
    await expectSame(master, replica, 100);
  });

  test.each(['master', 'replica'] as const)("one byte of the %s's AOF is changed", async (who) => {
    const both = await pair();
    await stop(both[who]);
    edit(incrFile(both[who]), 'value:7', 'valve:7');
    // With its checksums, respd takes this edit for damage.
    rmSync(`${incrFile(both[who])}.sums`, { force: true });
    await both[who].run();
    await expectSame(both.master, both.replica, 100);
  });

  test.each(['master', 'replica'] as const)("the %s's AOF is truncated", async (who) => {
    const both = await pair();
    await stop(both[who]);
    const path = incrFile(both[who]);
    truncateSync(path, readFileSync(path, 'latin1').indexOf('value:50'));
    await both[who].run();
    await expectSame(both.master, both.replica, who === 'master' ? 50 : 100);
  });

  test("the master's AOF is restored from a backup that was taken while it ran", async () => {
    const { master, replica } = await pair();
    const [folder, backup] = [join(master.dir, 'appendonlydir'), servers.opened.folder()];
    cpSync(folder, backup, { recursive: true });
    await master.text('FLUSHALL');
    await inSync(master, replica);
    await stop(master);
    rmSync(folder, { recursive: true });
    cpSync(backup, folder, { recursive: true });
    await master.run();
    await expectSame(master, replica, 100);
  });

  test('a writable replica is flushed and restarted', async () => {
    const { master, replica } = await pair('replica-read-only no');
    await replica.text('FLUSHALL');
    await stop(replica);
    await replica.run();
    await expectSame(master, replica, 100);
  });

  test.runIf(servers.kind === 'respd').each(['master', 'replica'] as const)(
    'a clean restart of the %s after a rewrite needs no full sync',
    async (who) => {
      const both = await pair();
      await both[who].text('BGREWRITEAOF');
      await both[who].process.logs(/AOF rewrite finished successfully/);
      await stop(both[who]);
      await both[who].run();
      await expectSame(both.master, both.replica, 100);
      expect(await info(both.master, 'sync_partial_ok')).toBe('1');
      expect(await info(both.master, 'sync_full')).toBe(who === 'master' ? '0' : '1');
    },
  );

  test('the directory is moved, and a new one takes its name', async () => {
    const server = await servers.start(AOF, 'save 3600 1');
    const old = join(servers.opened.folder(), 'old');
    renameSync(server.dir, old);
    mkdirSync(server.dir);
    await server.text('SET k 1');
    await server.text('BGSAVE');
    await server.process.logs(/Background saving terminated with success/);
    await server.text('BGREWRITEAOF');
    await server.process.logs(/AOF rewrite finished successfully/);
    expect(await server.text('INCR k')).toBe(':2');
    await stop(server);
    expect(readdirSync(server.dir)).toEqual([]);
    renameSync(old, server.dir);
    await server.run();
    expect(await server.text('GET k')).toBe('2');
  });

  test('an idle server writes no file', async () => {
    const server = await servers.start(AOF, 'save 60 1');
    const files = () =>
      readdirSync(server.dir, { recursive: true }).map(
        (name) => `${name} ${statSync(join(server.dir, name as string)).mtimeMs}`,
      );
    const before = files();
    await server.until('INFO server', /uptime_in_seconds:([4-9]|\d\d)/);
    expect(files()).toEqual(before);
    expect(existsSync(join(server.dir, 'dump.rdb.lock'))).toBe(false);
  });
});
