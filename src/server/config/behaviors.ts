/**
 * The behaviors that depend on `redis-version`: where a later Redis is stricter than Redis 7.2, or
 * answers differently. Code asks for one by name, through `config.follows` or `call.follows`.
 * The tables in docs/compatibility.md are generated from these.
 */
import { isAtLeast, REDIS_VERSION } from '../../platform/version.js';
import { isAmong, type Release, type Since, type Versions } from './server-versions.js';

/** The first version that has a behavior, and its description in the manual. */
type Row = [since: string, about: string, valkeySince?: string];

/** The behaviors that come with the reported version, even if that is the default. */
export const REPORTED_BEHAVIORS = {
  luaOsClock: ['7.4', 'Scripts have `os.clock`.', '8.0'],
  subexpiryField: ['7.4', 'INFO has `subexpiry` for a database even if it is 0.'],
  luaJsonArrays: ['8.0', 'Scripts have `cjson.decode_array_with_array_mt`.'],
  moreStatistics: [
    '8.0',
    'INFO, CLUSTER INFO and MEMORY STATS have the fields of Redis 8, such as ' +
      '`expired_keys_active`.',
  ],
  shortCoordinates: ['8.0', 'Coordinates have the shortest exact form instead of 17 decimals.'],
  hiddenMigratingKeys: [
    '8.0',
    'A node [does not list or count](cluster.md#effect-on-clients) the keys that it is ' +
      'importing or has handed over.',
  ],
  lastIdInXreadError: ['8.0', "XREAD's error for a missing ID mentions `+`."],
  appendOnlyWhileLoading: ['8.0', '`CONFIG SET appendonly` works while a dataset is being loaded.'],
  hotKeysSection: ['8.6', 'INFO has the section `hotkeys`.'],
  slowCommandStatistics: ['8.8', "INFO's `commandstats` counts each command's slow log entries."],
  blessedKeysField: ['8.12', 'INFO has `blessed_keys` even if it is 0.'],
} satisfies Record<string, Row>;

/**
 * The behaviors that need `redis-version` to be set, because they can break a working program. They
 * reject a request, omit a notification, add a field that some clients reject, change what is
 * propagated, or warn of a default.
 */
export const EXPLICIT_BEHAVIORS = {
  clientWatchField: ['7.4', 'CLIENT INFO and ACL LOG have `watch`.', '8.0'],
  clientThreadField: ['8.0', 'CLIENT INFO and ACL LOG have `io-thread`.'],
  luaAclArity: ['8.0', '`redis.acl_check_cmd` rejects a wrong number of arguments.'],
  strictFieldExpiry: [
    '8.0',
    'Hash field TTLs after the year 4199, repeated expiry options and `XX GT` are rejected, ' +
      "with Redis 8.8's error texts.",
  ],
  hsetexPropagation: [
    '8.0',
    'HSETEX, and HINCRBYFLOAT on a field with a TTL, are propagated as HSETEX, which a ' +
      'replica before Redis 8.0 cannot apply. HEXPIRE is propagated with its condition.',
  ],
  singleHashExpiryEvent: [
    '8.0',
    'If a command such as HGET finds that the last field of a hash has expired, only `del` is' +
      ' notified. HSETEX notifies only `hexpired`.',
  ],
  immediateExpiry: [
    '8.0',
    'SET with an expiry time in the past deletes the key at once. SET, INCREX and RESTORE ' +
      'count such a key in `expired_keys`.',
  ],
  strictCursors: ['8.0', 'A negative or empty SCAN cursor is an error.', '9.0'],
  strictNames: [
    '8.0',
    '`cluster-announce-human-nodename` cannot contain spaces, commas, `=` or quotes. A ' +
      'Sentinel rejects control characters in names and script paths.',
  ],
  subscribeNeedsMemory: ['8.0', 'SUBSCRIBE fails above `maxmemory`.'],
  cleanHistoryReads: [
    '8.0',
    "XREADGROUP of a consumer's history does not count as a change, so its delivery counts are " +
      'not propagated.',
  ],
  clientTrafficFields: [
    '8.2',
    'CLIENT INFO and ACL LOG have `tot-net-in`, `tot-net-out` and `tot-cmds`.',
    '8.0',
  ],
  streamIdmpFields: [
    '8.6',
    'XINFO STREAM has the IDMP fields for every stream, not only for those that use IDMP.',
  ],
  clientPipelineFields: [
    '8.8',
    'CLIENT INFO and ACL LOG have `omem-shared`, `omem-unshared`, `read-events` and the ' +
      '`avg-pipeline-len` fields.',
  ],
  nackedCount: ['8.8', 'XINFO STREAM FULL has `nacked-count` for every group.'],
  openServerWarning: ['8.8', 'The server log warns at startup if no password is required.'],
  checkedCountMin: [
    '8.12',
    'CMS.INCRBY [accepts negative increments](sketches.md#count-min-counters), and an overflow ' +
      'changes nothing. CMS.INFO has `cell_size`.',
  ],
} satisfies Record<string, Row>;

