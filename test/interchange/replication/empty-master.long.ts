/** `replica-refuse-empty-master` under a master that cannot say how it has started. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { lacksSuccessors, SUCCESSORS, startSuccessor } from '../../support/redis-8-valkey.js';
import { ask } from '../../support/resp-client.js';
import { TcpProcess } from '../../support/tcp-process.js';

const opened = new Opened();

/** Syncs twice. @returns the replica's warnings about the directive after each sync */
async function warningsUnder(master: { port: number }, value: string): Promise<number[]> {
  const warnings: string[] = [];
  const log = { warning: (line: string) => warnings.push(line) };
  const client = await opened.client(master);
  await ask(client, 'CONFIG SET repl-diskless-sync-delay 0');
  await ask(client, 'SET a 1');
  const replica = await opened.server({ log, 'replica-refuse-empty-master': value });
  replica.call('REPLICAOF', '127.0.0.1', master.port);
  const counts = [];
  for (const n of ['2', '3']) {
    await ask(client, 'CLIENT KILL TYPE replica');
    await ask(client, `SET a ${n}`);
    await expect
      .poll(() => replica.call('INFO', 'keyspace').includes('db0') && replica.call('GET', 'a'))
      .toBe(n);
    counts.push(warnings.filter((line) => line.includes('cannot protect this replica')).length);
  }
  return counts;
}

describe.skipIf(lacksSuccessors()).each(SUCCESSORS)('a replica of %s', (kind) => {
  test.each([0, 10])('saves its 1,000 keys when the master restarts and gets %i', async (count) => {
    const master = await TcpProcess.start(opened, kind, ['save ""', 'repl-diskless-sync-delay 1']);
    const write = (keys: number) =>
      master.client.pipeline(Array.from({ length: keys }, (_, i) => ['SET', `k${i}`, i]));
    const dir = opened.folder();
    const replica = await opened.start({
      dir,
      save: '3600 1',
      replicaof: `127.0.0.1 ${master.port}`,
    });
    await write(1000);
    await expect.poll(() => replica.ask('DBSIZE')).toBe(':1000');
    expect(existsSync(join(dir, 'dump.rdb.before-sync'))).toBe(false);
    await master.process.kill();
    await master.run();
    if (count > 0) await write(count);
    await expect.poll(() => replica.ask('DBSIZE')).toBe(`:${count}`);
    const copy = await opened.server({ dir, dbfilename: 'dump.rdb.before-sync' });
    expect(copy.call('DBSIZE')).toBe(1000);
  });

  test.each([
    ['restarted', [1, 1]],
    ['history', [0, 0]],
  ])('with %s has logged %j warnings after its first and second sync', async (value, counts) => {
    expect(await warningsUnder(await startSuccessor(opened, kind, []), value)).toEqual(counts);
  });
});

test('a replica of respd logs no warning', async () => {
  expect(await warningsUnder(await opened.server(), 'restarted')).toEqual([0, 0]);
});
