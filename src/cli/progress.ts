/** Progress bars for loading at startup and saving at shutdown, if standard error is a terminal. */

import { performance } from 'node:perf_hooks';
import type { Server } from '../app/server.js';
import type { ServerLog } from '../server/log/log.js';
import { ProgressBar } from '../text/progress-bar.js';

export function showProgress(server: Server, log: ServerLog): void {
  const terminal = process.stderr;
  if (terminal.isTTY !== true) return;
  let bar: ProgressBar | undefined;
  log.beforeLine = () => bar?.clear();
  const follow = (label: string) => (fraction: number) => {
    bar ??= new ProgressBar(label, terminal, () => performance.now());
    if (fraction < 1) bar.show(fraction);
    else {
      bar.clear();
      bar = undefined;
    }
  };
  server.persistence.dataLoading.onProgress = follow('Loading');
  server.persistence.finalSave.onProgress = follow('Saving');
}
