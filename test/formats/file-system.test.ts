/** Renaming a file that another program has open. Windows is imitated. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { renameFile } from '../../src/formats/file-system.js';
import { failure } from '../support/memory-disk.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

test.each([
  ['win32', 'EPERM', 9, 'new', 500],
  ['win32', 'EBUSY', 1, 'new', 1],
  ['win32', 'EACCES', 2, 'new', 5],
  ['win32', 'EPERM', 10, 'old', 500],
  ['win32', 'ENOSPC', 1, 'old', 0],
  ['linux', 'EPERM', 1, 'old', 0],
] as const)('on %s, %s for %i attempts leaves the %s file', (platform, code, count, kept, ms) => {
  const path = join(opened.folder(), 'dump.rdb');
  fs.writeFileSync(path, 'old');
  fs.writeFileSync(`${path}.tmp`, 'new');
  vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
  const wait = vi.spyOn(Atomics, 'wait').mockReturnValue('timed-out');
  const stub = vi.spyOn(fs, 'renameSync');
  for (let i = 0; i < count; i++) {
    stub.mockImplementationOnce(() => {
      throw failure(code);
    });
  }
  syncBuiltinESMExports();
  const rename = () => renameFile(`${path}.tmp`, path);
  if (kept === 'old') expect(rename).toThrow(code);
  else rename();
  expect(fs.readFileSync(path, 'utf8')).toBe(kept);
  expect(wait.mock.calls.reduce((sum, call) => sum + call[3]!, 0)).toBe(ms);
});
