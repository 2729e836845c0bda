/**
 * Directives of other servers that take a redis.conf: a file that was written for one of them is
 * taken, though these lines mean nothing here. Each has the value by which it asks for nothing.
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
  'cluster-databases': '1',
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

/** Whole families of such directives, those of modules among them. */
const FAMILIES = /^(hash-rdb-load-|rdma-|(search|vset)-|(search|json|bf)\.)./;
/** The files of modules whose commands respd has itself. */
const BUILT_IN =
  /(^|[\\/])(lib)?(redis|redi|re|valkey)?[-_]?(json|search|bloom|timeseries)\.(so|dylib)$/i;

export function isBuiltInModule(path: string): boolean {
  return BUILT_IN.test(path);
}

/** Whether another server has a directive of this name, in lower case. */
export function isForeign(name: string): boolean {
  return Object.hasOwn(FOREIGN, name) || FAMILIES.test(name);
}

/** Whether somebody may wait for what this value asks for. */
export function asksForMore(name: string, value: string): boolean {
  return value.toLowerCase() !== FOREIGN[name];
}
