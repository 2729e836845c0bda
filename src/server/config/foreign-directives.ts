/**
 * Directives of Valkey and Redis 6 that respd ignores in a config file, so that the files of those servers
 * load. CONFIG GET and SET do not know them. Each name maps to the value that requests nothing; any other
 * value causes a warning.
 */
const FOREIGN: Readonly<Record<string, string>> = {
  // Redis 6
  'gopher-enabled': 'no',
  // Valkey 8
  'cluster-blacklist-ttl': '60',
  'debug-context': '',
  'dual-channel-replication-enabled': 'no',
  'enable-debug-assert': 'no',
  'events-per-io-thread': '2',
  'extended-redis-compatibility': 'no',
  // Valkey 9
  'active-defrag-cycle-us': '500',
  'cluster-config-save-behavior': 'sync',
  'cluster-message-gossip-perc': '10',
  'cluster-slot-migration-log-max-len': '1000',
  'hash-seed': '',
  'io-threads-always-active': 'no',
  'log-timestamp-format': 'legacy',
  'min-io-threads-avoid-copy-reply': '7',
  'min-string-size-avoid-copy-reply': '16384',
  'min-string-size-avoid-copy-reply-threaded': '65536',
  mptcp: 'no',
  'rdb-version-check': 'strict',
  'repl-mptcp': 'no',
  'slot-migration-max-failover-repl-bytes': '0',
};

/** Prefixes of whole families of such directives, including those of modules. */
const FAMILIES = /^(hash-rdb-load-|rdma-|(search|vset)-|(search|json|bf|redisgears_2)\.)./;

/** Whether this lower-case name is a directive of another server. */
export function isForeign(name: string): boolean {
  return Object.hasOwn(FOREIGN, name) || FAMILIES.test(name);
}

/** Whether the value requests behavior that respd does not provide, and so deserves a warning. */
export function asksForMore(name: string, value: string): boolean {
  return value.toLowerCase() !== FOREIGN[name];
}
