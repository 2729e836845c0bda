/** `pidfile`: a file that holds the process id while the server runs. */

import { unlinkSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { trySystem } from '../platform/try-system.js';
import type { Log } from '../server/api/log.js';
import { systemErrorText } from '../text/system-error.js';

export class PidFile {
  private written = false;

  constructor(
    private readonly path: string | undefined,
    private readonly log: Log,
  ) {}

  /** As in Redis, a failure to write it does not stop the server. */
  write(): void {
    if (this.path === undefined) return;
    try {
      writeFileSync(this.path, `${process.pid}\n`);
      this.written = true;
    } catch (error) {
      this.log.warning(
        `Failed to write PID file: ${systemErrorText(error)} (${resolve(this.path)})`,
      );
    }
  }

  remove(): void {
    if (!this.written) return;
    this.log.notice('Removing the pid file.');
    trySystem(() => unlinkSync(this.path!));
  }
}
