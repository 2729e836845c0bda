/** A synchronous group beside servers that do not know groups: its files, its stream and its handshake. */
import { beforeAll, describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { findRedisServer } from '../support/real-redis.js';
import { lacksSuccessors, successorProgram } from '../support/redis-8-valkey.js';
import { say, text } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';
import { checkout, RELEASES } from './releases.js';

const opened = new Opened();
const path = checkout(RELEASES.find(({ version }) => version === '0.9.0')!.commit);
beforeAll(() => void execFileSync(process.execPath, [path('scripts/build.mjs'), '--no-types']));

async function pair(options = {}) {
  const start = (seat: number, more = {}) =>
    opened.start({ ...options, ...more, dir: opened.folder(), 'synchronous-group': `g ${seat} 2` });
  const master = await start(1);
  const second = await start(2, { replicaof: `127.0.0.1 ${master.port}` });
  await master.run('RPUSH l a', 'LLEN l');
  return { master, second };
}

describe.skipIf(lacksSuccessors()).each([
  ['respd 0.9.0', () => [process.execPath, path('dist/main.js')]],
  ['the Redis in PATH', () => [findRedisServer()!]],
  ['Redis 8.8', () => [successorProgram('REDIS_8_SERVER')]],
  ['Valkey', () => [successorProgram('VALKEY_SERVER')]],
])('%s', (_, command) => {
  const other = async (dir: string, ...args: string[]) =>
    (await opened.process(ServerProcess.other(command(), dir, ...args)))[0];
  // Debian's Redis 7.0 reads no later version.
  const FORMAT = { 'rdb-version': '10' };

  test.each([
    ['RDB files', 'no', { save: '60 1' }],
    ['AOFs', 'yes', { appendonly: true }],
    ['AOFs without a preamble', 'yes', { appendonly: true, 'aof-use-rdb-preamble': false }],
  ])("opens the members' %s", async (_, appendonly, options) => {
    const members = await pair({ ...FORMAT, ...options });
    const { master } = members;
    for (const { field, run } of appendonly === 'yes' ? Object.values(members) : []) {
      await run('BGREWRITEAOF');
      await expect.poll(() => field('aof_rewrite_in_progress')).toBe(0);
    }
    await master.run('RPUSH l b', 'LLEN l');
    for (const { dir, server } of Object.values(members)) {
      await server.close();
      const client = await other(dir!, '--appendonly', appendonly);
      expect(await say(client, 'LRANGE l 0 -1')).toBe('["a" "b"]');
    }
  });

  test('follows the master, but confirms nothing', async () => {
    const { master, second } = await pair({ ...FORMAT, 'repl-diskless-sync-delay': 0 });
    const replica = await other(opened.folder(), '--replicaof', '127.0.0.1', `${master.port}`);
    await master.run('RPUSH l b');
    await expect.poll(() => say(replica, 'LLEN l')).toBe(':2');
    await second.server.close();
    await expect
      .poll(master.info)
      .toMatch(/group_waiting:.*Seat 2 has not joined.*is not a member/);
  });

  test('as a master, does not replace the data of a member', async () => {
    const { second } = await pair();
    const port = await freePort();
    const master = await other(opened.folder(), '--port', `${port}`, '--bind', '127.0.0.1');
    await second.run(`REPLICAOF 127.0.0.1 ${port}`);
    await expect.poll(second.info).toContain('master_sync_error:The master is in no synchronous');
    expect(await second.ask('LLEN l')).toBe(':1');
    expect(await text(master, 'INFO stats')).toContain('sync_full:0');
  });
});
