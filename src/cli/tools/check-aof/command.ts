/**
 * respd-check-aof: validates an AOF file, or all the files in a manifest, and can truncate an
 * incomplete tail left by a crash.
 *
 *     respd-check-aof [--fix|--truncate-to-timestamp SECONDS] [--summary] FILE
 *
 * The output and exit codes (0 if valid or repaired, otherwise 1) match redis-check-aof 7.2, except for
 * what only the checksum files show.
 * `--summary` adds statistics per command, and is the default on a terminal.
 */

import { dirname } from 'node:path';
import { AofError } from '../../../formats/aof/aof-error.js';
import { beginsWithRdb } from '../../../formats/aof/file-reader.js';
import { readManifest } from '../../../formats/aof/manifest-store.js';
import { manifestDamage } from '../../../formats/aof/mismatch.js';
import { MANIFEST_LINE_MAX, ManifestFault } from '../../../formats/aof/parse-manifest.js';
import type { Disk } from '../../../formats/disk.js';
import { trySystem } from '../../../platform/try-system.js';
import { systemErrorText } from '../../../text/system-error.js';
import { latin1Of, utf8Of } from '../texts.js';
import { CFile, parseLong } from './c-file.js';
import { CheckEnd, type CheckSession, checkFile, type FileResult } from './check-file.js';
import { CommandSummary } from './summary.js';

/** The program's I/O, injected so that tests can replace it. */
export interface CheckHost {
  readonly files: Disk;
  readonly isTerminal: boolean;
  /** Strings are latin1: one character per byte. */
  print(text: string): void;
  /** Reads the user's answer: its first byte, or '' if there is none. */
  ask(): string;
  checkRdb(fd: number, path: string): number | undefined;
  /** Formats a warning as in the server log, with pid and time. */
  logLine(text: string): string;
  /** Receives the progress through a file, from 0 to 1. */
  onProgress?(fraction: number): void;
}

const USAGE =
  'Usage: respd-check-aof [--fix|--truncate-to-timestamp $timestamp] [--summary] ' +
  '<file.manifest|file.aof>\n';
/** The minimum size of a file with an RDB preamble. */
const RDB_MIN_BYTES = 8;
const HASH = 35;

/**
 * @param args the arguments after the program name
 * @returns the exit code
 */
export function runCheckAof(args: readonly string[], host: CheckHost): number {
  try {
    const options = parseOptions(args, host);
    const summary = options.wantsSummary ? new CommandSummary() : undefined;
    const { fixes, timestamp } = options;
    const { files, print, ask, checkRdb } = host;
    const session: CheckSession = {
      files,
      fixes,
      timestamp,
      print,
      ask,
      summary,
      checkRdb,
      line: 1,
      onProgress: host.onProgress,
    };
    checkPath(session, latin1Of(options.path), host);
    for (const line of summary?.lines() ?? []) host.print(`${line}\n`);
    return 0;
  } catch (error) {
    if (error instanceof CheckEnd) return error.code;
    throw error;
  }
}

interface Options {
  readonly path: string;
  readonly fixes: boolean;
  readonly timestamp: bigint;
  readonly wantsSummary: boolean;
}

function parseOptions(all: readonly string[], host: CheckHost): Options {
  const args = all.filter((arg) => arg !== '--summary');
  const wantsSummary = args.length < all.length || host.isTerminal;
  const [first = '', second = '', third = ''] = args;
  if (args.length === 1) return { path: first, fixes: false, timestamp: 0n, wantsSummary };
  if (args.length === 2 && first === '--fix') {
    return { path: second, fixes: true, timestamp: 0n, wantsSummary };
  }
  if (args.length === 3 && first === '--truncate-to-timestamp') {
    const bytes = Buffer.from(second);
    const { value, end, isOutOfRange } = parseLong(bytes, 0);
    if (isOutOfRange || end < bytes.length) stop(host, 'Invalid timestamp, aborting...\n');
    return { path: third, fixes: false, timestamp: value, wantsSummary };
  }
  return stop(host, USAGE);
}

function stop(host: { print(text: string): void }, text: string): never {
  host.print(text);
  throw new CheckEnd(1);
}

/** @param path latin1, like all strings here */
function checkPath(session: CheckSession, path: string, host: CheckHost): void {
  if (isManifest(session, path)) {
    checkMultiPart(session, path, host);
    return;
  }
  const hasPreamble = isRdb(session, path);
  session.print('Start checking Old-Style AOF\n');
  const file = { name: path, path, isLast: true, hasPreamble };
  if (!report(session, checkFile(session, file), path, 'AOF')) throw new CheckEnd(1);
}

