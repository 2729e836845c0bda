/** INFO stats (counters since startup or CONFIG RESETSTAT) and INFO debug. */
import { isRedis8 } from '../../platform/version.js';
import type { InfoContext, InfoLine, InfoSection } from './context.js';

export const statsSection: InfoSection = {
  name: 'stats',
  shown: 'default',
  *lines(context): Generator<InfoLine> {
    yield* trafficLines(context);
    yield* keyspaceLines(context);
    yield* otherLines(context);
    yield* pipelineLines(context);
    yield* slowLogLines(context);
    const { incompatibleCount, isOn } = context.clusterCompatibility;
    if (isOn) yield ['cluster_incompatible_ops', incompatibleCount];
    yield* hitRatioLines(context);
  },
};

function* trafficLines({ replication, stats }: InfoContext): Generator<InfoLine> {
  const repl = replication.counters;
  yield ['total_connections_received', stats.connectionsReceived];
  yield ['total_commands_processed', stats.commandsProcessed];
  yield ['instantaneous_ops_per_sec', Math.floor(stats.commandRate.mean)];
  yield ['total_net_input_bytes', stats.netInputBytes];
  yield ['total_net_output_bytes', stats.netOutputBytes];
  yield ['total_net_repl_input_bytes', repl.inputBytes];
  yield ['total_net_repl_output_bytes', repl.outputBytes];
  yield ['instantaneous_input_kbps', kilobytes(stats.inputRate.mean)];
  yield ['instantaneous_output_kbps', kilobytes(stats.outputRate.mean)];
  yield ['instantaneous_input_repl_kbps', kilobytes(repl.inputRate.mean)];
  yield ['instantaneous_output_repl_kbps', kilobytes(repl.outputRate.mean)];
  yield ['rejected_connections', stats.connectionsRejected];
  yield ['sync_full', repl.fullSyncs];
  yield ['sync_partial_ok', repl.partialSyncs];
  yield ['sync_partial_err', repl.refusedPartialSyncs];
}

function* keyspaceLines(context: InfoContext): Generator<InfoLine> {
  const { clients, config, expireCycle, keyspace, memoryLimit, scripting } = context;
  yield ['expired_keys', keyspace.expired];
  const hasAll = isRedis8(config.values['redis-version']);
  if (hasAll) yield ['expired_keys_active', keyspace.expiredByCycle];
  if (hasAll || keyspace.expiredFields > 0) yield ['expired_subkeys', keyspace.expiredFields];
  if (hasAll) yield ['expired_subkeys_active', keyspace.expiredFieldsByCycle];
  yield ['expired_stale_perc', (expireCycle.staleShare * 100).toFixed(2)];
  yield ['expired_time_cap_reached_count', expireCycle.timeLimitReached];
  yield ['expire_cycle_cpu_milliseconds', Math.floor(expireCycle.microsUsed / 1000)];
  yield ['evicted_keys', keyspace.evicted];
  yield ['evicted_clients', clients.evictedCount];
  yield ['evicted_scripts', scripting().evictedScripts];
  yield ['total_eviction_exceeded_time', Math.floor(memoryLimit.totalExceededMicros / 1000)];
  yield ['current_eviction_exceeded_time', Math.floor(memoryLimit.currentExceededMicros / 1000)];
  yield ['keyspace_hits', keyspace.hits];
  yield ['keyspace_misses', keyspace.misses];
}

