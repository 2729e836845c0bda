/**
 * respd-check-rdb: reads a whole RDB file and reports whether a server could load it.
 *
 *     respd-check-rdb [--summary|--json] FILE
 *
 * The output and exit codes (0 if valid, otherwise 1) match redis-check-rdb 7.2. `--summary` adds
 * statistics per type, and is the default on a terminal. `--json` prints the whole result as JSON
 * instead.
 */
import type { Disk } from '../../../formats/disk.js';
import { TYPE_NAMES } from '../../../formats/rdb/format.js';
import { systemErrorText } from '../../../text/system-error.js';
import { latin1Of } from '../texts.js';
import { type RdbReport, type RdbReportFault, reportRdb } from './report.js';
import { RdbSummary, textOf } from './summary.js';

/** The program's I/O, injected so that tests can replace it. Strings are latin1. */
export interface CheckRdbHost {
  readonly files: Pick<Disk, 'open' | 'read' | 'size' | 'close'>;
  readonly isTerminal: boolean;
  /** The version of respd. */
  version(): string;
  /** Unix ms. */
  now(): number;
  /** Unpredictable random numbers in [0, 1). */
  random(): number;
  print(text: string): void;
  printError(text: string): void;
  /** Receives the progress, from 0 to 1. */
  onProgress?(fraction: number): void;
}

const USAGE = 'Usage: respd-check-rdb [--summary|--json] <rdb-file-name>\n';

/**
 * @param args the arguments after the program name
 * @returns the exit code
 */
export function runCheckRdb(args: readonly string[], host: CheckRdbHost): number {
  const options = new Set<string>(args.filter((arg) => arg === '--json' || arg === '--summary'));
  const [path, ...others] = args.filter((arg) => !options.has(arg));
  if (path === undefined || others.length > 0) {
    host.printError(USAGE);
    return 1;
  }
  if (path === '-v' || path === '--version') {
    host.print(`respd-check-rdb ${host.version()}\n`);
    return 0;
  }
  if (options.has('--json')) return checkForProgram(path, host);
  const wantsSummary = options.has('--summary') || host.isTerminal;
  const summary = wantsSummary ? new RdbSummary() : undefined;
  const report = check(path, host, host.print, summary);
  for (const line of summary?.lines() ?? []) host.print(`${latin1Of(line)}\n`);
  return exitCode(report);
}

function checkForProgram(path: string, host: CheckRdbHost): number {
  const summary = new RdbSummary();
  const report = check(path, host, () => {}, summary);
  const { fault, isFine, ...facts } =
    report instanceof Error ? { isFine: false, fault: undefined } : report;
  const error =
    report instanceof Error ? { reason: systemErrorText(report) } : fault && faultToJson(fault);
  const json = { file: path, ok: isFine, ...facts, ...summary.toJson(), ...(error && { error }) };
  host.print(latin1Of(`${JSON.stringify(json, undefined, 2)}\n`));
  return exitCode(report);
}

function exitCode(report: RdbReport | Error): number {
  return report instanceof Error || !report.isFine ? 1 : 0;
}

/** @returns the report, or the error if the file cannot be opened */
function check(
  path: string,
  host: CheckRdbHost,
  print: (text: string) => void,
  summary: RdbSummary | undefined,
): RdbReport | Error {
  const { files, now, onProgress, random } = host;
  let fd: number;
  try {
    fd = files.open(path, 'read');
  } catch (error) {
    // redis-check-rdb prints only this line.
    print(`[offset 0] Checking RDB file ${latin1Of(path)}\n`);
    host.printError(latin1Of(`respd-check-rdb: ${path}: ${systemErrorText(error)}\n`));
    return error as Error;
  }
  try {
    const report = reportRdb(
      { files, now, onProgress, print, random },
      fd,
      latin1Of(path),
      summary,
    );
    const cause = report.fault?.cause;
    if (cause !== undefined) {
      host.printError(latin1Of(`respd-check-rdb: ${path}: ${systemErrorText(cause)}\n`));
    }
    return report;
  } finally {
    files.close(fd);
  }
}

function faultToJson(fault: RdbReportFault): object {
  const { advice, cause, doing, key, offset, reason, type } = fault;
  return {
    offset,
    reason,
    doing,
    ...(key !== undefined && { key: textOf(key) }),
    ...(type >= 0 && { type: TYPE_NAMES[type] ?? 'unknown' }),
    ...(advice !== undefined && { advice }),
    ...(cause !== undefined && { cause: systemErrorText(cause) }),
  };
}
