/**
 * Decides when the cron of an idle server may slow down (`dynamic-hz`). Waking the process is nearly
 * all that such a server's CPU time is spent on.
 *
 * Any command restores the full rate, and so does work that continues without commands. Only the
 * program does this, because a library's host can change the data or the time without a command.
 */
import { IDLE_PERIOD_MS } from '../server/cron.js';
import type { Server } from './server.js';

export function slowCronWhenIdle(server: Server): void {
  const { clock, config, cron, keyspace } = server;
  const { onTurn } = clock;
  clock.onTurn = () => {
    cron.wake();
    onTurn();
  };
  let lastBytes = 0;
  cron.isIdle = () => {
    // Background work such as compaction shows as a change in memory.
    const bytes = keyspace.usedBytes + keyspace.capacityBytes;
    const isSteady = bytes === lastBytes;
    lastBytes = bytes;
    return isSteady && config.values['dynamic-hz'] && !hasPeers(server) && !hasWork(server);
  };
}

function hasPeers({ cluster, mode, replication }: Server): boolean {
  // The cluster bus has its own timer.
  if (cluster?.moves.isRunning) return true;
  return mode === 'sentinel' || replication.isPassive || replication.hasReplicas;
}

function hasWork({ clients, clock, databasesCron, keyspace }: Server): boolean {
  if (keyspace.isBeingSaved || clients.output.hasPending || databasesCron.maintenance.isReleasing)
    return true;
  if (databasesCron.compression?.isBusy) return true;
  const nextRunMs = clock.now() + IDLE_PERIOD_MS;
  return keyspace.databases.some(
    ({ content, dict, size }) =>
      dict.rehashAt >= 0 ||
      (size > 0 &&
        Math.min(content.expires.earliest(), content.fieldExpires.earliest()) <= nextRunMs),
  );
}
