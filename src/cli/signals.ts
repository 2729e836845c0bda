/**
 * Signal handling, as in Redis.
 *
 * SIGTERM and SIGINT act like SHUTDOWN, with the options in `shutdown-on-sigterm` and
 * `shutdown-on-sigint`. A SIGINT during a shutdown ends the process at once, unless it is a launcher's
 * copy of the first signal (repeated-signal.ts).
 *
 * SIGHUP and SIGALRM are ignored. So are SIGQUIT and a few others, with a log line. They would end
 * a Redis server unless its parent had set them to be ignored. Node.js resets that disposition at
 * startup, and no data should be lost because of it.
 *
 * One exception: `npx respd` and `npm start` end with their terminal, like other development tools.
 *
 * Windows has no SIGTERM. There, closing the console (SIGHUP) and Ctrl-Break (SIGBREAK) take its
 * place.
 */

import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';
import type { Server } from '../app/server.js';
import { onDemand } from '../platform/on-demand.js';
import { setInterval } from '../platform/timers.js';
import type { Log } from '../server/api/log.js';
import type { ShutdownWord } from '../server/lifecycle.js';
import { onParentExit } from './parent-watch.js';
import { COPY_WINDOW_MS, RepeatedSignal } from './repeated-signal.js';

const IS_WINDOWS = process.platform === 'win32';
const TERMINATING = IS_WINDOWS ? ['SIGTERM', 'SIGHUP', 'SIGBREAK'] : ['SIGTERM'];
const IGNORED = IS_WINDOWS ? [] : ['SIGHUP', 'SIGALRM'];
const REFUSED = ['SIGQUIT', 'SIGUSR2', 'SIGVTALRM', 'SIGIO', 'SIGPWR', 'SIGXCPU'] as const;
const SHUTDOWN_RETRY_MS = 100;

/** `--exit-with-parent`: the parent's end acts like SIGTERM, but a failed save does not cancel it. */
export function exitWithParent({ config, lifecycle, log }: Server): void {
  const shutDown = (): void =>
    lifecycle.shutdownBySignal([...config.values['shutdown-on-sigterm'], 'force']);
  onDemand(onParentExit)(() => {
    log.warning('The parent process has ended, scheduling shutdown...');
    shutDown();
    // The request is ignored during another shutdown, which may still fail.
    setInterval(shutDown, SHUTDOWN_RETRY_MS).unref();
  });
}

export function handleSignals(server: Server, log: Log): void {
  const { config, lifecycle } = server;
  const repeatedSignal = new RepeatedSignal();
  const shutDown = (name: string, words: readonly ShutdownWord[]) => {
    logSignal(name);
    if (!lifecycle.isShutdownPending) repeatedSignal.begin();
    lifecycle.shutdownBySignal(words);
  };
  process.on('SIGINT', () => {
    if (!lifecycle.isShutdownPending) shutDown('SIGINT', config.values['shutdown-on-sigint']);
    else if (repeatedSignal.isSeparate) {
      log.warning('You insist... exiting now.');
      lifecycle.abandon();
      process.exit(1);
    } else {
      log.notice(
        `Already shutting down. To exit without saving, press Ctrl-C again after ${COPY_WINDOW_MS / 1000} seconds.`,
      );
    }
  });
  for (const name of TERMINATING) {
    process.on(name, () => shutDown(name, config.values['shutdown-on-sigterm']));
  }
  const logSignal = (name: string) => {
    log.warning(
      server.loading.isActive
        ? 'Received shutdown signal during loading, scheduling shutdown.'
        : `Received ${name} scheduling shutdown...`,
    );
  };
  for (const name of IGNORED) process.on(name, () => {});
  if (!IS_WINDOWS) {
    onTerminalClosed(() => {
      if (process.env['npm_execpath']) shutDown('SIGHUP', config.values['shutdown-on-sigterm']);
    });
  }
  for (const name of REFUSED) {
    process.on(name, () =>
      log.notice(`Received ${name}, which is ignored. Send SIGTERM to stop the server.`),
    );
  }
}

/** A SIGHUP alone proves nothing: it may come from `kill`. Under `nohup` or as a daemon, there is no terminal to lose. */
function onTerminalClosed(callback: () => void): void {
  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  const closed = (): number[] => terminals.filter((fd) => !isatty(fd));
  process.on('SIGHUP', () => closed().length > 0 && callback());
  // At exit, Node.js restores the mode of each terminal, and aborts if that fails.
  process.once('exit', () => {
    for (const fd of closed()) closeSync(fd);
  });
}
