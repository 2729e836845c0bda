/** A server follows its directory when that is renamed. Only Linux can tell a library where it went. */
import { mkdirSync, readdirSync, realpathSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { nodeDisk } from '../../src/formats/disk.js';
import { Opened } from '../support/opened.js';
import { passSeconds } from './pass-seconds.js';

const opened = new Opened();
let before: string;
let after: string;

beforeEach(() => {
  const parent = realpathSync(opened.folder());
  [before, after] = [join(parent, 'data'), join(parent, 'old')];
  mkdirSync(before);
});

describe.runIf(process.platform === 'linux')('after its directory has been moved, a server', () => {
  test.each([
    ['BGSAVE', 'before', false],
    ['BGSAVE', 'during', false],
    ['BGREWRITEAOF', 'before', true],
    ['BGREWRITEAOF', 'during', true],
  ])('completes a %s there, moved %s it', async (job, when, appendonly) => {
    const server = await opened.server({ dir: before, appendonly, clock: 'manual' });
    const client = opened.redis(server);
    const move = () => {
      renameSync(before, after);
      mkdirSync(before);
    };
    await client.set('k', 'v');
    if (when === 'before') move();
    else await client.config('SET', 'rdb-key-save-delay', '1000000');
    await client.call(job);
    if (when === 'during') {
      await expect.poll(() => readdirSync(before, { recursive: true }).join()).toContain('temp-');
      move();
    }
    const info = () => {
      server.advance(1000);
      return client.info('persistence');
    };
    await expect.poll(info).not.toMatch(/(bgsave|rewrite)_in_progress:1/);
    expect(await info()).not.toContain(':err');
    expect(await client.config('GET', 'dir')).toEqual(['dir', after]);
    expect(readdirSync(before)).toEqual([]);
    await server.close();
    expect((await opened.server({ dir: after, appendonly })).call('GET', 'k')).toBe('v');
  });

  test('finds its AOF and its lock there, without a lookup on the event loop', async () => {
    const { ask, info, server } = await opened.start({
      dir: before,
      appendonly: true,
      clock: 'manual',
    });
    const isFile = vi.spyOn(nodeDisk, 'isFile');
    opened.keep({ close: () => isFile.mockRestore() });
    renameSync(before, after);
    await passSeconds(server, 20);
    expect(await info()).toMatch(/aof_health:moved\s+aof_faults:0/);
    expect(isFile).not.toHaveBeenCalled();
    expect(await ask('SET k v')).toBe('+OK');
  });

  test.each([
    ['is moved back', () => renameSync(after, before)],
    ['is linked to its old path', () => symlinkSync(after, before)],
  ])('reports that until the directory %s', async (_, repair) => {
    const { info, server } = await opened.start({ dir: before, appendonly: true, clock: 'manual' });
    renameSync(before, after);
    await passSeconds(server, 2);
    expect(await info()).toContain('aof_health:moved');
    repair();
    await passSeconds(server, 2);
    expect(await info()).toContain('aof_health:ok');
  });

  test('saves nodes.conf there', async () => {
    const server = await opened.server({ dir: before, 'cluster-enabled': true });
    renameSync(before, after);
    expect(server.call('CLUSTER', 'SAVECONFIG')).toBe('OK');
    await server.close();
    expect(readdirSync(after)).toEqual(['nodes.conf']);
  });
});
