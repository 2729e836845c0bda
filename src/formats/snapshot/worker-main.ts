/**
 * The entry point of the snapshot worker process. It reads frames from stdin, and writes its result
 * to stdout (see frames.ts).
 *
 * It uses blocking system calls, with no event loop or streams, so it needs little more than two
 * buffers. End of input means that the server is gone.
 */

import { readSync, writeFileSync, writeSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { withView } from '../../datastructs/memory/views.js';
import { sleepSync } from '../../platform/sleep.js';
import { trySystem } from '../../platform/try-system.js';
import { wouldBlock } from '../../text/system-error.js';
import { nodeDisk } from '../disk.js';
import {
  FRAME_HEAD_BYTES,
  FRAME_MAX_BYTES,
  FRAME_MAX_PLACES,
  FrameKind,
  READY,
  type SaveAnswer,
  type SaveJob,
} from './frames.js';
import { SaveWorker } from './save-worker.js';

const INPUT = 0;
const OUTPUT = 1;
/** The retry delay in ms if stdin is non-blocking. */
const RETRY_MS = 2;
const LOWER_PRIORITY = 5;
const LOWEST_PRIORITY = 19;
/** The scheduling priority of this process's session (its autogroup), on Linux. */
const SESSION_PRIORITY = '/proc/self/autogroup';

const head = new Int32Array(FRAME_HEAD_BYTES / 4);
const headBytes = new Uint8Array(head.buffer);
const places = new Int32Array(FRAME_MAX_PLACES);
const placeBytes = new Uint8Array(places.buffer);
const payload = withView(Buffer.allocUnsafeSlow(FRAME_MAX_BYTES));

/** @returns false at the end of the input */
function readWhole(into: Uint8Array, len: number): boolean {
  for (let at = 0; at < len;) {
    const n = readSome(into, at, len - at);
    if (n === 0) return false;
    at += n;
  }
  return true;
}

function readSome(into: Uint8Array, at: number, len: number): number {
  for (;;) {
    try {
      return readSync(INPUT, into, at, len, null);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'EAGAIN') return 0;
      waitToRetry();
    }
  }
}

function writeLine(text: string): void {
  const line = Buffer.from(`${text}\n`);
  for (let at = 0; at < line.length;) {
    try {
      at += writeSync(OUTPUT, line, at);
    } catch (error) {
      if (!wouldBlock(error)) throw error;
      waitToRetry();
    }
  }
}

function waitToRetry(): void {
  sleepSync(RETRY_MS);
}

/** Makes a directory the working one, so that the save follows it if it is moved. @returns its path */
function enter(directory: string): string {
  try {
    process.chdir(directory);
    return '.';
  } catch {
    // The save fails, with the reason.
    return directory;
  }
}

/** Processes all frames. @returns the result, or undefined if the server is gone */
function work(): SaveAnswer | undefined {
  let worker: SaveWorker | undefined;
  while (readWhole(headBytes, FRAME_HEAD_BYTES)) {
    const kind = head[0]!;
    const placeCount = head[1]!;
    const len = head[2]!;
    if (!readWhole(placeBytes, placeCount * 4) || !readWhole(payload, len)) break;
    if (kind === FrameKind.Job) {
      const job = JSON.parse(payload.toString('utf8', 0, len)) as SaveJob;
      process.title = job.title;
      worker = new SaveWorker({ ...job, directory: enter(job.directory) }, nodeDisk, process.pid);
      // If the server is gone, the next read detects that and the file is deleted.
      if (worker.failure === undefined) trySystem(() => writeLine(READY));
    } else if (kind === FrameKind.Data) worker!.data(payload, 0, len, places, placeCount);
    else return worker!.finish(payload.subarray(0, len));
    // Report a failure at once, so that the server stops sending.
    if (worker?.failure !== undefined) return worker.failure;
  }
  worker?.abandon();
  return undefined;
}

/**
 * Lowers this process's priority, so that the server's clients come first on a machine with few
 * cores.
 *
 * With autogroups, Linux shares the CPU equally between sessions, and nice values count only within
 * one. This process has its own session, so the session's priority is set too. Without autogroups,
 * as in containers, the process's nice value counts.
 */
function stepBack(): void {
  const priority = Math.min(getPriority() + LOWER_PRIORITY, LOWEST_PRIORITY);
  trySystem(() => setPriority(priority));
  trySystem(() => writeFileSync(SESSION_PRIORITY, String(priority)));
}

// Without a handler, SIGUSR1 starts Node's debugger.
process.on('SIGUSR1', () => {});
stepBack();
const answer = work();
if (answer !== undefined) writeLine(JSON.stringify(answer));
process.exitCode = answer !== undefined && 'bytes' in answer ? 0 : 1;
