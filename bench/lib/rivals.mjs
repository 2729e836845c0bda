/** Chooses the servers that respd is compared with. The goals are set against Redis 8.8. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const PACKAGE = 'redis-server=8.8';
const PREFIX = fileURLToPath(new URL('../../build/redis-8.8', import.meta.url));

/**
 * The goals are checked against the first program.
 * @param {string[]} named the values of --against
 */
export function rivalPrograms(named) {
  if (named.length > 0) return named.map((path) => (path.includes('/') ? resolve(path) : path));
  return [process.env.REDIS_SERVER || process.env.REDIS_8_SERVER || defaultRival()];
}

/** Redis 8.8 from PATH or from conda-forge, or else whichever Redis is in PATH. */
function defaultRival() {
  const installed = `${PREFIX}/bin/redis-server`;
  if (String(spawnSync('redis-server', ['--version']).stdout).includes('v=8.8.'))
    return 'redis-server';
  if (!existsSync(installed))
    spawnSync('micromamba', ['create', '-q', '-y', '-p', PREFIX, '-c', 'conda-forge', PACKAGE], {
      stdio: ['ignore', 2, 2],
    });
  if (existsSync(installed)) return installed;
  console.error(
    'The goals are set against Redis 8.8. Install micromamba to get it. Using the redis-server in PATH.',
  );
  return 'redis-server';
}
