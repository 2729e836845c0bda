/** A server log that discards everything: the default in library mode. */
import type { ServerLog } from './log.js';

export const silentLog: ServerLog = {
  debug() {},
  verbose() {},
  notice() {},
  warning() {},
  setLevel() {},
  setFormat() {},
};
