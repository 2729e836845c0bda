/** Writes a download to a file that the user has named. */
import { randomUUID } from 'node:crypto';
import { createWriteStream, statSync } from 'node:fs';
import { realpath, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { openNewFile } from '../../formats/new-file.js';

/** A regular file appears, or is replaced, only when it is complete: the old one may be a backup. */
export async function saveOutput(
  path: string,
  chunks: AsyncIterable<Buffer>,
  signal?: AbortSignal,
): Promise<void> {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats && !stats.isFile()) return pipeline(chunks, createWriteStream(path), { signal });
  const target = stats ? await realpath(path) : path;
  const temporary = join(dirname(target), `temp-export-${randomUUID()}`);
  const fd = openNewFile(temporary, 'wx', { like: target });
  try {
    await pipeline(chunks, createWriteStream(temporary, { fd, flush: true }), { signal });
    await rename(temporary, target);
  } finally {
    await rm(temporary, { force: true });
  }
}
