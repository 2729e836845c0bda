/** Sentinel's script execution and its config file. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../src/formats/disk.js';
import { replaceSmallFileLater } from '../../src/formats/small-file.js';
import { ScriptQueue } from '../../src/sentinel/script-queue.js';
import { failure } from '../support/memory-disk.js';
import { Opened } from '../support/opened.js';
import { Rig } from './rig.js';

const opened = new Opened();

test.each([
  ['exit 0', 1, []],
  ['exit 1', 10, ['-script-error /bin/sh 0 1']],
  ['exit 3', 1, ['-script-error /bin/sh 0 3']],
  ['exec sleep 60', 10, ['-script-error /bin/sh 9 0']],
])('a Sentinel script that does `%s` is run %i times', async (code, runs, errors) => {
  const rig = new Rig();
  const { view } = rig.state;
  const queue = new ScriptQueue(view, { values: { dir: opened.folder() } });
  if (code.startsWith('exit')) view.periods['script-max-runtime'] = Infinity;
  queue.add(['/bin/sh', '-c', code]);
  const [job] = queue.jobs;
  const waiting = () => {
    view.nowMs += 1e8;
    queue.tick();
    return queue.jobs.size;
  };
  await expect.poll(waiting, { interval: 2 }).toBe(0);
  expect([job.runs, rig.lines.filter((line) => line.includes('error'))]).toEqual([runs, errors]);
});

test('a bind-mounted sentinel.conf, which cannot be renamed over, is written in place', async () => {
  const dir = opened.folder();
  const path = join(dir, 'sentinel.conf');
  writeFileSync(path, 'the longer, old text');
  const rename = () => {
    throw failure('EBUSY');
  };
  expect(await replaceSmallFileLater({ ...nodeDisk, rename }, path, Buffer.from('new'))).toBe(
    'in place',
  );
  expect([readFileSync(path, 'utf8'), readdirSync(dir)]).toEqual(['new', ['sentinel.conf']]);
});
