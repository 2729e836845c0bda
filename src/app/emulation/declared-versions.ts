/** Converts the versions in the declaration of a command or an argument to those of server-versions.ts. */
import type { Availability } from '../../server/api/declaration.js';
import type { Since } from '../../server/config/server-versions.js';

export function declaredSince({ onlyIn, since = '1.0', valkeySince }: Availability): Since {
  if (onlyIn === 'respd') return 'respd';
  if (onlyIn === 'valkey') return `valkey ${since}`;
  if (onlyIn === 'redis') return `redis ${since}, not valkey`;
  return valkeySince === undefined ? `redis ${since}` : `redis ${since}, valkey ${valkeySince}`;
}
