/** Node.js I/O for the tools. Output is written synchronously, so that none is lost on exit. */

import { randomBytes } from 'node:crypto';
import { writeSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { ProgressBar } from '../../text/progress-bar.js';
import { wouldBlock } from '../../text/system-error.js';

const STDOUT = 1;
const STDERR = 2;

/** @param text latin1: one character per byte */
function printTo(fd: number, text: string): void {
  const bytes = Buffer.from(text, 'latin1');
  for (let at = 0; at < bytes.length;) {
    try {
      at += writeSync(fd, bytes, at);
    } catch (error) {
      // Retry for a slow reader; drop the output if the pipe is closed.
      if (!wouldBlock(error)) return;
    }
  }
}

/** A tool's output, with a progress bar that is cleared before each line is printed. */
export class ToolOutput {
  private readonly bar: ProgressBar;

  /** @param label the label of the progress bar, which is drawn on standard error */
  constructor(label: string) {
    const { columns, isTTY } = process.stderr;
    const write = (text: string): void => printTo(STDERR, text);
    this.bar = new ProgressBar(label, { columns, isTTY, write }, () => performance.now());
  }

  /** @param text latin1 */
  readonly print = (text: string): void => {
    this.bar.clear();
    printTo(STDOUT, text);
  };

  /** @param text latin1 */
  readonly printError = (text: string): void => {
    this.bar.clear();
    printTo(STDERR, text);
  };

  /** @param fraction the progress, from 0 to 1 */
  readonly progress = (fraction: number): void => this.bar.show(fraction);

  /** Removes the progress bar. */
  end(): void {
    this.bar.clear();
  }
}

/** A cryptographically random number in [0, 1). */
export function randomUnit(): number {
  return randomBytes(6).readUIntBE(0, 6) / 2 ** 48;
}
