/**
 * The hosted services that `emulate` can name. Each fact is from the provider's page that is named
 * above it, and none was checked against a real service. "Read" gives the day on which a stored
 * copy of unknown age was read; any other date is that of the page.
 *
 * No row disables PSYNC, REPLCONF or all of CLUSTER, because respd's own nodes need them.
 */

import type { Versions } from './server-versions.js';

/** Lists of commands hold full names, separated by white space. */
export interface HostedService {
  readonly name: string;
  readonly title: string;
  /** Product, series and built-in modules. The first is the default. */
  readonly engines: readonly string[];
  /** `client|*` stands for the subcommands that are not in `kept`. */
  readonly disabled: string;
  readonly kept?: string;
  /** By series: the commands that it has from a later series than its own. */
  readonly backported?: Readonly<Record<string, string>>;
  /** Set if it has only database 0: the error of SELECT. */
  readonly selectError?: string | undefined;
  /** Set if it has more databases than the 16 of Redis. */
  readonly databases?: number;
  /** Whether `acl-pubsub-default` is `allchannels` in all its versions. */
  readonly allowsAllChannels?: boolean;
  /** Set if a request's keys must share a slot: the commands that are exempt. */
  readonly oneSlotExcept?: string;
  readonly scriptsNeedKey?: boolean;
  /** Commands that cannot be part of a transaction. */
  readonly notInTransaction?: string | undefined;
  /** Whether scripts and functions may have the flag `allow-key-locking`. */
  readonly hasKeyLocking?: boolean;
  /** KEYS is refused in a database with more keys than this. */
  readonly maxKeysForKeys?: number;
  /** The only directive that CONFIG SET accepts. */
  readonly onlyDirective?: string;
  readonly maxArguments?: number;
  readonly maxRequestBytes?: number;
  readonly maxKeyBytes?: number;
  /** What is different in some of its versions. */
  readonly except?: readonly [Versions, Partial<HostedService>];
}

const CLUSTER_MODE = {
  selectError: 'ERR SELECT is not allowed in cluster mode',
  oneSlotExcept: '',
};
const ONE_DATABASE = { selectError: 'ERR DB index is out of range' };
/** Azure's pages disable the CLUSTER commands that write, without naming them. */
const CLUSTER_WRITES = `cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|delslots
  cluster|delslotsrange cluster|failover cluster|flushslots cluster|forget cluster|meet
  cluster|replicate cluster|reset cluster|saveconfig cluster|set-config-epoch cluster|setslot`;

// ElastiCache's pages are in https://docs.aws.amazon.com/AmazonElastiCache/latest/dg/
// engine-versions, search-features-limits; read 2027-01-03
const ELASTICACHE_ENGINES = [
  'redis 7.1 json',
  'valkey 7.2 json',
  'valkey 8.0 json',
  'valkey 8.1 json bloom',
  'valkey 9.0 json bloom search',
  'valkey 9.1 json bloom search',
];
// SupportedCommands; read 2027-01-01
const ELASTICACHE_DISABLED = `acl|deluser acl|load acl|save acl|setuser bgrewriteaof bgsave
  cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|delslots cluster|delslotsrange
  cluster|failover cluster|flushslots cluster|forget cluster|links cluster|meet cluster|setslot
  config debug migrate replicaof save shutdown slaveof sync`;

// https://learn.microsoft.com/azure/redis/
const AZURE_MANAGED = {
  // migrate/migrate-basic-standard-premium-understand; 2026-03-16
  engines: ['redis 7.4'],
  ...ONE_DATABASE,
  // configure; 2024-11-15. It also lists SELECT, for which the newer page above is followed.
  disabled: `${CLUSTER_WRITES} bgrewriteaof bgsave module|load move replicaof save shutdown sync`,
};

