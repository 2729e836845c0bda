/**
 * The node's side of `respd cluster`. All nodes start their bus together, so that none finds
 * another's port closed. No node outlives the launcher, however that ends. The IPC messages:
 *
 *     node ── listening ──>    <── begin ──    ── ready ──>    <── end ──
 */
import type { Server } from '../app/server.js';
import { setTimeout } from '../platform/timers.js';

/** The environment variable that marks such a node. */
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
    // Its replicas are stopping too, so do not wait for them.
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
  // If the launcher is gone, the 'disconnect' event handles it.
  process.send!(news, () => {});
}
