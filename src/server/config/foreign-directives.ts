/**
 * Directives of other Redis and Valkey versions. respd accepts and ignores them, so that config files for
 * those servers load. Each name maps to the value that requests nothing; any other value causes a warning.
 */
const FOREIGN: Readonly<Record<string, string>> = {
  // Redis 6
  'gopher-enabled': 'no',
  // Redis 7.4 and Valkey 8
  'max-new-connections-per-cycle': '10',
  'max-new-tls-connections-per-cycle': '1',
  // Valkey 8
  'cluster-announce-client-ipv4': '',
  'cluster-announce-client-ipv6': '',
  'cluster-blacklist-ttl': '60',
  'dual-channel-replication-enabled': 'no',
  'events-per-io-thread': '2',
  'extended-redis-compatibility': 'no',
  'prefetch-batch-max-size': '16',
  unixsocketgroup: '',
  // Redis 8
  'aof-load-corrupt-tail-max-size': '0',
  'array-slice-size': '4096',
  'array-sparse-kmax': '10',
  'array-sparse-kmin': '5',
  'cluster-compatibility-sample-ratio': '0',
  'cluster-slot-migration-handoff-max-lag-bytes': '1mb',
  'cluster-slot-migration-max-archived-tasks': '32',
  'cluster-slot-migration-write-pause-timeout': '10000',
  'key-memory-histograms': 'no',
  lookahead: '16',
  'replica-full-sync-buffer-limit': '0',
  'slowlog-entry-max-argc': '32',
  'slowlog-entry-max-string-len': '128',
  'tls-auth-clients-user': 'off',
  // Valkey 9
  'active-defrag-cycle-us': '500',
  'cluster-announce-client-port': '0',
  'cluster-announce-client-tls-port': '0',
  'cluster-config-save-behavior': 'sync',
  'cluster-manual-failover-timeout': '5000',
  'cluster-message-gossip-perc': '10',
  'cluster-slot-migration-log-max-len': '1000',
  'hash-seed': '',
  'import-mode': 'no',
  'log-timestamp-format': 'legacy',
  'lua-enable-insecure-api': 'no',
  mptcp: 'no',
  'rdb-version-check': 'strict',
  'repl-mptcp': 'no',
  'slot-migration-max-failover-repl-bytes': '0',
  'tls-auto-reload-interval': '0',
};

/** Prefixes of whole families of such directives, including those of modules. */
const FAMILIES = /^(hash-rdb-load-|rdma-|(search|vset)-|(search|json|bf)\.)./;
/** The file names of the modules whose commands are built into respd. */
const BUILT_IN =
  /(^|[\\/])(lib)?(redis|redi|re|valkey)?[-_]?(json|search|bloom|timeseries)\.(so|dylib)$/i;

export function isBuiltInModule(path: string): boolean {
  return BUILT_IN.test(path);
}

/** Whether this lower-case name is a directive of another server. */
export function isForeign(name: string): boolean {
  return Object.hasOwn(FOREIGN, name) || FAMILIES.test(name);
}

/** Whether the value requests behavior that respd does not provide, and so deserves a warning. */
export function asksForMore(name: string, value: string): boolean {
  return value.toLowerCase() !== FOREIGN[name];
}
