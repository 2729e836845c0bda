/**
 * A full disk and an unwritable directory: the save fails, the server log and INFO report it, and
 * the server keeps serving, as Redis does.
 * A file size limit (ulimit -f, which the worker inherits) simulates the full disk. The unwritable
 * directory is /sys, where not even root can create files.
 */
import { existsSync, readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { Opened } from '../support/opened.js';
import { programInPath } from '../support/programs.js';
import { lacks } from '../support/requirements.js';
import type { RespClient } from '../support/resp-client.js';
import { ask } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';

/** In units of 512 bytes; a soft limit, which can be lifted. */
const LIMIT = '-Sf 2000';
const LIMIT_BYTES = 2000 * 512;
const VALUE = 'x'.repeat(20_000);
/** Keeps compression from shrinking the values below the limit. */
const NO_COMPRESSION = ['--rdbcompression', 'no'];
const UNWRITABLE = '/sys';
const LIMITED = process.platform === 'linux';

describe.skipIf(!LIMITED || lacks(programInPath('prlimit')))('a server that cannot write', () => {
  const opened = new Opened();

  const info = (client: RespClient) => ask(client, 'INFO persistence');

  async function fill(client: RespClient, values: number): Promise<void> {
    const requests = Array.from({ length: values }, (_, i) => ['SET', `big:${i}`, VALUE]);
    for (const { reply } of await client.pipeline(requests)) expect(reply.kind).toBe('status');
  }

  it('BGSAVE on a full disk fails, and writes are refused until one succeeds', async () => {
    const dir = opened.folder();
    const [client, server] = await opened.process(
      ServerProcess.limited(LIMIT, dir, '--save', '3600 1000000', ...NO_COMPRESSION),
    );
    await ask(client, 'SET small value');
    expect(await ask(client, 'SAVE')).toBe('+OK');
    await fill(client, 60);
    await ask(client, 'BGSAVE');
    await server.logs(/Background saving error/);
    expect(server.output).toMatch(/Write error .*File too large/i);
    expect(await info(client)).toContain('rdb_last_bgsave_status:err');
    expect(await ask(client, 'SET a b')).toMatch(/^-MISCONF /);
    expect(await ask(client, 'GET small')).toBe('"value"');
    expect(await ask(client, 'SAVE')).toMatch(/^-ERR/);
    // The previous RDB file is intact, and no temporary file remains.
    expect(readdirSync(dir).filter((name) => name.startsWith('temp'))).toEqual([]);
    const [other] = await opened.process(
      ServerProcess.respd(opened.folder(), '--dir', dir, '--save', ''),
    );
    expect(await ask(other, 'DBSIZE')).toBe(':1');
    await ask(client, 'CONFIG SET stop-writes-on-bgsave-error no');
    expect(await ask(client, 'FLUSHALL')).toBe('+OK');
    await ask(client, 'CONFIG SET stop-writes-on-bgsave-error yes');
    await ask(client, 'BGSAVE');
    await server.logs(/Background saving terminated with success/);
    expect(await info(client)).toContain('rdb_last_bgsave_status:ok');
    expect(await ask(client, 'SET a b')).toBe('+OK');
  });

  it('BGREWRITEAOF on a full disk fails, and nothing is lost', async () => {
    const dir = opened.folder();
    const aof = ['--appendonly', 'yes', '--save', '', ...NO_COMPRESSION];
    const [client, server] = await opened.process(ServerProcess.limited(LIMIT, dir, ...aof));
    // A dataset above the limit, created by a small AOF.
    await ask(client, `SET big ${VALUE}`);
    for (let i = 0; i < 60; i++) await ask(client, `COPY big big:${i}`);
    await ask(client, 'BGREWRITEAOF');
    await server.logs(/Background AOF rewrite terminated/);
    expect(await info(client)).toContain('aof_last_bgrewrite_status:err');
    expect(await info(client)).toContain('aof_last_write_status:ok');
    expect(await ask(client, 'SET after failure')).toBe('+OK');
    await server.kill();
    const [again, healed] = await opened.process(ServerProcess.respd(dir, ...aof));
    expect(await ask(again, 'DBSIZE')).toBe(':62');
    expect(await ask(again, 'GET after')).toBe('"failure"');
    await ask(again, 'BGREWRITEAOF');
    await healed.logs(/Background AOF rewrite finished successfully/);
    expect(await info(again)).toContain('aof_last_bgrewrite_status:ok');
  });

  it('an AOF write on a full disk causes MISCONF errors until there is space again', async () => {
    const dir = opened.folder();
    const aof = ['--appendonly', 'yes', '--save', '', '--appendfsync', 'everysec'];
    // With compression, a rewrite would fit and end the error early.
    const [client, server] = await opened.process(
      ServerProcess.limited(LIMIT, dir, ...aof, ...NO_COMPRESSION),
    );
    let acknowledged = 0;
    let answer = '';
    for (; acknowledged < 100; acknowledged++) {
      answer = await ask(client, `SET big:${acknowledged} ${VALUE}`);
      if (answer !== '+OK') break;
    }
    expect(answer).toMatch(
      /^-MISCONF Errors writing to the AOF file: (File too large|No space left on device)/,
    );
    expect(acknowledged * VALUE.length).toBeGreaterThan(LIMIT_BYTES / 2);
    expect(await info(client)).toContain('aof_last_write_status:err');
    expect(server.output).toMatch(/(Short write|Error writing) .*AOF file/);
    expect(await ask(client, 'GET big:0')).toBe(`"${VALUE}"`);
    execFileSync('prlimit', ['--pid', String(server.pid), '--fsize=unlimited']);
    await server.logs(/AOF health is 'ok' again/);
    expect(await ask(client, 'SET room again')).toBe('+OK');
    expect(await info(client)).toContain('aof_last_write_status:ok');
    await server.kill();
    const [again] = await opened.process(ServerProcess.respd(dir, ...aof));
    for (let i = 0; i < acknowledged - 1; i++) {
      expect(await ask(again, `EXISTS big:${i}`), `big:${i}`).toBe(':1');
    }
    expect(await ask(again, 'GET room')).toBe('"again"');
  });

  it('with appendfsync always, a full disk makes the server exit without losing acknowledged writes', async () => {
    const dir = opened.folder();
    const aof = ['--appendonly', 'yes', '--save', '', '--appendfsync', 'always'];
    const [client, server] = await opened.process(ServerProcess.limited(LIMIT, dir, ...aof));
    let acknowledged = 0;
    try {
      for (; acknowledged < 100; acknowledged++) {
        expect(await ask(client, `SET big:${acknowledged} ${VALUE}`)).toBe('+OK');
      }
    } catch (error) {
      expect(String(error)).toMatch(/closed|ECONNRESET/);
    }
    expect(await server.ended).toEqual({ code: 1, signal: null });
    expect(server.output).toMatch(/Can't recover from AOF write error when the AOF fsync policy/);
    expect(acknowledged * VALUE.length).toBeGreaterThan(LIMIT_BYTES / 2);
    const [again] = await opened.process(ServerProcess.respd(dir, ...aof));
    for (let i = 0; i < acknowledged; i++) {
      expect(await ask(again, `EXISTS big:${i}`), `big:${i}`).toBe(':1');
    }
  });

  it.skipIf(lacks({ isMet: existsSync(UNWRITABLE), needs: `${UNWRITABLE} to be mounted` }))(
    'an unwritable dir fails SAVE, BGSAVE and BGREWRITEAOF',
    async () => {
      const dir = opened.folder();
      const [client, server] = await opened.process(
        ServerProcess.respd(
          dir,
          ...['--appendonly', 'yes', '--save', '', '--enable-protected-configs', 'yes'],
        ),
      );
      await ask(client, 'SET a b');
      expect(await ask(client, `CONFIG SET dir ${UNWRITABLE}`)).toBe('+OK');
      expect(await ask(client, 'SAVE')).toMatch(/^-ERR/);
      await ask(client, 'BGSAVE');
      await server.logs(/Background saving error/);
      expect(await info(client)).toContain('rdb_last_bgsave_status:err');
      await ask(client, 'BGREWRITEAOF');
      await expect.poll(() => info(client)).toContain('aof_last_bgrewrite_status:err');
      expect(server.output).toMatch(/(Permission denied|No such file or directory|not permitted)/);
      expect(await ask(client, 'SET c d')).toBe('+OK');
      expect(await info(client)).toContain('aof_last_write_status:ok');
      await server.kill();
      const [again] = await opened.process(ServerProcess.respd(dir, '--appendonly', 'yes'));
      expect(await ask(again, 'DBSIZE')).toBe(':2');
    },
  );
});
