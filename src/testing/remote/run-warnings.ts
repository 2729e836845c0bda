/**
 * Warnings that appear once in a test run, however many workers find their cause. The first worker creates an empty
 * file in a temporary folder of the run. That is synchronous, because a runner may end a worker right after its last test.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { warnApplication } from '../../platform/guarded.js';
import { trySystem } from '../../platform/try-system.js';
import type { Descriptor } from './descriptor.js';

/**
 * @param run the first server of the run, if there is one yet
 * @param options `subject` tells apart the warnings of one code
 */
export function warnOncePerRun(
  run: Descriptor | undefined,
  message: string,
  { code, subject = '' }: { code: string; subject?: string },
): void {
  if (run === undefined || isFirst(run, code + encodeURIComponent(subject)))
    warnApplication(`${message} See docs/existing-suites.md in the respd package.`, code);
}

function isFirst(run: Descriptor, name: string): boolean {
  try {
    mkdirSync(folderOf(run), { recursive: true });
    writeFileSync(join(folderOf(run), name), '', { flag: 'wx' });
    return true;
  } catch (error) {
    // Without a temporary directory, each worker warns.
    return (error as NodeJS.ErrnoException).code !== 'EEXIST';
  }
}

/** Called by the owner of the server after a run. */
export function forgetWarnings(run: Descriptor): void {
  trySystem(() => rmSync(folderOf(run), { recursive: true, force: true }));
}

function folderOf({ secret }: Descriptor): string {
  return join(tmpdir(), `respd-warned-${createHash('sha256').update(secret).digest('hex')}`);
}
