/**
 * Directives of Valkey and Redis that respd ignores in a config file, so that the files of those servers
 * load. CONFIG GET and SET do not know them. Each name maps to the value that requests nothing; any other
 * value causes a warning.
 */
const FOREIGN: Readonly<Record<string, string>> = {
  // Redis 6
  'gopher-enabled': 'no',
  // Redis 8.10 and later
  'config-rewrite-source-aware': 'no',
  'hash-rdb-load-max-template-entries': '0',
  'hash-rdb-load-min-template-entries': '0',
  'hash-rdb-load-template-disassembly-threshold': '0',
  'io-threads-client-types': 'all',
  'json-legacy-rdb-depth-limit': 'no',
  'json-rdb-dictionary-max-memory-percent': '20',
  'maxmemory-eval-scripts': '0',
  'preload-file': '',
  'repl-compression-max-latency': '100',
  'tls-expected-peer-name': '',
  'tls-groups-mode': 'permissive',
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
  'repl-mptcp': 'no',
  'slot-migration-max-failover-repl-bytes': '0',
  // Valkey 9.2 and later
  'aof-integrity-check': 'no',
  'aof-offload-write-timeout': '2000 15000',
  'aof-replication-offset': 'no',
  'bio-aof-offload-enabled': 'no',
  'cluster-replica-priority': '0',
  'enable-script-debug': 'yes',
  'forkless-infrastructure-enabled': 'no',
  'forkless-policy': 'require-fork',
  'hotkeys-sampling-percentage': '1',
  'hotkeys-top-k': '0',
  'hotkeys-window-seconds': '1',
  'maxclients-reserved': '0',
  'maxmemory-scripts': '0',
  'priority-preemptive-poll-interval-us': '2000',
  'priority-subnets': '',
  'repl-compression': 'no',
  'repl-throttling-enabled': 'no',
};

/** Ignoring these would start with other data, or trust more peers. So they prevent startup. */
export const INDISPENSABLE: ReadonlySet<string> = new Set([
  'preload-file',
  'tls-expected-peer-name',
  'tls-groups-mode',
]);

/** Valkey's additional values for respd's directives, each with the value that replaces it. */
export const SUBSTITUTES: ReadonlyMap<string, string> = new Map([
  ['cluster-replica-no-failover if-empty', 'no'],
  ['rdbcompression lz4', 'yes'],
  ['rdbcompression lzf', 'yes'],
  ['rdbcompression zstd', 'yes'],
]);

/** Prefixes of whole families of such directives, including those of modules. */
const FAMILIES =
  /^(rdma-|tls-alt-|ts-(libmr|topology)-|(search|vset)-|(search|json|bf|redisgears_2)\.)./;

/** Whether this lower-case name is a directive of another server. */
export function isForeign(name: string): boolean {
  return Object.hasOwn(FOREIGN, name) || FAMILIES.test(name);
}

/** Whether the value requests behavior that respd does not provide, and so deserves a warning. */
export function asksForMore(name: string, value: string): boolean {
  // In Redis, this directive is a level.
  if (name === 'repl-compression' && value === '0') return false;
  return value.toLowerCase() !== FOREIGN[name];
}
