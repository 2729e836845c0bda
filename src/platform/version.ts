/** The version numbers that respd reports. */

/** The Redis version that respd emulates: INFO's redis_version and HELLO's version. */
export const REDIS_VERSION = '7.2.6';

/** respd's own version. It repeats package.json, so that no file has to be read at run time. */
export const RESPD_VERSION = '0.6.0';

/** Converts `major.minor.patch` to 0x00MMmmpp, like `redis.REDIS_VERSION_NUM`. The patch is optional. */
export function versionNumber(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number);
  return (major << 16) | (minor << 8) | patch;
}

/** Whether `version` is `since` or later. */
export function isAtLeast(version: string, since: string): boolean {
  return versionNumber(version) >= versionNumber(since);
}

const lastAsked = { version: REDIS_VERSION, isRedis8: false };

/** Whether `version` is 8.0 or later. Commands ask on each call, so the last answer is kept. */
export function isRedis8(version: string): boolean {
  if (version !== lastAsked.version)
    Object.assign(lastAsked, { version, isRedis8: isAtLeast(version, '8.0') });
  return lastAsked.isRedis8;
}
