/** What `respd restore` tells the user: lines on standard output, and a progress bar on a terminal. */
import { performance } from 'node:perf_hooks';
import { ProgressBar } from '../../text/progress-bar.js';
import type { Stdio } from '../client/stdio.js';

export class Report {
  readonly bar: ProgressBar;

  constructor(private readonly stdio: Stdio) {
    this.bar = new ProgressBar('', stdio.stderr, () => performance.now());
  }

  say(line: string): void {
    this.bar.clear();
    this.stdio.stdout.write(`${line}\n`);
  }

  warn(line: string): void {
    this.bar.clear();
    this.stdio.stderr.write(`Warning: ${line}\n`);
  }
}
