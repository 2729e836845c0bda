/** INFO stats (counters since startup or CONFIG RESETSTAT) and INFO debug. */
import type { InfoContext, InfoLines, InfoSection } from './context.js';
import { fixed2 } from './section-text.js';

export const statsSection: InfoSection = {
  name: 'stats',
  shown: 'default',
  write(out, context): void {
    trafficLines(out, context);
    keyspaceLines(out, context);
    otherLines(out, context);
    pipelineLines(out, context);
    slowLogLines(out, context);
    const { incompatibleCount, isOn } = context.clusterCompatibility;
    if (isOn) out.add('cluster_incompatible_ops', incompatibleCount);
    hitRatioLines(out, context);
  },
};

function trafficLines(out: InfoLines, { replication, stats }: InfoContext): void {
  const repl = replication.counters;
  out.add('total_connections_received', stats.connectionsReceived);
  out.add('total_commands_processed', stats.commandsProcessed);
  out.add('instantaneous_ops_per_sec', Math.floor(stats.commandRate.mean));
  out.add('total_net_input_bytes', stats.netInputBytes);
  out.add('total_net_output_bytes', stats.netOutputBytes);
  out.add('total_net_repl_input_bytes', repl.inputBytes);
  out.add('total_net_repl_output_bytes', repl.outputBytes);
  out.add('instantaneous_input_kbps', stats.inputRate.mean, kilobytes);
  out.add('instantaneous_output_kbps', stats.outputRate.mean, kilobytes);
  out.add('instantaneous_input_repl_kbps', repl.inputRate.mean, kilobytes);
  out.add('instantaneous_output_repl_kbps', repl.outputRate.mean, kilobytes);
  out.add('rejected_connections', stats.connectionsRejected);
  out.add('sync_full', repl.fullSyncs);
  out.add('sync_partial_ok', repl.partialSyncs);
  out.add('sync_partial_err', repl.refusedPartialSyncs);
}

function keyspaceLines(out: InfoLines, context: InfoContext): void {
  const { clients, config, expireCycle, keyspace, memoryLimit, scripting } = context;
  out.add('expired_keys', keyspace.expired);
  const hasAll = config.follows.moreStatistics;
  if (hasAll) out.add('expired_keys_active', keyspace.expiredByCycle);
  if (hasAll || keyspace.expiredFields > 0) out.add('expired_subkeys', keyspace.expiredFields);
  if (hasAll) out.add('expired_subkeys_active', keyspace.expiredFieldsByCycle);
  out.add('expired_stale_perc', expireCycle.staleShare * 100, fixed2);
  out.add('expired_time_cap_reached_count', expireCycle.timeLimitReached);
  out.add('expire_cycle_cpu_milliseconds', Math.floor(expireCycle.microsUsed / 1000));
  out.add('evicted_keys', keyspace.evicted);
  const blessed = keyspace.databases.reduce((sum, db) => sum + (db.content.blessed?.size ?? 0), 0);
  if (blessed > 0 || config.follows.blessedKeysField) out.add('blessed_keys', blessed);
  out.add('evicted_clients', clients.evictedCount);
  out.add('evicted_scripts', scripting().evictedScripts);
  out.add('recompiled_scripts', scripting().recompiledScripts);
  out.add('total_eviction_exceeded_time', Math.floor(memoryLimit.totalExceededMicros / 1000));
  out.add('current_eviction_exceeded_time', Math.floor(memoryLimit.currentExceededMicros / 1000));
  out.add('keyspace_hits', keyspace.hits);
  out.add('keyspace_misses', keyspace.misses);
}

