/** The file of a full sync replaces the RDB file only if all of it has reached the disk. */
import { expect, test, vi } from 'vitest';
import { ReceivedFile } from '../../../src/replication/replica/receive-file.js';
import { FakeDisk, failure } from '../../formats/aof/fake-disk.js';

test.each(['before', 'after'])('an incremental fsync that fails %s the last one counts', (when) => {
  const disk = new FakeDisk();
  const file = new ReceivedFile(disk, '/temp.rdb', '/dump.rdb', false);
  const done = vi.fn();
  file.write(Buffer.alloc(8 * 1024 * 1024, 'REDIS0010'));
  const incremental = disk.laterSyncs.shift()!;
  if (when === 'before') incremental(failure('EIO'));
  file.finish(done);
  disk.finishSyncs();
  if (when === 'after') incremental(failure('EIO'));
  expect(done.mock.calls).toEqual([[expect.stringContaining('Input/output error')]]);
  expect(disk.paths()).toEqual([]);
});
