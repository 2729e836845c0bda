/** `--export`. */
import { pipeline } from 'node:stream/promises';
import { optional } from '../../../server/network/link.js';
import { quoteBytes } from '../../../text/quote.js';
import { rulesWarning } from '../../../transfer/compaction-rules.js';
import { exportKeys } from '../../../transfer/export-keys.js';
import type { Source } from '../../../transfer/sources.js';
import { saveOutput } from '../save-output.js';
import { patternOf } from '../tools/scan.js';
import { keys, type Transfer } from './transfer.js';

export async function runExport(transfer: Transfer): Promise<number> {
  const { bar, options, say, servers, signal, stdio } = transfer;
  if (options.hasReplacedPattern)
    say(
      `Warning: only the last pattern counts, which is ${quoteBytes(Buffer.from(options.pattern!))}.`,
    );
  const sources = await servers.sources();
  const others = (await usedDatabases(sources)).filter((db) => db !== options.db);
  let total = 0;
  for (const source of sources) {
    total += Number(await optional(source.command('DBSIZE')));
    // Reading every key would otherwise erase the order of eviction.
    await optional(source.command('CLIENT', 'NO-TOUCH', 'ON'));
    if (String(await optional(source.command('INFO', 'replication'))).includes('link_status:down'))
      say(
        'Warning: this replica is not connected to its master, so its data may be old or missing.',
      );
  }
  let last = { exported: 0, vanished: 0, withRules: 0 };
  const chunks = exportKeys(sources, {
    pattern: patternOf(options),
    onProgress(counts) {
      last = counts;
      if (total > 0) bar.show(counts.scanned / total);
    },
  });
  if (options.transferFile === '-') await pipeline(chunks, stdio.stdout, { end: false, signal });
  else await saveOutput(options.transferFile, chunks, signal);
  say(`Exported ${keys(last.exported)} from database ${options.db}.`);
  if (last.vanished > 0) say(`Deleted or expired during the export: ${keys(last.vanished)}.`);
  if (last.withRules > 0) say(`Warning: ${rulesWarning(last.withRules)}`);
  if (others.length > 0)
    say(`Other databases with keys: ${others.join(', ')}. Choose one with -n.`);
  return 0;
}

async function usedDatabases(sources: readonly Source[]): Promise<number[]> {
  const infos = await Promise.all(sources.map((one) => optional(one.command('INFO', 'keyspace'))));
  return [...new Set(infos.join('\n').match(/(?<=^db)\d+(?=:)/gm))].map(Number);
}