function* otherLines(context: InfoContext): Generator<InfoLine> {
  const { defragmenter, keyspace, migration, pubsub, snapshots, stats, tracking } = context;
  yield ['pubsub_channels', pubsub.topics('channel').size];
  yield ['pubsub_patterns', pubsub.topics('pattern').size];
  yield ['pubsubshard_channels', pubsub.topics('shard').size];
  yield ['latest_fork_usec', snapshots.lastStartUsec];
  yield ['total_forks', snapshots.started];
  yield ['migrate_cached_sockets', migration.linkCount];
  yield ['slave_expires_tracked_keys', keyspace.ownExpiries?.size ?? 0];
  yield ['active_defrag_hits', defragmenter.hits];
  yield ['active_defrag_misses', defragmenter.misses];
  yield ['active_defrag_key_hits', defragmenter.hits];
  yield ['active_defrag_key_misses', defragmenter.misses];
  yield ['total_active_defrag_time', Math.floor(defragmenter.totalMicros / 1000)];
  yield ['current_active_defrag_time', Math.floor(defragmenter.currentMicros / 1000)];
  yield ['tracking_total_keys', tracking.keyCount];
  yield ['tracking_total_items', tracking.itemCount];
  yield ['tracking_total_prefixes', tracking.prefixCount];
  yield ['unexpected_error_replies', stats.unexpectedErrorReplies];
  yield ['total_error_replies', stats.errorReplies];
  yield ['dump_payload_sanitizations', 0];
  yield ['total_reads_processed', stats.readsProcessed];
  yield ['total_writes_processed', stats.writesProcessed];
  yield ['io_threaded_reads_processed', stats.threaded('reads')];
  yield ['io_threaded_writes_processed', stats.threaded('writes')];
  yield ['client_query_buffer_limit_disconnections', stats.queryBufferLimitDisconnections];
  yield ['client_output_buffer_limit_disconnections', stats.clientOutputLimitDisconnections];
  yield ['reply_buffer_shrinks', 0];
  yield ['reply_buffer_expands', 0];
  yield ['eventloop_cycles', stats.turns];
  yield ['eventloop_duration_sum', Math.floor(stats.turnMicros)];
  yield ['eventloop_duration_cmd_sum', Math.floor(stats.commandMicros)];
  yield ['instantaneous_eventloop_cycles_per_sec', Math.floor(stats.turnRate.mean)];
  yield ['instantaneous_eventloop_duration_usec', Math.floor(stats.turnDuration.mean)];
  yield ['acl_access_denied_auth', stats.authFailures];
  yield ['acl_access_denied_cmd', stats.deniedCommands];
  yield ['acl_access_denied_key', stats.deniedKeys];
  yield ['acl_access_denied_channel', stats.deniedChannels];
  yield ['acl_access_denied_db', stats.deniedDatabases];
  yield ['acl_access_denied_tls_cert', stats.deniedCertificates];
}

function* pipelineLines({ stats }: InfoContext): Generator<InfoLine> {
  const pipelines = Math.max(stats.readsProcessed - stats.idleReads, 0);
  yield ['io_threaded_total_prefetch_batches', stats.prefetchedBatches];
  yield ['io_threaded_total_prefetch_entries', stats.prefetchedKeys];
  yield ['eventloop_cycles_with_clients_processing', stats.turnsWithCommands];
  yield ['total_client_processing_events', stats.readsProcessed];
  yield ['avg_pipeline_length_sum', stats.readRequests];
  yield ['avg_pipeline_length_cnt', pipelines];
  yield ['avg_pipeline_length', (stats.readRequests / (pipelines || 1)).toFixed(2)];
}

function* slowLogLines({ stats }: InfoContext): Generator<InfoLine> {
  const all = [...stats.slowCalls.values()];
  yield ['slowlog_commands_count', all.reduce((sum, { count }) => sum + count, 0)];
  yield ['slowlog_commands_time_ms_max', Math.max(0, ...all.map(({ maxMs }) => maxMs)).toFixed(2)];
  yield ['slowlog_commands_time_ms_sum', all.reduce((sum, { sumMs }) => sum + sumMs, 0).toFixed(2)];
}

function* hitRatioLines({ keyspace }: InfoContext): Generator<InfoLine> {
  if (keyspace.hitRatio === undefined) return;
  const { points, sampledKeys, status } = keyspace.hitRatio.curve();
  yield ['hit_ratio_status', status];
  yield ['hit_ratio_sampled_keys', sampledKeys];
  for (const [i, { bytes, factor, ratio }] of points.entries())
    yield [`hit_ratio_point${i}`, `factor=${factor},bytes=${bytes},ratio=${ratio.toFixed(4)}`];
}

export const debugSection: InfoSection = {
  name: 'debug',
  shown: 'asked',
  *lines({ stats }): Generator<InfoLine> {
    yield ['eventloop_duration_aof_sum', 0];
    yield ['eventloop_duration_cron_sum', Math.floor(stats.cronMicros)];
    yield ['eventloop_duration_max', Math.floor(stats.longestTurnMicros)];
    yield ['eventloop_cmd_per_cycle_max', stats.mostCommandsInTurn];
  },
};

function kilobytes(bytes: number): string {
  return (bytes / 1024).toFixed(2);
}
