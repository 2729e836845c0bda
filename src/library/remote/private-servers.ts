/**
 * Lets a user of a shared folder learn that `respd --test-controls` serves it privately. That server
 * must not write to its fixture, so it leaves an empty file, named by its process ID, in a temporary
 * directory. Only a warning depends on it, so errors are ignored.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, realpathSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { orNone } from '../../platform/or-none.js';
import { processExists } from '../../platform/processes.js';

export function announcePrivateServer(dir: string): void {
  try {
    const folder = noticesOf(dir);
    const notice = join(folder, String(process.pid));
    mkdirSync(folder, { recursive: true });
    writeFileSync(notice, '', { flag: 'wx' });
    process.on('exit', () => orNone(() => [rmSync(notice), rmdirSync(folder)]));
  } catch {
    // There is no temporary directory, or it is read-only.
  }
}

export function privateServerWarning(dir: string): string | undefined {
  const pid = orNone(() => readdirSync(noticesOf(dir)).map(Number)).find(processExists);
  if (pid === undefined) return undefined;
  return (
    `Process ${pid} serves ${dir} privately, so this is a second server, with its own keys. ` +
    'To share one that saves nothing, start each user with: ' +
    `respd run --dir ${dir} --appendonly no -- COMMAND`
  );
}

function noticesOf(dir: string): string {
  const id = createHash('sha256').update(realpathSync(dir)).digest('hex');
  return join(tmpdir(), `respd-private-${id}`);
}
