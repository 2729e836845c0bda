/** INFO persistence: RDB saves, the AOF, and loading. */
import type { AppendOnly } from '../../persistence/aof/append-only.js';
import type { InfoLines, InfoSection, LoadProgress } from './context.js';
import { fixed2 } from './section-text.js';

export const persistenceSection: InfoSection = {
  name: 'persistence',
  shown: 'default',
  write(
    out,
    { appendOnly, config, isBackingUp, keepFailures, loading, rdbSaves, snapshots },
  ): void {
    const { file, rewriter } = appendOnly;
    const { copiedBytes, processed, total } = snapshots;
    out.add('loading', loading.isActive && !loading.isAsync ? 1 : 0);
    out.add('async_loading', loading.isAsync ? 1 : 0);
    // There is no fork and no copy-on-write. These report the entries that were encoded early
    // because a write was about to change them.
    out.add('current_cow_peak', copiedBytes);
    out.add('current_cow_size', copiedBytes);
    out.add('current_cow_size_age', 0);
    out.add('current_fork_perc', total === 0 ? 0 : (processed / total) * 100, fixed2);
    out.add('current_save_keys_processed', processed);
    out.add('current_save_keys_total', total);
    out.add('rdb_changes_since_last_save', rdbSaves.changesSinceSave);
    out.add('rdb_bgsave_in_progress', rdbSaves.isActive ? 1 : 0);
    out.add('rdb_last_save_time', Math.floor(rdbSaves.lastSaveMs / 1000));
    out.add('rdb_last_bgsave_status', status(rdbSaves.isLastOk));
    out.add('rdb_last_bgsave_time_sec', rdbSaves.lastSeconds);
    out.add('rdb_current_bgsave_time_sec', rdbSaves.currentSeconds);
    out.add('rdb_saves', rdbSaves.saves);
    out.add('rdb_saves_consecutive_failures', rdbSaves.failures);
    out.add('rdb_last_cow_size', rdbSaves.lastCopiedBytes);
    out.add('rdb_last_load_keys_expired', loading.keysExpired);
    out.add('rdb_last_load_keys_loaded', loading.keysLoaded);
    out.add('backup_in_progress', isBackingUp() ? 1 : 0);
    out.add('aof_enabled', file.isOn ? 1 : 0);
    out.add('aof_rewrite_in_progress', rewriter.isRunning ? 1 : 0);
    out.add('aof_rewrite_scheduled', rewriter.isScheduled ? 1 : 0);
    out.add('aof_last_rewrite_time_sec', rewriter.lastSeconds);
    out.add('aof_current_rewrite_time_sec', rewriter.currentSeconds);
    out.add('aof_last_bgrewrite_status', status(!rewriter.hasFailed));
    out.add('aof_rewrites', rewriter.count);
    out.add('aof_rewrites_consecutive_failures', rewriter.failures);
    out.add('aof_last_write_status', status(file.failure === undefined));
    out.add('aof_last_cow_size', 0);
    out.add('module_fork_in_progress', 0);
    out.add('module_fork_last_cow_size', 0);
    if (config.values['keep-previous-files'])
      out.add('keep_previous_files_failures', keepFailures());
    if (config.values.appendonly) appendOnlyLines(out, appendOnly);
    if (loading.isActive) progress(out, loading);
  },
};

function status(isOk: boolean): string {
  return isOk ? 'ok' : 'err';
}

function appendOnlyLines(out: InfoLines, { file, rewriter, supervisor }: AppendOnly): void {
  const { writer } = file;
  out.add('aof_current_size', writer.totalSize);
  out.add('aof_base_size', file.rewriteBaseSize);
  out.add('aof_pending_rewrite', rewriter.isScheduled ? 1 : 0);
  out.add('aof_buffer_length', writer.pendingBytes);
  out.add('aof_pending_bio_fsync', writer.pendingSyncs);
  out.add('aof_delayed_fsync', writer.slowSyncs.delayed);
  out.add('aof_fsync_waits', writer.slowSyncs.waits);
  out.add('aof_health', supervisor.state);
  out.add('aof_faults', writer.health.faults);
  out.add('aof_rebuilds', writer.health.rebuilds);
  out.add('aof_suspect_files', file.checksums.suspectFiles);
}

/** The progress of a load, and the time left at its current rate. */
function progress(out: InfoLines, loading: LoadProgress): void {
  const { bytesRead, seconds, startedMs, totalBytes, usedMemory } = loading;
  let percent = 0;
  let left = 1;
  if (totalBytes > 0) {
    percent = (bytesRead / totalBytes) * 100;
    left = totalBytes - bytesRead;
  } else if (usedMemory > 0) {
    // A diskless sync has no known length, so estimate it from the master's memory usage.
    percent = Math.min((bytesRead / usedMemory) * 100, ALMOST_ALL);
    left = Math.max(usedMemory - bytesRead, 1);
  }
  const eta = seconds === 0 ? 1 : Math.floor((seconds * left) / (bytesRead + 1));
  out.add('loading_start_time', Math.floor(startedMs / 1000));
  out.add('loading_total_bytes', totalBytes);
  out.add('loading_rdb_used_mem', usedMemory);
  out.add('loading_loaded_bytes', bytesRead);
  out.add('loading_loaded_perc', percent, fixed2);
  out.add('loading_eta_seconds', eta);
}

const ALMOST_ALL = 99.99;
