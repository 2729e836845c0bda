/** As in Redis, an empty `dbfilename` is a file that does not exist and cannot be written. */
import { readdirSync, readlinkSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';

const opened = new Opened();

test.each([false, true])('the server starts, and saves fail: appendonly %s', async (appendonly) => {
  // A rename onto `dir` itself would replace a link.
  const target = opened.folder();
  const dir = join(opened.folder(), 'link');
  symlinkSync(target, dir);
  const options = { appendonly, dbfilename: '', dir, save: '' };
  const { ask, info, server } = await opened.start(options, ['INCR n', 'BGSAVE']);
  await expect.poll(info).toContain('rdb_last_bgsave_status:err');
  expect(await ask('SAVE')).toBe('-ERR');
  await server.close();
  expect(readlinkSync(dir)).toBe(target);
  expect(readdirSync(dir)).toEqual(appendonly ? ['appendonlydir'] : []);
  expect(await (await opened.start(options)).ask('INCR n')).toBe(appendonly ? ':2' : ':1');
});
