/**
 * The public names of release 0.1.0. Every later release must keep them, so never remove anything
 * from these lists.
 */
const words = (text: string) => text.trim().split(/\s+/);

export const RELEASED = {
  exports: words(`ConfigError ListenError LoadError TlsConfigError createServer`),
  /** Members of the server that createServer returns. */
  members: words('advance attach close httpPort port tlsPort url'),
  /** Options of createServer, other than directives. */
  options: { clock: 'manual', debugArena: true, random: () => 0.5, startMs: 1 },
  /** Command-line flags, by program. */
  flags: {
    'main.js': ['-v', '--version', '--check-system'],
    'check-rdb.js': ['--json', '--summary'],
    'check-aof.js': ['--fix', '--truncate-to-timestamp', '--summary'],
  },
  routes: words(
    '/ /metrics /health /api/session /api/overview /api/slowlog /api/clients /api/keys',
  ),
  directives: words(`
    acl-pubsub-default aclfile acllog-max-len active-defrag-cycle-max active-defrag-cycle-min
    active-defrag-enabled active-defrag-ignore-bytes active-defrag-max-scan-fields
    active-defrag-threshold-lower active-defrag-threshold-upper active-expire-effort
    activedefrag activerehashing always-show-logo aof-disable-auto-gc aof-load-truncated
    aof-rewrite-incremental-fsync aof-timestamp-enabled aof-use-rdb-preamble aof_rewrite_cpulist
    appenddirname appendfilename appendfsync appendonly auto-aof-rewrite-min-size
    auto-aof-rewrite-percentage bgsave_cpulist bind bind-source-addr bio_cpulist
    busy-reply-threshold client-output-buffer-limit client-query-buffer-limit
    cluster-allow-pubsubshard-when-down cluster-allow-reads-when-down
    cluster-allow-replica-migration cluster-announce-bus-port cluster-announce-hostname
    cluster-announce-human-nodename cluster-announce-ip cluster-announce-port
    cluster-announce-tls-port cluster-config-file cluster-enabled cluster-link-sendbuf-limit
    cluster-migration-barrier cluster-node-timeout cluster-ping-interval cluster-port
    cluster-preferred-endpoint-type cluster-replica-no-failover cluster-replica-validity-factor
    cluster-require-full-coverage cluster-slave-no-failover cluster-slave-validity-factor
    crash-log-enabled crash-memcheck-enabled daemonize databases dbfilename dir disable-thp
    dynamic-hz enable-debug-command enable-module-command enable-protected-configs
    hash-max-listpack-entries hash-max-listpack-value hash-max-ziplist-entries
    hash-max-ziplist-value hll-sparse-max-bytes http-bind http-port hz ignore-warnings
    io-threads io-threads-do-reads jemalloc-bg-thread key-load-delay latency-monitor-threshold
    latency-tracking latency-tracking-info-percentiles lazyfree-lazy-eviction
    lazyfree-lazy-expire lazyfree-lazy-server-del lazyfree-lazy-user-del
    lazyfree-lazy-user-flush lfu-decay-time lfu-log-factor list-compress-depth
    list-max-listpack-size list-max-ziplist-size loading-process-events-interval-bytes
    locale-collate log-format logfile loglevel lua-time-limit masterauth masteruser maxclients
    maxmemory maxmemory-clients maxmemory-eviction-tenacity maxmemory-policy maxmemory-samples
    min-replicas-max-lag min-replicas-to-write min-slaves-max-lag min-slaves-to-write
    no-appendfsync-on-rewrite notify-keyspace-events oom-score-adj oom-score-adj-values pidfile
    port proc-title-template propagation-error-behavior protected-mode proto-max-bulk-len
    rdb-del-sync-files rdb-key-save-delay rdb-save-incremental-fsync rdb-version rdbchecksum
    rdbcompression repl-backlog-size repl-backlog-ttl repl-disable-tcp-nodelay
    repl-diskless-load repl-diskless-sync repl-diskless-sync-delay
    repl-diskless-sync-max-replicas repl-ping-replica-period repl-ping-slave-period repl-timeout
    replica-announce-ip replica-announce-port replica-announced replica-ignore-disk-write-errors
    replica-ignore-maxmemory replica-lazy-flush replica-priority replica-read-only
    replica-serve-stale-data replicaof requirepass sanitize-dump-payload save server_cpulist
    set-max-intset-entries set-max-listpack-entries set-max-listpack-value set-proc-title
    shutdown-on-sigint shutdown-on-sigterm shutdown-timeout slave-announce-ip
    slave-announce-port slave-ignore-maxmemory slave-lazy-flush slave-priority slave-read-only
    slave-serve-stale-data slaveof slowlog-log-slower-than slowlog-max-len socket-mark-id
    stop-writes-on-bgsave-error stream-node-max-bytes stream-node-max-entries supervised
    syslog-enabled syslog-facility syslog-ident tcp-backlog tcp-keepalive timeout
    tls-auth-clients tls-ca-cert-dir tls-ca-cert-file tls-cert-file tls-ciphers tls-ciphersuites
    tls-client-cert-file tls-client-key-file tls-client-key-file-pass tls-cluster
    tls-dh-params-file tls-key-file tls-key-file-pass tls-port tls-prefer-server-ciphers
    tls-protocols tls-replication tls-session-cache-size tls-session-cache-timeout
    tls-session-caching tracking-table-max-keys unixsocket unixsocketperm use-exit-on-panic
    watchdog-period zset-max-listpack-entries zset-max-listpack-value zset-max-ziplist-entries
    zset-max-ziplist-value
  `),
  metrics: words(`
    acl_access_denied_auth_total acl_access_denied_channel_total acl_access_denied_cmd_total
    acl_access_denied_key_total active_defrag_running allocator_active_bytes
    allocator_allocated_bytes allocator_frag_bytes allocator_frag_ratio allocator_resident_bytes
    allocator_rss_bytes allocator_rss_ratio aof_current_rewrite_duration_sec aof_enabled
    aof_last_bgrewrite_status aof_last_cow_size_bytes aof_last_rewrite_duration_sec
    aof_last_write_status aof_rewrite_in_progress aof_rewrite_scheduled async_loading
    blocked_clients client_recent_max_input_buffer_bytes client_recent_max_output_buffer_bytes
    clients_in_timeout_table cluster_connections cluster_enabled commands_duration_seconds_total
    commands_failed_calls_total commands_processed_total commands_rejected_calls_total
    commands_total config_io_threads config_maxclients config_maxmemory connected_clients
    connected_slaves connections_received_total cpu_sys_children_seconds_total
    cpu_sys_main_thread_seconds_total cpu_sys_seconds_total cpu_user_children_seconds_total
    cpu_user_main_thread_seconds_total cpu_user_seconds_total current_cow_peak_bytes
    current_cow_size_age current_cow_size_bytes current_save_keys_processed
    current_save_keys_total db_keys db_keys_expiring defrag_hits defrag_key_hits
    defrag_key_misses defrag_misses dump_payload_sanitizations evicted_clients_total
    evicted_keys_total expired_keys_total expired_stale_percentage
    expired_time_cap_reached_total instance_info instantaneous_input_kbps
    instantaneous_ops_per_sec instantaneous_output_kbps io_threaded_reads_processed
    io_threaded_writes_processed io_threads_active keyspace_hits_total keyspace_misses_total
    last_slow_execution_duration_seconds latency_percentiles_usec latest_fork_seconds
    lazyfree_pending_objects lazyfreed_objects loading_dump_file master_repl_offset max_clients
    mem_clients_normal mem_clients_slaves mem_fragmentation_bytes mem_fragmentation_ratio
    mem_not_counted_for_eviction_bytes mem_total_replication_buffers_bytes memory_max_bytes
    memory_used_bytes memory_used_dataset_bytes memory_used_lua_bytes memory_used_overhead_bytes
    memory_used_peak_bytes memory_used_rss_bytes memory_used_scripts_bytes
    memory_used_startup_bytes memory_used_vm_eval_bytes memory_used_vm_functions_bytes
    migrate_cached_sockets_total module_fork_in_progress module_fork_last_cow_size
    net_input_bytes_total net_output_bytes_total number_of_cached_scripts number_of_functions
    number_of_libraries process_id pubsub_channels pubsub_patterns pubsubshard_channels
    rdb_bgsave_in_progress rdb_changes_since_last_save rdb_current_bgsave_duration_sec
    rdb_last_bgsave_duration_sec rdb_last_bgsave_status rdb_last_cow_size_bytes
    rdb_last_save_timestamp_seconds rdb_saves_total rejected_connections_total
    repl_backlog_first_byte_offset repl_backlog_history_bytes repl_backlog_is_active
    replica_partial_resync_accepted replica_partial_resync_denied replica_resyncs_full
    replication_backlog_bytes second_repl_offset slave_expires_tracked_keys slowlog_last_id
    slowlog_length start_time_seconds total_error_replies total_reads_processed
    total_system_memory_bytes total_writes_processed tracking_clients tracking_total_items
    tracking_total_keys tracking_total_prefixes unexpected_error_replies up uptime_in_seconds
  `),
};
