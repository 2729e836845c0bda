/**
 * Exchanges data directories between respd and redis-server in both directions: dump.rdb, and the
 * AOF with and without an RDB preamble. Each server loads the other's files, and the check tools of
 * both accept them. The second server then rewrites the files, and the first loads the result.
 * Before 7.2, Redis formats scores differently in DEBUG DIGEST. With such a version only the first
 * server's digests, before and after, are compared.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { describeWithRedis, findRedisTool, redisVersion } from '../support/real-redis.js';
import { ask, type RespClient } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';
import { everything } from './data.js';

type Start = (dir: string, ...args: string[]) => ServerProcess;
const SIDES: readonly (readonly [string, Start, Start])[] = [
  ['Redis to respd', ServerProcess.redis, ServerProcess.respd],
  ['respd to Redis', ServerProcess.respd, ServerProcess.redis],
];
const DEBUG = ['--enable-debug-command', 'yes', '--save', ''];
const SAME_DIGEST = !/^7\.0\./.test(redisVersion() ?? '');
const AOF = ['--appendonly', 'yes', ...DEBUG];

describeWithRedis('data directories shared by respd and redis-server', () => {
  const opened = new Opened();

  async function fill(client: RespClient): Promise<void> {
    for (const { reply } of await client.pipeline(everything())) {
      expect(reply.kind).not.toBe('error');
    }
  }

  it.each(SIDES)(
    'the RDB file from SAVE and BGSAVE survives a round trip, %s',
    async (_, from, to) => {
      const dir = opened.folder();
      const [client, server] = await opened.process(from(dir, ...DEBUG));
      await fill(client);
      const digest = await ask(client, 'DEBUG DIGEST');
      const path = join(dir, 'dump.rdb');
      for (const save of ['SAVE', 'BGSAVE']) {
        rmSync(path, { force: true });
        await ask(client, save);
        if (save === 'BGSAVE') await server.logs(/Background saving terminated with success/);
        checkRdb(path);
        const [there, other] = await opened.process(to(opened.folder(), '--dir', dir, ...DEBUG));
        if (SAME_DIGEST) expect(await ask(there, 'DEBUG DIGEST')).toBe(digest);
        expect(await ask(there, 'SAVE')).toBe('+OK');
        await other.kill();
        const [back, again] = await opened.process(from(opened.folder(), '--dir', dir, ...DEBUG));
        expect(await ask(back, 'DEBUG DIGEST')).toBe(digest);
        await again.kill();
      }
    },
  );

  it('respd and Redis take turns at appending to one incr file, whose checksums stay valid', async () => {
    const dir = opened.folder();
    const { redis, respd } = ServerProcess;
    for (const [i, start] of [respd, redis, respd, redis, respd].entries()) {
      const [client, server] = await opened.process(start(dir, ...AOF));
      expect(await ask(client, 'INCR n')).toBe(`:${i + 1}`);
      await server.kill('SIGTERM');
      checkAof(join(dir, 'appendonlydir', 'appendonly.aof.manifest'));
    }
  });

  it('Redis loads an AOF that respd created from a Redis RDB file', async () => {
    const dir = opened.folder();
    const [client, redis] = await opened.process(ServerProcess.redis(dir, ...DEBUG));
    await fill(client);
    const digest = await ask(client, 'DEBUG DIGEST');
    expect(await ask(client, 'SAVE')).toBe('+OK');
    await redis.kill();
    const [there, respd] = await opened.process(ServerProcess.respd(dir, ...AOF));
    if (SAME_DIGEST) expect(await ask(there, 'DEBUG DIGEST')).toBe(digest);
    await ask(there, 'SET goes on');
    await ask(there, 'DEL goes');
    await respd.kill('SIGTERM');
    checkAof(join(dir, 'appendonlydir', 'appendonly.aof.manifest'));
    rmSync(join(dir, 'dump.rdb'));
    const [back] = await opened.process(ServerProcess.redis(dir, ...AOF));
    expect(await ask(back, 'DEBUG DIGEST')).toBe(digest);
  });

  it.each(
    SIDES.flatMap(([name, ...sides]) =>
      ['yes', 'no'].map((preamble) => [name, preamble, ...sides] as const),
    ),
  )(
    'the AOF survives a round trip, %s, with aof-use-rdb-preamble %s',
    async (_, preamble, from, to) => {
      const dir = opened.folder();
      const args = ['--aof-use-rdb-preamble', preamble, ...AOF];
      const [client, server] = await opened.process(from(dir, ...args));
      await fill(client);
      const before = await ask(client, 'DEBUG DIGEST');
      await ask(client, 'BGREWRITEAOF');
      await server.logs(/Background AOF rewrite finished successfully/);
      expect(await ask(client, 'INFO persistence')).toContain('aof_last_bgrewrite_status:ok');
      expect(await ask(client, 'DEBUG DIGEST')).toBe(before);
      const manifest = join(dir, 'appendonlydir', 'appendonly.aof.manifest');
      const base = `appendonly.aof.2.base.${preamble === 'yes' ? 'rdb' : 'aof'}`;
      expect(readFileSync(manifest, 'utf8')).toMatch(`file ${base} seq 2 type b\n`);
      await more(client);
      const digest = await ask(client, 'DEBUG DIGEST');
      // On SIGKILL with a slow disk, Redis can lose writes that it has not flushed.
      await server.kill('SIGTERM');
      checkAof(manifest);
      const [there, other] = await opened.process(to(dir, ...args));
      if (SAME_DIGEST) expect(await ask(there, 'DEBUG DIGEST')).toBe(digest);
      await ask(there, 'BGREWRITEAOF');
      await other.logs(/Background AOF rewrite finished successfully/);
      await ask(there, 'SET goes on');
      await ask(there, 'DEL goes');
      await other.kill('SIGTERM');
      checkAof(manifest);
      const [back] = await opened.process(from(dir, ...args));
      expect(await ask(back, 'DEBUG DIGEST')).toBe(digest);
    },
  );
});

/** Fills the incr file with transactions, writes to several databases and deletions. */
async function more(client: RespClient): Promise<void> {
  for (const request of [
    'MULTI',
    'INCR counter',
    'APPEND counter 7',
    'EXEC',
    'SELECT 3',
    'SET other database',
    'EXPIRE other 100000',
    'SELECT 0',
    'LPOP list:big',
    'SPOP set:table',
    'HDEL hash:big field:7',
    'XADD stream:big * a b',
    'XREADGROUP GROUP readers Carol COUNT 3 STREAMS stream:big >',
    'ZINCRBY zset:big 1.5 member:3',
    'GETEX string:1 PX 100000000',
    'RENAME string:2 renamed',
    'DEL list:wide',
  ]) {
    expect(await ask(client, request), request).not.toMatch(/^-|ERR/);
  }
}

/** Runs both check tools on a file. @throws if either exits with a nonzero code */
function checkRdb(path: string): void {
  expect(execFileSync(findRedisTool('redis-check-rdb')!, [path], UTF8)).toContain('RDB looks OK!');
  expect(execFileSync(process.execPath, [distFile('check-rdb.js'), path], UTF8)).toContain(
    'RDB looks OK!',
  );
}

function checkAof(path: string): void {
  const fine = 'All AOF files and manifest are valid';
  expect(execFileSync(findRedisTool('redis-check-aof')!, [path], UTF8)).toContain(fine);
  expect(execFileSync(process.execPath, [distFile('check-aof.js'), path], UTF8)).toContain(fine);
}

const UTF8 = { encoding: 'utf8' } as const;
