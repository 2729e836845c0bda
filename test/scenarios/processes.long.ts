/** Operators send signals to servers, and freeze their peers. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { TcpProcess } from '../support/tcp-process.js';
import { info, inSync, onBoth, repeat, signal, stop } from './servers.js';

const VALUE = randomBytes(100_000);

onBoth((servers) => {
  // Redis abandons the save.
  test.runIf(servers.kind === 'respd').each([
    ['SIGINT', 'SIGINT'],
    ['SIGTERM', 'SIGINT'],
  ] as const)("a launcher's %s and the terminal's %s end with a save", async (first, second) => {
    const server = await servers.start('save 3600 1', 'rdb-key-save-delay 10000');
    await repeat(server, 100, (i) => ['SET', i, 'v']);
    signal(server, first);
    await server.process.logs(/Saving the final RDB/);
    expect(await server.process.kill(second)).toEqual({ code: 0, signal: null });
    await server.run();
    expect(await server.text('DBSIZE')).toBe(':100');
  });

  test.each(['save 3600 1', 'appendonly yes'])(
    'with %s, a replica is stopped during a snapshot, after its master has died',
    async (persistence) => {
      const master = await servers.start();
      await repeat(master, 600, (i) => [
        ...['ZADD', 'large'],
        ...Array.from({ length: 1000 }, (_, j) => [j, `${i}:${j}`]).flat(),
      ]);
      await repeat(master, 100, (i) => ['SET', i, 'v']);
      const replica = await servers.replicaOf(master, persistence);
      await replica.until(
        'INFO persistence',
        /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/,
      );
      await replica.text('CONFIG SET rdb-key-save-delay 1000');
      await replica.text('BGSAVE');
      await master.text('ZADD large 1 new');
      await repeat(master, 50, () => ['INCR', 'n']);
      const sent = await info(master, 'master_repl_offset');
      const received = async () => Number(await info(replica, 'slave_read_repl_offset'));
      await expect.poll(received, { interval: 1 }).toBeGreaterThanOrEqual(Number(sent));
      await master.close();
      await stop(replica);
      await replica.run();
      await replica.until('REPLICAOF NO ONE', 'OK');
      expect(await replica.text('GET n')).toBe('50');
    },
  );

  /** Writes 5 MB/s until the master drops its replica. */
  async function writeUntilDropped(master: TcpProcess): Promise<void> {
    for (let i = 0; (await info(master, 'connected_slaves')) === '1'; i++) {
      // The limit is reached after 64 rounds, and the kernel's buffers take some more.
      expect(i).toBeLessThan(400);
      await repeat(master, 5, () => ['SET', 'k', VALUE]);
      await sleep(100);
    }
  }

  test.each([
    ['waits for a snapshot on disk', ['repl-diskless-sync no', 'rdb-key-save-delay 100000'], []],
    ['receives a snapshot from disk', ['repl-diskless-sync no'], []],
    ['receives a snapshot from memory', ['rdb-key-save-delay 2000'], []],
    ['loads', [], ['key-load-delay 100000']],
    ['is online', [], []],
  ])('a replica is frozen while it %s', async (state, masterLines, replicaLines) => {
    const limit = 'client-output-buffer-limit replica 32mb 0 0';
    const master = await servers.start(limit, 'repl-timeout 600', ...masterLines);
    await repeat(master, 600, (i) => ['SET', i, VALUE]);
    const replica = await servers.start(...replicaLines);
    await replica.text(`REPLICAOF 127.0.0.1 ${master.port}`);
    if (state === 'is online') await inSync(master, replica);
    else if (state === 'loads') await replica.process.logs(/Loading DB in memory/);
    // A transfer that began after the freeze would fill the kernel's buffers, which looks like progress.
    else if (state.endsWith('from disk')) await replica.process.logs(/receiving \d+ bytes/);
    else await replica.process.logs(/Full resync from master|Starting to receive RDB|PSYNC is not/);
    signal(replica, 'SIGSTOP');
    await writeUntilDropped(master);
    expect((await info(master, 'writers_slowed_milliseconds')) ?? '0').toBe('0');
  });

  test('a replica that loads from the socket for longer than repl-timeout stays connected', async () => {
    const master = await servers.start('repl-timeout 3', 'repl-ping-replica-period 1');
    await repeat(master, 200, (i) => ['SET', i, VALUE.subarray(0, 15_000)]);
    const slow = ['key-load-delay 40000', 'loading-process-events-interval-bytes 1024'];
    await servers.replicaOf(master, 'repl-diskless-load swapdb', ...slow);
    expect([await info(master, 'sync_full'), await info(master, 'sync_partial_ok')]).toEqual([
      '1',
      '0',
    ]);
  });

  test('after many broken full syncs, a replica retries at once', async () => {
    const master = await servers.start('rdb-key-save-delay 100000');
    await repeat(master, 200, (i) => ['SET', i, VALUE]);
    const replica = await servers.start(`replicaof 127.0.0.1 ${master.port}`);
    // With a doubling delay, these would outlast the wait for each.
    for (let i = 0; i < 10; i++) {
      await expect
        .poll(() => info(replica, 'master_sync_in_progress'), { timeout: 15_000 })
        .toBe('1');
      await master.until('CLIENT KILL TYPE replica', /:[1-9]/);
    }
    await master.text('CONFIG SET rdb-key-save-delay 0');
    await inSync(master, replica);
  });
});
