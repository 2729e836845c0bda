/** Linux ignores the bit of O_EXLOCK, and so can play a Mac whose file system locks nothing. */
import { closeSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type OpenedLock, openLock } from '../../src/formats/kernel-lock.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

test.each([
  ['with', process.env['PATH']],
  ['without', '/nonexistent'],
])('a file counts as locked exactly if a rival is refused, %s flock(1)', (_, PATH) => {
  const path = join(opened.folder(), 'a.lock');
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  vi.stubEnv('PATH', PATH);
  onTestFinished(() => {
    platform.mockRestore();
    vi.unstubAllEnvs();
  });
  const holder = openLock(path) as OpenedLock;
  const rival = openLock(path);
  for (const file of [holder, rival]) if (file !== 'busy') closeSync(file.fd);
  expect(holder.isLocked).toBe(rival === 'busy');
});
