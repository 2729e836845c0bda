/** The shell that starts snapshot workers for a large server, when it is missing or broken. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { nodeDisk } from '../../../src/formats/disk.js';
import { ProcessLauncher } from '../../../src/formats/snapshot/process-launcher.js';
import { silentLog } from '../../../src/server/log/silent-log.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

it.skipIf(process.platform !== 'linux')(
  'a launcher shell that is missing or exits is tried only once per snapshot',
  async () => {
    const shell = join(opened.folder(), 'sh');
    const tries = `${shell}.tries`;
    const count = () => (existsSync(tries) ? readFileSync(tries, 'latin1').length : 0);
    const launcher = new ProcessLauncher({ disk: nodeDisk, log: silentLog }, shell);
    opened.keep({ close: () => launcher.stop() });
    const launch = () =>
      new Promise<void>((resolve) => {
        const worker = launcher.launch({ onFailed() {}, onReady() {}, onEnd: () => resolve() });
        worker.kill();
      });
    launcher.prepare(); // the shell does not exist yet
    writeFileSync(shell, `#!/bin/sh\nprintf . >>'${tries}'\n`, { mode: 0o755 });
    for (let i = 0; i < 5; i++) launcher.prepare();
    await launch();
    expect(count()).toBe(0);
    launcher.prepare(); // the shell exits at once
    await expect.poll(count).toBe(1);
    await launch();
    const tryAgain = () => {
      launcher.prepare();
      return count();
    };
    await expect.poll(tryAgain).toBe(2);
    for (let i = 0; i < 5; i++) launcher.prepare();
    await launch();
    expect(count()).toBe(2);
  },
);
