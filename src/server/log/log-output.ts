/**
 * Writes the server log to standard output or to a file. The file is reopened for each line, so
 * that it can be rotated.
 *
 * Lines are written synchronously, so that none is lost in a crash. If a write fails (a slow pipe
 * reader, a full disk, a missing directory, no free descriptor), that line and later ones are
 * buffered in memory. They are retried several times per second and once more at exit. Logging
 * problems therefore never stop or block the server.
 */

import { closeSync, openSync, writeSync } from 'node:fs';
import { resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import { unpooled } from '../../datastructs/memory/own-bytes.js';
import { sleepSync } from '../../platform/sleep.js';
import { clearTimeout, setTimeout } from '../../platform/timers.js';
import { systemErrorText, wouldBlock } from '../../text/system-error.js';

const STDOUT = 1;
const STDERR = 2;
const RETRY_MS = 100;
/** The buffer limit in bytes. Further lines are dropped. */
export const WAITING_MAX_BYTES = 4 * 1024 * 1024;
/** How long to wait at exit for a reader that makes no progress. */
const EXIT_TIMEOUT_MS = 2000;
const EXIT_POLL_MS = 5;
/** Errors that mean the reader is gone for good. */
const GONE = ['EPIPE', 'EIO', 'ECONNRESET'];

export class LogOutput {
  private waiting: Buffer[] = [];
  private waitingBytes = 0;
  private lostLines = 0;
  /** The system error that made lines wait; undefined if the reader is merely slow. */
  private trouble: string | undefined = undefined;
  private timer: NodeJS.Timeout | undefined = undefined;
  private readonly path: string;

  /**
   * @param path '' for standard output, or for standard error with `usesStderr`
   * @param onBack called with a notice once the buffer has drained after an error or lost lines
   * @throws Error if the file cannot be opened for writing
   */
  constructor(
    path: string,
    private readonly onBack: (text: string) => void,
    private readonly usesStderr: boolean = false,
  ) {
    // Resolve the path now: the working directory may be removed and recreated.
    this.path = path === '' ? '' : resolve(path);
    if (path !== '') closeSync(openSync(path, 'a'));
  }

  write(line: string): void {
    const bytes = Buffer.from(line);
    if (this.waiting.length > 0) {
      this.keep(bytes);
      return;
    }
    const at = this.put(bytes);
    if (at < bytes.length) this.keep(bytes.subarray(at));
  }

  /** Writes as much of the buffer as possible. Called at process exit. */
  finish(): void {
    let idleSinceMs = performance.now();
    while (this.waiting.length > 0) {
      const before = this.waitingBytes;
      this.retry();
      if (this.trouble !== undefined) return;
      const now = performance.now();
      if (this.waitingBytes < before) idleSinceMs = now;
      else if (now - idleSinceMs > EXIT_TIMEOUT_MS) return;
      else sleepSync(EXIT_POLL_MS);
    }
  }

  private keep(bytes: Buffer): void {
    if (this.waitingBytes + bytes.length > WAITING_MAX_BYTES) {
      this.lostLines++;
      return;
    }
    this.waiting.push(unpooled(bytes));
    this.waitingBytes += bytes.length;
    this.timer ??= setTimeout(() => this.retry(), RETRY_MS).unref();
  }

  private retry(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    const bytes = this.waiting.length === 1 ? this.waiting[0]! : Buffer.concat(this.waiting);
    const rest = bytes.subarray(this.put(bytes));
    this.waiting = [];
    this.waitingBytes = 0;
    if (rest.length > 0) this.keep(rest);
    else this.back();
  }

  private back(): void {
    const { lostLines, trouble } = this;
    this.lostLines = 0;
    this.trouble = undefined;
    if (trouble === undefined && lostLines === 0) return;
    const why = trouble ?? 'its reader was too slow';
    this.onBack(`The server log was temporarily not writable: ${why}. Lines lost: ${lostLines}`);
  }

  /** @returns the number of bytes written */
  private put(bytes: Buffer): number {
    const isFile = this.path !== '';
    let at = 0;
    try {
      const fd = isFile ? openSync(this.path, 'a') : this.usesStderr ? STDERR : STDOUT;
      try {
        while (at < bytes.length) at += writeSync(fd, bytes, at);
      } finally {
        if (isFile) closeSync(fd);
      }
    } catch (error) {
      const { code = '' } = error as NodeJS.ErrnoException;
      if (!isFile && GONE.includes(code)) return bytes.length;
      if (!wouldBlock(error)) this.failed(systemErrorText(error));
    }
    return at;
  }

  private failed(why: string): void {
    const isKnown = this.trouble !== undefined;
    this.trouble = why;
    if (isKnown) return;
    const name = this.path === '' ? 'standard output' : this.path;
    try {
      writeSync(
        STDERR,
        `Can't write the server log to ${name}: ${why}. Buffering lines in memory.\n`,
      );
    } catch {
      // The failure is reported in the server log once that works again.
    }
  }
}