export const HOSTED_SERVICES: readonly HostedService[] = [
  {
    name: 'elasticache',
    title: 'ElastiCache',
    engines: [
      ...ELASTICACHE_ENGINES,
      'redis 6.0',
      'redis 6.2 json',
      'redis 7.0 json',
      // WhatsNew; 2026-12-15
      'valkey 9.2 json bloom search',
    ],
    disabled: ELASTICACHE_DISABLED,
    // ParameterGroups.Engine, which has it for Redis 6.2 and changes it for no later version; read 2027-01-04
    allowsAllChannels: true,
  },
  {
    name: 'elasticache-serverless',
    title: 'ElastiCache Serverless',
    engines: ELASTICACHE_ENGINES,
    // SupportedCommands; read 2027-01-01
    disabled: `${ELASTICACHE_DISABLED} acl|log client|caching client|getredir client|id client|info
      client|kill client|list client|no-evict client|pause client|tracking client|trackinginfo
      client|unblock client|unpause cluster|count-failure-reports commandlog fcall fcall_ro function
      keys lastsave latency memory monitor move object pfdebug pfselftest psubscribe pubsub|numpat
      punsubscribe script|kill slowlog swapdb wait`,
    // RedisConfiguration; read 2027-01-03
    ...CLUSTER_MODE,
    maxArguments: 39_999,
    allowsAllChannels: true,
    // Users' reports, all from before Valkey 9:
    // https://github.com/taskforcesh/bullmq/issues/2787; 2024-09-26
    // https://github.com/redis/ioredis/issues/1892; 2025-01-23
    notInTransaction: 'eval evalsha',
    // RedisConfiguration, for the databases; read 2027-01-03
    except: [
      'valkey 9.0',
      { selectError: undefined, databases: 1024, notInTransaction: undefined },
    ],
    // BestPractices.Clients.Redis.LuaScripts; read 2027-01-01
    scriptsNeedKey: true,
  },
  {
    // https://docs.aws.amazon.com/memorydb/latest/devguide/
    name: 'memorydb',
    title: 'MemoryDB',
    // engine-versions, json-gs; read 2027-01-01
    engines: ['redis 7.1 json', 'redis 6.2 json', 'redis 7.0 json', 'valkey 7.2 json'],
    // restrictedcommands; read 2027-01-01
    disabled: `acl|deluser acl|load acl|save acl|setuser bgrewriteaof bgsave cluster|addslots
      cluster|delslots cluster|setslot config debug migrate module replicaof save shutdown slaveof
      sync`,
    // shards, which describes every deployment as a cluster; read 2027-01-01
    ...CLUSTER_MODE,
  },
  {
    // https://learn.microsoft.com/azure/azure-cache-for-redis/
    name: 'azure-cache',
    title: 'Azure Cache for Redis',
    // cache-overview; read 2027-01-01
    engines: ['redis 6.0'],
    // cache-configure; read 2027-01-01
    // MODULE is from users' reports:
    // https://github.com/langchain-ai/langchain/issues/6075; 2023-06-13
    // https://github.com/redis/redis-vl-python/issues/212; 2024-09-03
    disabled: `${CLUSTER_WRITES} acl bgrewriteaof bgsave config debug migrate module replicaof save
      shutdown slaveof sync`,
  },
  {
    ...AZURE_MANAGED,
    name: 'azure-managed-redis',
    title: 'Azure Managed Redis',
    // architecture, on the Enterprise clustering policy; 2025-12-08
    oneSlotExcept: 'del exists mget mset touch unlink',
  },
  {
    ...AZURE_MANAGED,
    // architecture, on the Non-clustered policy, which has no sharding; 2025-12-08
    name: 'azure-managed-redis-non-clustered',
    title: 'Azure Managed Redis without clustering',
  },
  {
    // https://cloud.google.com/memorystore/docs/redis/
    name: 'memorystore',
    title: 'Memorystore for Redis',
    // supported-versions; read 2027-01-01
    engines: ['redis 7.2', 'redis 6.2', 'redis 7.0'],
    // supported-commands; 2026-10-13. It lists MODULE LIST neither as supported nor as blocked, and
    // https://github.com/redis/redis-vl-python/issues/348 found MODULE unknown; 2025-06-06
    disabled: `acl bgrewriteaof bgsave client|* command config debug lastsave migrate module object
      replicaof save shutdown`,
    // supported-commands, in a copy that lists the subcommands; read 2027-01-03
    kept: `client|caching client|getname client|getredir client|help client|id client|info
      client|kill client|list client|no-touch client|reply client|setname client|tracking
      client|trackinginfo`,
  },
  {
    // https://upstash.com/docs/redis/
    name: 'upstash',
    title: 'Upstash',
    // overall/compatibility; read 2027-01-03
    engines: ['redis 8.4 json', 'redis 8.2 json'],
    // The commands of Redis 8.2 that have no page in commands/, and the reverse; 2026-08-21
    disabled: `acl|dryrun bgrewriteaof bgsave client|* command|* config|* debug failover
      function|dump function|restore json.numpowby lastsave latency lcs lolwut memory|* migrate
      module move object pfdebug pfselftest pubsub|shardchannels pubsub|shardnumsub replicaof role
      save script|debug shutdown slaveof slowlog sort sort_ro spublish ssubscribe substr
      sunsubscribe swapdb sync vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrem
      vsetattr vsim xsetid`,
    kept: `client|getname client|id client|info client|list client|setinfo client|setname config|get
      config|set memory|usage`,
    // overall/changelog; 2026-09
    backported: {
      '8.4': 'delex digest msetex set',
      '8.8': `arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen
        armget armset arnext arop arring arscan arseek arset`,
      '8.10': 'sdiffcard sunioncard',
    },
    // features/key-locking; read 2027-01-03
    hasKeyLocking: true,
    // The number is from https://github.com/upstash/skills (redis-best-practices), and the error from
    // users' reports, such as graphql-mesh's commit e58b4acc; read 2027-01-03
    maxKeysForKeys: 100_000,
    // commands/connection/select; 2026-08-13
    ...ONE_DATABASE,
    // commands/server/config-set; 2026-08-21
    onlyDirective: 'notify-keyspace-events',
    // troubleshooting/max_request_size_exceeded; 2025-09-24
    maxRequestBytes: 10 * 1024 * 1024,
    // troubleshooting/max_key_size_exceeded; 2023-07-31
    maxKeyBytes: 32 * 1024,
  },
];
