/** `--import`. */
import { createReadStream, statSync } from 'node:fs';
import { addAbortSignal } from 'node:stream';
import { utf8Stream } from '../../../text/plain-file.js';
import { checkExport, type ImportCounts, importKeys } from '../../../transfer/import-keys.js';
import { UsageError } from '../../usage-error.js';
import { keyList, keys, type Transfer } from './transfer.js';

export async function runImport({
  bar,
  options,
  say,
  servers,
  signal,
  stdio,
}: Transfer): Promise<number> {
  if (options.pattern !== undefined)
    throw new UsageError('--import takes no pattern. Choose the keys when you export them.');
  const path = options.transferFile;
  const open = () =>
    utf8Stream(addAbortSignal(signal, path === '-' ? stdio.stdin : createReadStream(path)));
  // A pipe can be read only once.
  const total = path !== '-' && statSync(path).isFile() ? await checkExport(open()) : 0;
  let last: ImportCounts | undefined;
  try {
    await importKeys(open(), (key) => servers.at(key), {
      replaces: options.replacesKeys,
      onProgress(counts) {
        last = counts;
        if (total > 0) bar.show((counts.imported + counts.skipped + counts.failed) / total);
      },
    });
  } finally {
    if (last !== undefined) say(importReport(last, options.db));
  }
  const evicted = await servers.evictedKeys();
  if (evicted > 0)
    say(
      `Warning: the server is full, and has evicted ${keys(evicted)} meanwhile. Imported keys may be among them.`,
    );
  return last!.failed > 0 ? 1 : 0;
}

function importReport(counts: ImportCounts, db: number): string {
  const { failed, failures, imported, skipped, skippedKeys } = counts;
  return [
    `Imported ${keys(imported)} into database ${db}.`,
    ...keyList(`Skipped ${keys(skipped)} that existed (see --replace):`, skipped, skippedKeys),
    ...keyList(`Failed to import ${keys(failed)}:`, failed, failures),
  ].join('\n');
}
