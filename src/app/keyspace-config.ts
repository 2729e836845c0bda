/** Copies directives into fields of the keyspace, so that its hot code need not look them up. */
import type { EncodingLimits } from '../keyspace/encoding-limits.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Config } from '../server/config/config.js';

/** Applies the directives now, and again after each CONFIG SET. */
export function applyKeyspaceConfig(config: Config, keyspace: Keyspace): void {
  applyEncodings(config, keyspace.limits);
  config.follow(
    ['lazyfree-lazy-expire', 'lazyfree-lazy-eviction', 'lazyfree-lazy-server-del'],
    (values) => {
      keyspace.expiresLazily = values['lazyfree-lazy-expire'];
      keyspace.evictsLazily = values['lazyfree-lazy-eviction'];
      keyspace.setReplacesLazily(values['lazyfree-lazy-server-del']);
    },
  );
}

/** The directives that select encodings, and the fields that hold their values. */
const ENCODING_LIMITS = {
  'hash-max-listpack-entries': 'hashMaxListpackEntries',
  'hash-max-listpack-value': 'hashMaxListpackValue',
  'list-max-listpack-size': 'listMaxListpackSize',
  'list-compress-depth': 'listCompressDepth',
  'set-max-intset-entries': 'setMaxIntsetEntries',
  'set-max-listpack-entries': 'setMaxListpackEntries',
  'set-max-listpack-value': 'setMaxListpackValue',
  'zset-max-listpack-entries': 'zsetMaxListpackEntries',
  'zset-max-listpack-value': 'zsetMaxListpackValue',
  'stream-node-max-bytes': 'streamNodeMaxBytes',
  'stream-node-max-entries': 'streamNodeMaxEntries',
  'stream-idmp-duration': 'streamIdmpDuration',
  'stream-idmp-maxsize': 'streamIdmpMaxSize',
} as const;

/** Keeps the encoding limits in sync with the configuration. */
export function applyEncodings(config: Config, limits: EncodingLimits): void {
  const names = Object.keys(ENCODING_LIMITS) as (keyof typeof ENCODING_LIMITS)[];
  config.follow(names, (values) => {
    for (const name of names) limits[ENCODING_LIMITS[name]] = values[name];
  });
}
