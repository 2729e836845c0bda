/** The version numbers that respd reports. */

/** The Redis version that respd emulates: INFO's redis_version and HELLO's version. */
export const REDIS_VERSION = '7.2.6';

/** respd's own version. It repeats package.json, so that no file has to be read at run time. */
export const RESPD_VERSION = '0.3.0';
