/**
 * Warnings that appear once in a test run, however many workers find their cause. The first worker creates an empty
 * file in a temporary folder of the run. That is synchronous, because a runner may end a worker right after its last test.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { warnApplication } from '../../platform/guarded.js';
import { orNone } from '../../platform/or-none.js';
import type { Descriptor } from './descriptor.js';

/** @param run the first server of the run */
export function warnOncePerRun(run: Descriptor, code: string, message: string): void {
  try {
    mkdirSync(folderOf(run), { recursive: true });
    writeFileSync(join(folderOf(run), code), '', { flag: 'wx' });
  } catch (error) {
    // Without a temporary directory, each worker warns.
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return;
  }
  warnApplication(message, code);
}

/** Called by the owner of the server after a run. */
export function forgetWarnings(run: Descriptor): void {
  orNone(() => [rmSync(folderOf(run), { recursive: true, force: true })]);
}

function folderOf({ secret }: Descriptor): string {
  return join(tmpdir(), `respd-warned-${createHash('sha256').update(secret).digest('hex')}`);
}