/** What only an emulated server does. */
const EMULATED_BEHAVIORS = {
  /** A pending entry that was deleted from its stream is claimed like any other. */
  claimsDeletedEntries: 'before redis 7.0',
  /** A read or claim that finds no entry neither creates its consumer nor marks it as seen. */
  ignoresIdleConsumers: 'before redis 7.2',
  /** Above `maxmemory`, no command can be queued in a transaction, not even a read. */
  queuingNeedsMemory: 'before redis 7.4, valkey 8.0',
  /** An expiry time in the past is notified as `expired` or `hexpired`, and not as `del` or `hdel`. */
  pastExpiryIsExpired: 'valkey 8.1',
  /** SORT refuses a weight that is empty, starts with white space or has a NUL byte. */
  strictSortWeights: 'redis 8.8, valkey 9.1',
  /** FT.HYBRID has no `__score` if COMBINE gives the score another name. */
  hybridScoreRenamed: 'redis 8.4',
} satisfies Record<string, Versions>;

/** Where the real servers differ from the version at which `redis-version` has always given a behavior. */
const EMULATED_SINCE: Readonly<Record<string, Since>> = {
  strictCursors: 'redis 7.4, valkey 9.0',
  immediateExpiry: 'redis 8.8, valkey 8.0',
};

export type Behavior =
  | keyof typeof REPORTED_BEHAVIORS
  | keyof typeof EXPLICIT_BEHAVIORS
  | keyof typeof EMULATED_BEHAVIORS;
export type Behaviors = Readonly<Record<Behavior, boolean>>;

/** @param version `redis-version`, or '' if it is not set. `emulated` overrides it. */
export function behaviorsOf(version: string, emulated: Release | null = null): Behaviors {
  const rows = Object.entries<Row>({ ...REPORTED_BEHAVIORS, ...EXPLICIT_BEHAVIORS });
  const later = rows.map(([name, [redis, , valkey]]) => {
    if (emulated === null) {
      const isWithheld = version === '' && name in EXPLICIT_BEHAVIORS;
      return [name, !isWithheld && isAtLeast(version || REDIS_VERSION, redis)];
    }
    const since: Since = valkey ? `redis ${redis}, valkey ${valkey}` : `redis ${redis}`;
    return [name, isAmong(emulated, EMULATED_SINCE[name] ?? since)];
  });
  const own = Object.entries<Versions>(EMULATED_BEHAVIORS).map(([name, versions]) => [
    name,
    emulated !== null && isAmong(emulated, versions),
  ]);
  return Object.fromEntries([...later, ...own]) as Behaviors;
}

/** None of the behaviors. A command from a master or an AOF runs this way. */
export const BASE_BEHAVIORS: Behaviors = behaviorsOf('7.2');
