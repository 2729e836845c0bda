/**
 * Signals, as Redis takes them.
 *
 * SIGTERM and SIGINT end the server as SHUTDOWN does, with the words of `shutdown-on-sigterm` and
 * `shutdown-on-sigint`. A SIGINT while that is under way ends the process at once.
 *
 * SIGHUP and SIGALRM do nothing. Nor do SIGQUIT and others, which end a Redis server unless whoever
 * started it has them ignored: Node.js forgets about that, and nobody shall lose data by it.
 */

import type { Server } from '../app/server.js';
import type { Log } from '../server/api/log.js';

const IGNORED = ['SIGHUP', 'SIGALRM'] as const;
const REFUSED = ['SIGQUIT', 'SIGUSR2', 'SIGVTALRM', 'SIGIO', 'SIGPWR', 'SIGXCPU'] as const;

export function handleSignals(server: Server, log: Log): void {
  const { config, lifecycle } = server;
  process.on('SIGINT', () => {
    if (lifecycle.isShutdownPending) {
      log.warning('You insist... exiting now.');
      lifecycle.abandon();
      process.exit(1);
    }
    logSignal('SIGINT');
    lifecycle.shutdownBySignal(config.values['shutdown-on-sigint']);
  });
  process.on('SIGTERM', () => {
    logSignal('SIGTERM');
    lifecycle.shutdownBySignal(config.values['shutdown-on-sigterm']);
  });
  const logSignal = (name: string) => {
    log.warning(
      server.loading.isActive
        ? 'Received shutdown signal during loading, scheduling shutdown.'
        : `Received ${name} scheduling shutdown...`,
    );
  };
  for (const name of IGNORED) process.on(name, () => {});
  for (const name of REFUSED) {
    process.on(name, () =>
      log.notice(`Received ${name}, which does nothing. SIGTERM ends the server.`),
    );
  }
}