function checkMultiPart(session: CheckSession, path: string, host: CheckHost): void {
  session.print('Start checking Multi Part AOF\n');
  const damage = manifestDamage(session.files, utf8Of(path));
  if (damage !== undefined) stop(session, `${latin1Of(damage)}\n`);
  const manifest = loadManifest(session, utf8Of(path), host);
  const { base, incr } = manifest;
  let left = manifest.parts.length;
  let isValid = true;
  const check = (fileName: string, kind: string, hasPreamble: boolean): void => {
    const name = latin1Of(fileName);
    const file = { name, path: pathOf(path, fileName), isLast: --left === 0, hasPreamble };
    if (!report(session, checkFile(session, file), name, `${kind} AOF`)) isValid = false;
  };
  if (base !== undefined) {
    const hasPreamble = isRdb(session, pathOf(path, base.name));
    session.print(`Start to check BASE AOF (${hasPreamble ? 'RDB' : 'RESP'} format).\n`);
    check(base.name, 'BASE', hasPreamble);
  }
  if (incr.length > 0) session.print('Start to check INCR files.\n');
  for (const { name } of incr) check(name, 'INCR', false);
  if (!isValid) throw new CheckEnd(1);
  session.print('All AOF files and manifest are valid\n');
}

/** The path of a file listed in the manifest at `path`. */
function pathOf(path: string, name: string): string {
  return latin1Of(`${dirname(utf8Of(path))}/${name}`);
}

function loadManifest(session: CheckSession, path: string, host: CheckHost) {
  const logAll = (messages: readonly string[]): never => {
    for (const message of messages) session.print(`${host.logLine(message)}\n`);
    throw new CheckEnd(1);
  };
  try {
    const manifest = readManifest(session.files, path);
    return manifest instanceof ManifestFault ? logAll(manifest.messages) : manifest;
  } catch (error) {
    if (error instanceof AofError) return logAll(error.messages.map(latin1Of));
    throw error;
  }
}

/** @returns whether the file is valid now */
function report(session: CheckSession, result: FileResult, name: string, kind: string): boolean {
  switch (result) {
    case 'suspect':
      session.print(
        `${kind} ${name} is damaged or edited. Its commands are whole, so nothing is cut.\n`,
      );
      return false;
    case 'ok':
      session.print(`${kind} ${name} is valid\n`);
      break;
    case 'empty':
      session.print(`${kind} ${name} is empty\n`);
      break;
    case 'truncated to timestamp':
      session.print(`Successfully truncated AOF ${name} to timestamp ${session.timestamp}\n`);
      break;
    case 'truncated':
      session.print(`Successfully truncated AOF ${name}\n`);
      break;
  }
  return true;
}

// ------------------------------------------------------------------------------------- file kinds

/** Whether the first line that is not a comment starts with "file", as in a manifest. */
function isManifest(session: CheckSession, path: string): boolean {
  return withFile(session, path, (fd) => {
    const input = new CFile(session.files, fd);
    if (input.size === 0) return false;
    for (;;) {
      const line = readLine(session, input, path);
      if (line === undefined) return false;
      if (line[0] !== HASH) return line.toString('latin1', 0, 4) === 'file';
    }
  });
}

function readLine(session: CheckSession, input: CFile, path: string): Buffer | undefined {
  try {
    return input.line(MANIFEST_LINE_MAX + 1);
  } catch {
    return stop(session, `Cannot read file: ${path}\n`);
  }
}

function isRdb(session: CheckSession, path: string): boolean {
  const { files } = session;
  return withFile(session, path, (fd) => {
    // It fails for a directory, for example. The check of its commands reports the error.
    return trySystem(() => files.size(fd) >= RDB_MIN_BYTES && beginsWithRdb(files, fd)) ?? false;
  });
}

function withFile<T>(session: CheckSession, path: string, use: (fd: number) => T): T {
  const { files } = session;
  let fd: number;
  try {
    fd = files.open(utf8Of(path), 'read');
  } catch (error) {
    return stop(session, `Cannot open file ${path}: ${systemErrorText(error)}\n`);
  }
  try {
    return use(fd);
  } finally {
    files.close(fd);
  }
}
