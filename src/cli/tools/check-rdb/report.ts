/**
 * Checks the RDB data at the start of an open file and prints the same report as redis-check-rdb,
 * byte for byte. It is also used for the RDB preamble of an AOF.
 *
 *     [offset 0] Checking RDB file dump.rdb
 *     [offset 26] AUX FIELD redis-ver = '7.2.6'
 *     --- RDB ERROR DETECTED ---
 *     [offset 211] Unexpected EOF reading RDB file
 *     [additional info] While doing: read-object-value
 *
 * The exception is that redis-check-rdb's source locations ("function at rdb.c:2203") are omitted.
 * Strings are latin1: one character per byte.
 */

import type { Disk } from '../../../formats/disk.js';
import { RdbFault } from '../../../formats/rdb/fault.js';
import { TYPE_NAMES } from '../../../formats/rdb/format.js';
import { TORN_STREAM_ADVICE } from '../../../formats/rdb/torn-stream.js';
import type { Doing } from '../../../formats/rdb/walker.js';
import { trySystem } from '../../../platform/try-system.js';
import { untilNul } from '../../../text/c-string.js';
import { RdbCheck } from './check.js';
import type { RdbSummary } from './summary.js';

const CHUNK_BYTES = 1024 * 1024;

/** The I/O that the check needs. */
export interface RdbCheckHost {
  readonly files: Pick<Disk, 'read' | 'size'>;
  /** Unix ms. */
  now(): number;
  /** Unpredictable random numbers in [0, 1). */
  random(): number;
  print(text: string): void;
  /** Receives the progress, from 0 to 1. */
  onProgress?: ((fraction: number) => void) | undefined;
}

/** The result of a check. */
export interface RdbReport {
  readonly isFine: boolean;
  /** The size of the RDB data, or the bytes read before the error. */
  readonly bytes: number;
  readonly version: number;
  readonly keys: number;
  readonly expires: number;
  readonly alreadyExpired: number;
  readonly checksum: RdbCheck['checksum'];
  readonly fault: RdbReportFault | undefined;
}

export interface RdbReportFault {
  readonly offset: number;
  readonly reason: string;
  readonly doing: Doing;
  readonly key: Buffer | undefined;
  readonly type: number;
  /** Advice for the user, if there is any. */
  readonly advice: string | undefined;
  /** The I/O error, if reading the file failed. */
  readonly cause: unknown;
}

/**
 * @param path latin1
 * @param summary collects statistics of the file's contents
 */
export function reportRdb(
  host: RdbCheckHost,
  fd: number,
  path: string,
  summary?: RdbSummary,
): RdbReport {
  const { print } = host;
  print(infoLine(0, `Checking RDB file ${path}`));
  const check = new RdbCheck({
    totalBytes: sizeOf(host, fd),
    now: host.now(),
    random: host.random,
    onInfo: (offset, text) => print(infoLine(offset, text)),
    ...(summary !== undefined && summaryHooks(summary)),
  });
  const cause = readAll(host, fd, check);
  const fault =
    check.fault === undefined && cause === undefined ? undefined : faultOf(check, cause);
  if (fault !== undefined) printFault(print, fault);
  else print(infoLine(check.offset, '\\o/ RDB looks OK! \\o/'));
  print(`[info] ${check.keys} keys read\n`);
  print(`[info] ${check.expires} expires\n`);
  print(`[info] ${check.alreadyExpired} already expired\n`);
  const { version, keys, expires, alreadyExpired, checksum, offset } = check;
  const isFine = fault === undefined;
  return { isFine, bytes: offset, version, keys, expires, alreadyExpired, checksum, fault };
}

function summaryHooks(summary: RdbSummary) {
  return {
    onAuxField: (name: string, value: string) => summary.addAuxField(name, value),
    onDatabase: (index: number) => summary.selectDatabase(index),
    onFunctions: () => void summary.libraries++,
    onKey: summary.addKey.bind(summary),
  };
}

function sizeOf({ files }: RdbCheckHost, fd: number): number {
  return trySystem(() => files.size(fd)) ?? 0;
}

/** @returns the I/O error, if reading failed */
function readAll({ files, onProgress }: RdbCheckHost, fd: number, check: RdbCheck): unknown {
  const total = check.totalBytes;
  const chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  for (let position = 0; ;) {
    let got = 0;
    let cause: unknown;
    try {
      got = files.read(fd, chunk, 0, CHUNK_BYTES, position);
    } catch (error) {
      cause = error;
    }
    position += got;
    if (total > 0) onProgress?.(position / total);
    const progress = got > 0 ? check.read(chunk.subarray(0, got)) : check.end();
    if (progress !== 'more') return cause;
  }
}

function faultOf(check: RdbCheck, cause: unknown): RdbReportFault {
  const { doing, fault, faultText, keyType } = check;
  const { isTornStream, key, offset } = fault ?? new RdbFault('');
  const advice = isTornStream ? TORN_STREAM_ADVICE : undefined;
  return { offset, reason: faultText, doing, key, type: keyType, advice, cause };
}

function printFault(print: (text: string) => void, fault: RdbReportFault): void {
  const { advice, doing, key, offset, reason, type } = fault;
  print('--- RDB ERROR DETECTED ---\n');
  print(infoLine(offset, reason));
  print(`[additional info] While doing: ${doing}\n`);
  if (key !== undefined) {
    print(`[additional info] Reading key '${untilNul(key.toString('latin1'))}'\n`);
  }
  if (type >= 0) {
    print(`[additional info] Reading type ${type} (${TYPE_NAMES[type] ?? 'unknown'})\n`);
  }
  if (advice !== undefined) print(`[additional info] ${advice}\n`);
}

function infoLine(offset: number, text: string): string {
  return `[offset ${offset}] ${text}\n`;
}
