/** Saves the server's present data before a restore changes it. */
import { dirname } from 'node:path';
import { nodeDisk } from '../../formats/disk.js';
import { dateNow } from '../../platform/timers.js';
import { optional } from '../../server/network/link.js';
import { requestRdb } from '../client/rdb-download.js';
import { saveOutput } from '../client/save-output.js';
import { RdbCheck } from '../tools/check-rdb/check.js';
import { UsageError } from '../usage-error.js';
import type { Report } from './report.js';
import type { Target } from './target.js';

/**
 * When it returns, the file has been verified, and survives a power failure.
 * @param path in a new directory
 * @returns the number of keys in the file
 */
export async function savePresentData(
  target: Target,
  path: string,
  { bar }: Report,
): Promise<number> {
  await optional(target.command('REPLCONF', 'capa', 'eof'));
  await optional(target.command('REPLCONF', 'rdb-only', 1));
  const { body, length } = await requestRdb(target.socket);
  const check = new RdbCheck({
    totalBytes: length,
    now: dateNow(),
    random: Math.random,
    onInfo() {},
  });
  async function* checked(): AsyncGenerator<Buffer> {
    let progress = 'more';
    bar.restart('Saving');
    for await (const chunk of body) {
      if (progress === 'more') progress = check.read(chunk);
      bar.show(check.keys / Math.max(target.keyCount, 1));
      yield chunk;
    }
    if (progress === 'more') progress = check.end();
    if (progress !== 'done')
      throw new UsageError(`The copy of the present data is unusable: ${check.faultText}.`);
  }
  await saveOutput(path, checked());
  nodeDisk.syncFolder(dirname(path));
  nodeDisk.syncFolder(dirname(dirname(path)));
  return check.keys;
}
