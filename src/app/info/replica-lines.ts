/** The lines of INFO replication that only a replica has. */
import { asInfoText, type InfoContext, type InfoLines } from './context.js';

export function replicaLines(out: InfoLines, { clock, config, replication }: InfoContext): void {
  const { applier, guard, link } = replication;
  const { fullSync, master, state } = link;
  const { values } = config;
  const seconds = (ms: number | undefined) => (ms === undefined ? -1 : Math.floor(ms / 1000));
  const isUp = state === 'connected';
  out.add('master_host', master?.host ?? '');
  out.add('master_port', master?.port ?? 0);
  out.add('master_link_status', isUp ? 'up' : 'down');
  out.add('master_last_io_seconds_ago', isUp ? seconds(link.silentMs) : -1);
  out.add('master_sync_in_progress', state === 'sync' ? 1 : 0);
  const { position } = applier;
  out.add('slave_read_repl_offset', position === undefined ? NO_OFFSET : applier.readOffset);
  out.add('slave_repl_offset', position?.offset ?? NO_OFFSET);
  if (fullSync !== undefined) {
    const { readBytes, totalBytes } = fullSync;
    const percent = totalBytes === 0 ? 0 : (readBytes / totalBytes) * 100;
    out.add('master_sync_total_bytes', totalBytes);
    out.add('master_sync_read_bytes', readBytes);
    out.add('master_sync_left_bytes', totalBytes === 0 ? -readBytes : totalBytes - readBytes);
    out.add('master_sync_perc', percent.toFixed(2));
    out.add('master_sync_last_io_seconds_ago', seconds(link.silentMs));
  }
  const nowMs = clock.monotonicNow();
  const downMs = isUp || link.downSinceMs === undefined ? undefined : nowMs - link.downSinceMs;
  out.add('master_current_sync_attempts', link.currentAttempts);
  out.add('master_total_sync_attempts', link.totalAttempts);
  if (link.syncError !== undefined) {
    out.add('master_sync_error', asInfoText(link.syncError));
    out.add('master_sync_retry_in_seconds', Math.ceil(link.retryInMs / 1000));
  }
  if (guard.keepsData) out.add('replica_keeps_data', 1);
  if (replication.lacksAof) out.add('replica_aof_missing', 1);
  // Sentinels never promote a replica whose link has long been down. An intact member's age does not matter.
  const ageMs = replication.member?.own.isIntact ? undefined : downMs;
  if (isUp) out.add('master_link_up_since_seconds', seconds(nowMs - link.upSinceMs));
  else out.add('master_link_down_since_seconds', seconds(ageMs));
  out.add('total_disconnect_time_sec', seconds(link.pastDownMs + (downMs ?? 0)));
  const { command, count, isActive, resyncInMs } = applier.divergence;
  const priority = guard.lacksData ? 0 : values['replica-priority'];
  const isLast = isActive || guard.isLeftBehind;
  out.add('slave_priority', isLast && priority !== 0 ? LAST_PRIORITY : priority);
  out.add('slave_read_only', values['replica-read-only'] ? 1 : 0);
  out.add('replica_announced', values['replica-announced'] ? 1 : 0);
  out.add('replica_diverged', isActive ? 1 : 0);
  out.add('replica_divergences', count);
  if (command === undefined) return;
  out.add('replica_diverged_command', command);
  out.add('replica_resync_in_seconds', Math.ceil(resyncInMs / 1000));
}

/**
 * Sentinels promote the replica with the lowest priority first, and never one with 0. This is the
 * highest value that they parse.
 */
const LAST_PRIORITY = 2 ** 31 - 1;
/** The offset that Redis reports before a replica has ever synced. */
const NO_OFFSET = 1;
