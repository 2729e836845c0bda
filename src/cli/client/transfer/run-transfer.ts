/** `--export`, `--import` and `--delete`. Reports go to standard error, because a file may be `-`. */
import { performance } from 'node:perf_hooks';
import { CommandError } from '../../../server/network/link.js';
import { ProgressBar } from '../../../text/progress-bar.js';
import { systemErrorText } from '../../../text/system-error.js';
import { TransferError } from '../../../transfer/peer.js';
import { UsageError } from '../../usage-error.js';
import { reportOf } from '../connection.js';
import type { ToolContext } from '../tools/tool.js';
import { runDelete } from './delete.js';
import { runExport } from './export.js';
import { runImport } from './import.js';
import { Servers } from './servers.js';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

const MODES = {
  export: { noun: 'export', label: 'Exporting', run: runExport },
  import: { noun: 'import', label: 'Importing', run: runImport },
  delete: { noun: 'deletion', label: 'Deleting', run: runDelete },
};

export async function runTransfer(context: ToolContext): Promise<number> {
  const { command, mode, transferFile } = context.options;
  const { stderr } = context.stdio;
  if (command.length > 0) throw new UsageError(`--${mode} takes no argument '${command[0]}'.`);
  const { label, noun, run } = MODES[mode as keyof typeof MODES];
  const bar = new ProgressBar(label, stderr, () => performance.now());
  const say = (line: string) => {
    bar.clear();
    stderr.write(`${line}\n`);
  };
  const servers = new Servers(context, say);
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
    if (signal.aborted) throw new UsageError(`The ${noun} was interrupted.`);
    if (error instanceof UsageError) throw error;
    throw new UsageError(`The ${noun} failed. ${reasonOf(error, transferFile)}`);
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
