/** The lines of INFO replication that only a replica has. */
import type { InfoContext, InfoLine } from './context.js';

export function* replicaLines({ clock, config, replication }: InfoContext): Generator<InfoLine> {
  const { applier, link } = replication;
  const { fullSync, master, state } = link;
  const { values } = config;
  const seconds = (ms: number | undefined) => (ms === undefined ? -1 : Math.floor(ms / 1000));
  const isUp = state === 'connected';
  yield ['master_host', master?.host ?? ''];
  yield ['master_port', master?.port ?? 0];
  yield ['master_link_status', isUp ? 'up' : 'down'];
  yield ['master_last_io_seconds_ago', isUp ? seconds(link.silentMs) : -1];
  yield ['master_sync_in_progress', state === 'sync' ? 1 : 0];
  const { position } = applier;
  yield ['slave_read_repl_offset', position === undefined ? NO_OFFSET : applier.readOffset];
  yield ['slave_repl_offset', position?.offset ?? NO_OFFSET];
  if (fullSync !== undefined) {
    const { readBytes, totalBytes } = fullSync;
    const percent = totalBytes === 0 ? 0 : (readBytes / totalBytes) * 100;
    yield ['master_sync_total_bytes', totalBytes];
    yield ['master_sync_read_bytes', readBytes];
    yield ['master_sync_left_bytes', totalBytes === 0 ? -readBytes : totalBytes - readBytes];
    yield ['master_sync_perc', percent.toFixed(2)];
    yield ['master_sync_last_io_seconds_ago', seconds(link.silentMs)];
  }
  const nowMs = clock.monotonicNow();
  const downMs = isUp || link.downSinceMs === undefined ? undefined : nowMs - link.downSinceMs;
  yield ['master_current_sync_attempts', link.currentAttempts];
  yield ['master_total_sync_attempts', link.totalAttempts];
  if (isUp) yield ['master_link_up_since_seconds', seconds(nowMs - link.upSinceMs)];
  else yield ['master_link_down_since_seconds', seconds(downMs)];
  yield ['total_disconnect_time_sec', seconds(link.pastDownMs + (downMs ?? 0))];
  const { command, count, isActive, resyncInMs } = applier.divergence;
  const priority = values['replica-priority'];
  yield ['slave_priority', isActive && priority !== 0 ? LAST_PRIORITY : priority];
  yield ['slave_read_only', values['replica-read-only'] ? 1 : 0];
  yield ['replica_announced', values['replica-announced'] ? 1 : 0];
  yield ['replica_diverged', isActive ? 1 : 0];
  yield ['replica_divergences', count];
  if (command === undefined) return;
  yield ['replica_diverged_command', command];
  yield ['replica_resync_in_seconds', Math.ceil(resyncInMs / 1000)];
}

/**
 * Sentinels promote the replica with the lowest priority first, and never one with 0. This is the
 * highest value that they parse.
 */
const LAST_PRIORITY = 2 ** 31 - 1;
/** The offset that Redis reports before a replica has ever synced. */
const NO_OFFSET = 1;
