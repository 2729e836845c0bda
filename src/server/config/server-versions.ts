/**
 * The one notation for the servers that an emulated behavior applies to:
 *
 *     redis 7.0                 from Redis 7.0 on, and all of Valkey, which is a fork of Redis 7.2
 *     redis 7.4                 from Redis 7.4 on
 *     redis 7.4, valkey 8.0     the same, and from Valkey 8.0 on
 *     redis 6.0, not valkey     Valkey has dropped it in its first own release, 8.0
 *     valkey 9.0                from Valkey 9.0 on
 *     respd                     no emulated server
 *     before …                  all other servers
 */
import { isAtLeast } from '../../platform/version.js';

type Product = 'redis' | 'valkey';
type Redis = `redis ${string}`;
type Valkey = `valkey ${string}`;

export type Since = Redis | Valkey | `${Redis}, ${Valkey | 'not valkey'}` | 'respd';
export type Versions = Since | `before ${Since}`;

export interface Release {
  readonly product: Product;
  /** Such as `7.2`. */
  readonly series: string;
}

const FORKED_AT = '7.2';
export const TITLES = { redis: 'Redis', valkey: 'Valkey' } as const;

export function isAmong(server: Release, versions: Versions): boolean {
  const { product, series } = server;
  if (versions.startsWith('before ')) return !isAmong(server, versions.slice(7) as Since);
  const hasKeptAll = product === 'valkey' && series === FORKED_AT;
  const since = (hasKeptAll ? versions.replace(', not valkey', '') : versions) as Since;
  const first = firstSeries(since, product);
  return first !== undefined && isAtLeast(series, first);
}

/** A sentence that names the first releases with a feature. */
export function requirementOf(since: Since): string {
  const releases = (['redis', 'valkey'] as const).flatMap((product) => {
    const first = firstSeries(since, product);
    return first === undefined ? [] : [`${TITLES[product]} ${first}`];
  });
  return releases.length === 0 ? 'Only respd has it.' : `It needs ${releases.join(' or ')}.`;
}

function firstSeries(since: Since, product: Product): string | undefined {
  const [, redis, valkey] = /^(?:redis (\d+\.\d+)[^ ]* ?)?(?:valkey (\d+\.\d+))?/.exec(since)!;
  if (product === 'redis') return redis;
  const isInherited = redis !== undefined && isAtLeast(FORKED_AT, redis);
  return isInherited && !since.endsWith('not valkey') ? FORKED_AT : valkey;
}
