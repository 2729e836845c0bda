/**
 * A node that `respd cluster` has started. All begin together, so that none finds another's port closed; and none
 * outlives that program, however it ends.
 *
 *     node ── listening ──>    <── begin ──    ── ready ──>    <── end ──
 */
import type { Server } from '../app/server.js';
import { setTimeout } from '../platform/timers.js';

/** The variable of the environment that tells it. */
export const LAUNCHED = 'RESPD_LAUNCHED';
const LOOK_MS = 10;

export function isLaunched(): boolean {
  return process.env[LAUNCHED] !== undefined && process.send !== undefined;
}

/** Resolves when all nodes listen. */
export function joinLauncher(server: Server): Promise<void> {
  let hasBegun = false;
  const end = () => {
    // It has not loaded its data, and must not save.
    if (!hasBegun) process.exit(0);
    // Its replicas end as well: they are not waited for.
    server.lifecycle.shutdownBySignal(['now', 'force']);
  };
  if (!process.connected) end();
  process.on('disconnect', end);
  tell('listening');
  return new Promise((resolve) => {
    process.on('message', (order) => {
      if (order === 'end') return end();
      hasBegun = true;
      resolve();
      tellWhenReady(server);
    });
  });
}

function tellWhenReady(server: Server): void {
  const { all, isUp, myself } = server.cluster!.state.view;
  const isListed = all.every(
    (node) => node === myself || node.isMaster || node.offset > 0 || !node.isWorking,
  );
  const isInSync = myself.isMaster || server.replication.master?.state === 'connected';
  if (isUp && isListed && isInSync) tell('ready');
  else setTimeout(() => tellWhenReady(server), LOOK_MS);
}

function tell(news: 'listening' | 'ready'): void {
  // If the launcher is gone, 'disconnect' says so.
  process.send!(news, () => {});
}