function otherLines(out: InfoLines, context: InfoContext): void {
  const { defragmenter, keyspace, migration, pubsub, snapshots, stats, tracking } = context;
  out.add('pubsub_channels', pubsub.topics('channel').size);
  out.add('pubsub_patterns', pubsub.topics('pattern').size);
  out.add('pubsubshard_channels', pubsub.topics('shard').size);
  out.add('latest_fork_usec', snapshots.lastStartUsec);
  out.add('total_forks', snapshots.started);
  out.add('migrate_cached_sockets', migration.linkCount);
  out.add('slave_expires_tracked_keys', keyspace.ownExpiries?.size ?? 0);
  out.add('active_defrag_hits', defragmenter.hits);
  out.add('active_defrag_misses', defragmenter.misses);
  out.add('active_defrag_key_hits', defragmenter.hits);
  out.add('active_defrag_key_misses', defragmenter.misses);
  out.add('total_active_defrag_time', Math.floor(defragmenter.totalMicros / 1000));
  out.add('current_active_defrag_time', Math.floor(defragmenter.currentMicros / 1000));
  out.add('tracking_total_keys', tracking.keyCount);
  out.add('tracking_total_items', tracking.itemCount);
  out.add('tracking_total_prefixes', tracking.prefixCount);
  out.add('unexpected_error_replies', stats.unexpectedErrorReplies);
  out.add('total_error_replies', stats.errorReplies);
  out.add('dump_payload_sanitizations', 0);
  out.add('total_reads_processed', stats.readsProcessed);
  out.add('total_writes_processed', stats.writesProcessed);
  out.add('io_threaded_reads_processed', stats.threaded('reads'));
  out.add('io_threaded_writes_processed', stats.threaded('writes'));
  out.add('client_query_buffer_limit_disconnections', stats.queryBufferLimitDisconnections);
  out.add('client_output_buffer_limit_disconnections', stats.clientOutputLimitDisconnections);
  out.add('reply_buffer_shrinks', 0);
  out.add('reply_buffer_expands', 0);
  out.add('eventloop_cycles', stats.turns);
  out.add('eventloop_duration_sum', Math.floor(stats.turnMicros));
  out.add('eventloop_duration_cmd_sum', Math.floor(stats.commandMicros));
  out.add('instantaneous_eventloop_cycles_per_sec', Math.floor(stats.turnRate.mean));
  out.add('instantaneous_eventloop_duration_usec', Math.floor(stats.turnDuration.mean));
  out.add('acl_access_denied_auth', stats.authFailures);
  out.add('acl_access_denied_cmd', stats.deniedCommands);
  out.add('acl_access_denied_key', stats.deniedKeys);
  out.add('acl_access_denied_channel', stats.deniedChannels);
  out.add('acl_access_denied_db', stats.deniedDatabases);
  out.add('acl_access_denied_tls_cert', stats.deniedCertificates);
}

function pipelineLines(out: InfoLines, { stats }: InfoContext): void {
  const pipelines = Math.max(stats.readsProcessed - stats.idleReads, 0);
  out.add('io_threaded_total_prefetch_batches', stats.prefetchedBatches);
  out.add('io_threaded_total_prefetch_entries', stats.prefetchedKeys);
  out.add('eventloop_cycles_with_clients_processing', stats.turnsWithCommands);
  out.add('total_client_processing_events', stats.readsProcessed);
  out.add('avg_pipeline_length_sum', stats.readRequests);
  out.add('avg_pipeline_length_cnt', pipelines);
  out.add('avg_pipeline_length', stats.readRequests / (pipelines || 1), fixed2);
}

function slowLogLines(out: InfoLines, { stats }: InfoContext): void {
  const all = [...stats.slowCalls.values()];
  out.add(
    'slowlog_commands_count',
    all.reduce((sum, { count }) => sum + count, 0),
  );
  out.add('slowlog_commands_time_ms_max', Math.max(0, ...all.map(({ maxMs }) => maxMs)), fixed2);
  out.add(
    'slowlog_commands_time_ms_sum',
    all.reduce((sum, { sumMs }) => sum + sumMs, 0),
    fixed2,
  );
}

function hitRatioLines(out: InfoLines, { keyspace }: InfoContext): void {
  if (keyspace.hitRatio === undefined) return;
  const { check, points, sampledKeys, status } = keyspace.hitRatio.curve();
  out.add('hit_ratio_status', status);
  out.add('hit_ratio_sampled_keys', sampledKeys);
  if (check !== undefined) {
    out.add('hit_ratio_counted', check.countedRatio.toFixed(4));
    out.add('hit_ratio_reliable', Number(check.isReliable));
  }
  for (const [i, { bytes, factor, ratio }] of points.entries())
    out.add(`hit_ratio_point${i}`, `factor=${factor},bytes=${bytes},ratio=${ratio.toFixed(4)}`);
}

export const debugSection: InfoSection = {
  name: 'debug',
  shown: 'asked',
  write(out, { stats }): void {
    out.add('eventloop_duration_aof_sum', 0);
    out.add('eventloop_duration_cron_sum', Math.floor(stats.cronMicros));
    out.add('eventloop_duration_max', Math.floor(stats.longestTurnMicros));
    out.add('eventloop_cmd_per_cycle_max', stats.mostCommandsInTurn);
  },
};

function kilobytes(bytes: number): string {
  return (bytes / 1024).toFixed(2);
}
