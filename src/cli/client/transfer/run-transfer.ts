/** `--export` and `--import`. Reports go to standard error, because the file may be `-`. */
import { randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream, statSync } from 'node:fs';
import { realpath, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { addAbortSignal } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { openNewFile } from '../../../persistence/new-file.js';
import { CommandError, optional } from '../../../server/network/link.js';
import { ProgressBar } from '../../../text/progress-bar.js';
import { systemErrorText } from '../../../text/system-error.js';
import { exportKeys, type Source } from '../../../transfer/export-keys.js';
import { checkExport, type ImportCounts, importKeys } from '../../../transfer/import-keys.js';
import { TransferError } from '../../../transfer/peer.js';
import { UsageError } from '../../usage-error.js';
import { reportOf } from '../connection.js';
import { patternOf } from '../tools/scan.js';
import type { ToolContext } from '../tools/tool.js';
import { Servers } from './servers.js';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

interface Transfer extends ToolContext {
  readonly servers: Servers;
  readonly signal: AbortSignal;
  readonly bar: ProgressBar;
  say(line: string): void;
}

export async function runTransfer(context: ToolContext): Promise<number> {
  const { command, mode, pattern, transferFile } = context.options;
  const { stderr } = context.stdio;
  if (command.length > 0) throw new UsageError(`--${mode} takes no argument '${command[0]}'.`);
  if (mode === 'import' && pattern !== undefined)
    throw new UsageError('--import takes no pattern. Choose the keys when you export them.');
  const [label, run] = mode === 'export' ? ['Exporting', runExport] : ['Importing', runImport];
  const bar = new ProgressBar(label, stderr, () => performance.now());
  const say = (line: string) => {
    bar.clear();
    stderr.write(`${line}\n`);
  };
  const servers = new Servers(context);
  const interruption = new AbortController();
  const { signal } = interruption;
  const interrupt = () => {
    interruption.abort();
    servers.close();
  };
  for (const name of SIGNALS) process.once(name, interrupt);
  try {
    return await run({ ...context, bar, say, servers, signal });
  } catch (error) {
    if (signal.aborted) throw new UsageError(`The ${mode} was interrupted.`);
    throw new UsageError(`The ${mode} failed. ${reasonOf(error, transferFile)}`);
  } finally {
    for (const name of SIGNALS) process.off(name, interrupt);
    bar.clear();
    servers.close();
  }
}

function reasonOf(error: unknown, file: string): string {
  if (error instanceof TransferError) return error.message;
  if (error instanceof CommandError) return reportOf(error);
  if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
  return `${file}: ${systemErrorText(error)}`;
}

function keys(count: number): string {
  return count === 1 ? '1 key' : `${count} keys`;
}

async function runExport({ bar, options, say, servers, signal, stdio }: Transfer): Promise<number> {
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
  let last = { exported: 0, vanished: 0 };
  const chunks = exportKeys(sources, {
    pattern: patternOf(options),
    onProgress(counts) {
      last = counts;
      if (total > 0) bar.show(counts.scanned / total);
    },
  });
  if (options.transferFile === '-') await pipeline(chunks, stdio.stdout, { end: false, signal });
  else await save(options.transferFile, chunks, signal);
  say(`Exported ${keys(last.exported)} from database ${options.db}.`);
  if (last.vanished > 0) say(`Deleted or expired during the export: ${keys(last.vanished)}.`);
  if (others.length > 0)
    say(`Other databases with keys: ${others.join(', ')}. Choose one with -n.`);
  return 0;
}

async function usedDatabases(sources: readonly Source[]): Promise<number[]> {
  const infos = await Promise.all(sources.map((one) => optional(one.command('INFO', 'keyspace'))));
  return [...new Set(infos.join('\n').match(/(?<=^db)\d+(?=:)/gm))].map(Number);
}

/** A regular file appears, or is replaced, only when it is complete. */
async function save(
  path: string,
  chunks: AsyncIterable<Buffer>,
  signal: AbortSignal,
): Promise<void> {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats && !stats.isFile()) return pipeline(chunks, createWriteStream(path), { signal });
  const target = stats ? await realpath(path) : path;
  const temporary = join(dirname(target), `temp-export-${randomUUID()}`);
  const fd = openNewFile(temporary, 'wx', { mode: 0o644, like: target });
  try {
    await pipeline(chunks, createWriteStream(temporary, { fd, flush: true }), { signal });
    await rename(temporary, target);
  } finally {
    await rm(temporary, { force: true });
  }
}

async function runImport({ bar, options, say, servers, signal, stdio }: Transfer): Promise<number> {
  const path = options.transferFile;
  const open = () => addAbortSignal(signal, path === '-' ? stdio.stdin : createReadStream(path));
  // A pipe can be read only once.
  const total = path !== '-' && statSync(path).isFile() ? await checkExport(open()) : 0;
  let last: ImportCounts | undefined;
  try {
    const { failed } = await importKeys(open(), (key) => servers.at(key), {
      replaces: options.replacesKeys,
      onProgress(counts) {
        last = counts;
        if (total > 0) bar.show((counts.imported + counts.skipped + counts.failed) / total);
      },
    });
    return failed > 0 ? 1 : 0;
  } finally {
    if (last !== undefined) say(importReport(last, options.db));
  }
}

function importReport(counts: ImportCounts, db: number): string {
  const { failed, failures, imported, skipped, skippedKeys } = counts;
  const list = (title: string, count: number, examples: string[]) =>
    count === 0
      ? []
      : [title, ...examples, ...(count > examples.length ? ['...'] : [])].join('\n  ');
  return [
    `Imported ${keys(imported)} into database ${db}.`,
    list(`Skipped ${keys(skipped)} that existed (see --replace):`, skipped, skippedKeys),
    list(`Failed to import ${keys(failed)}:`, failed, failures),
  ]
    .flat()
    .join('\n');
}
