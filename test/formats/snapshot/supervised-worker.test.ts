/** A snapshot worker process that crashes. A shell script stands in for Node.js. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { nodeDisk } from '../../../src/formats/disk.js';
import { FrameSink } from '../../../src/formats/snapshot/frame-sink.js';
import { ProcessLauncher } from '../../../src/formats/snapshot/process-launcher.js';
import type { WorkerEnd } from '../../../src/formats/snapshot/worker-process.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

it.skipIf(process.platform === 'win32').each([
  ['before it is ready is replaced', '', { bytes: 5 }, ['dump.rdb']],
  [
    'later fails the save',
    'echo ready',
    { step: 'write', why: 'the worker exited with code 3' },
    [],
  ],
])('a worker that exits %s, and its stderr is logged', async (_, first, answer, files) => {
  const { execPath } = process;
  onTestFinished(() => {
    process.execPath = execPath;
  });
  process.execPath = join(opened.folder(), 'node');
  writeFileSync(process.execPath, `#!/bin/sh\n${first}\necho broken >&2\nexit 3\n`, {
    mode: 0o755,
  });
  const directory = opened.folder();
  const logged: string[] = [];
  const launcher = new ProcessLauncher({
    disk: nodeDisk,
    log: { warning: (text) => logged.push(text) },
  });
  const end = await new Promise<WorkerEnd>((onEnd) => {
    const worker = launcher.launch({
      onFailed() {},
      onReady: () => sink.end(Buffer.from('REDIS')),
      onEnd,
    });
    const sink = new FrameSink(worker.input, () => {});
    const options = { compresses: false, sums: false, syncs: false, hasChecksum: false, title: '' };
    sink.job({
      directory,
      temporary: ['temp-', '.rdb'],
      name: 'dump.rdb',
      headerBytes: 5,
      ...options,
    });
  });
  expect(end.answer).toEqual(answer);
  expect(readdirSync(directory)).toEqual(files);
  expect(logged.join('\n')).toMatch(/exited with code 3\nSnapshot worker: broken/);
});
