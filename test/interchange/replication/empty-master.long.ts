/** `replica-refuse-empty-master restarted` under a master that cannot say how it has started. */
import { describe, expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { lacksSuccessors, SUCCESSORS, startSuccessor } from '../../support/redis-8-valkey.js';
import { ask } from '../../support/resp-client.js';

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
