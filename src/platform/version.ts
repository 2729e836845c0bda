/** The version numbers that respd reports. */

/** The Redis version that respd reports by default: INFO's redis_version and HELLO's version. */
export const REDIS_VERSION = '8.8.0';

/** respd's own version. It repeats package.json, so that no file has to be read at run time. */
export const RESPD_VERSION = '0.10.0';

/** Converts `major.minor.patch` to 0x00MMmmpp, like `redis.REDIS_VERSION_NUM`. The patch is optional. */
export function versionNumber(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number);
  return (major << 16) | (minor << 8) | patch;
}

/** Whether `version` is `since` or later. */
export function isAtLeast(version: string, since: string): boolean {
  return versionNumber(version) >= versionNumber(since);
}
