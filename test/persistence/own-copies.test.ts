/** What respd's own copies of the data take, and what a full disk's log says about them. */
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../src/formats/disk.js';
import { DiskCopies } from '../../src/persistence/own-copies.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const NAMES = {
  dbfilename: 'dump.rdb',
  appenddirname: 'appendonlydir',
  backupdirname: 'backupdir',
};

/** The files exist before the server starts. */
async function start(files: Record<string, number>, activeRescue?: string) {
  const dir = opened.folder();
  const write = (path: string, bytes: number) => {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), Buffer.alloc(bytes));
  };
  for (const [path, bytes] of Object.entries(files)) write(path, bytes);
  const writtenMs = Date.now();
  await expect.poll(() => Date.now() - writtenMs, { interval: 1 }).toBeGreaterThan(1);
  const config = { values: { ...NAMES, dir } };
  const copies = new DiskCopies({ config, disk: nodeDisk, activeRescue: () => activeRescue });
  return { copies, dir, write };
}

test('counts each kind, and nothing that the server or its user needs', async () => {
  const { copies, dir, write } = await start(
    {
      'dump.rdb': 1000,
      'my-backup.rdb': 1000,
      'appendonlydir/appendonly.aof.1.incr.aof': 1000,
      'rescue-appendonlydir-2/appendonly.aof.1.base.rdb': 1000,
      'dump.rdb.kept/0001/dump.rdb': 1,
      'dump.rdb.kept/0002/appendonlydir/appendonly.aof.1.base.rdb': 2,
      'rescue-appendonlydir-1/appendonly.aof.1.base.rdb': 10,
      'backupdir/appendonly.aof.1.base.rdb': 20,
      'temp-7.rdb': 100,
      'appendonlydir/temp-rewriteaof-bg-7.aof': 200,
    },
    'rescue-appendonlydir-2',
  );
  linkSync(join(dir, 'dump.rdb'), join(dir, 'dump.rdb.kept/0002/dump.rdb'));
  linkSync(join(dir, 'dump.rdb.kept/0001/dump.rdb'), join(dir, 'dump.rdb.kept/0002/again.rdb'));
  const startedMs = Date.now();
  await expect
    .poll(() => {
      write('temp-8.rdb', 1000);
      return nodeDisk.changedMs(join(dir, 'temp-8.rdb'));
    })
    .toBeGreaterThan(startedMs);
  expect(copies.measure()).toEqual({ kept: 3, rescue: 10, backup: 20, temp: 300 });
});

test.each([
  ['No space left on device', 2048, 3],
  ['Disk quota exceeded', 2048, 3],
  ['Permission denied', 2048, 2],
  ['No space left on device', 0, 2],
])('two warnings of "%s" beside %i bytes of copies give %i lines', async (error, bytes, count) => {
  const { copies, dir } = await start({ 'dump.rdb.kept/0001/dump.rdb': bytes });
  const lines: string[] = [];
  const log = copies.watching({ ...silentLog, warning: (line) => void lines.push(line) });
  for (let i = 0; i < 2; i++) log.warning(`Write error: ${error}`);
  expect(lines).toHaveLength(count);
  if (count === 3)
    expect(lines[1]).toContain(`take 2.00K in ${dir}. 2.00K is in dump.rdb.kept: delete that`);
});
