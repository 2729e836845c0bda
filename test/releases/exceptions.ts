/**
 * The tests of earlier releases that fail with today's package, each with the reason why. A name is a
 * file under `test`, followed by the test's title unless the whole file cannot be loaded.
 */

const INTERNAL = 'It calls an internal module, which has changed.';
const PRIVATE_FIELD = 'It reads a private field of the server object.';
const SPY = 'It spies on an internal class, of which the package has its own copy.';
const OUTSIDE_CLIENT =
  'Its worker is no process of the command. That any client delayed the end was a bug of 0.6.0.';
const OTHER_NAME =
  'A corrected result: it expects a server to write files that its configuration does not name.';

const SPIES = {
  'web/values.test.ts: reading browses a large JSON document without serializing it': SPY,
  'web/values.test.ts: editing keeps the TTL of a binary hash field, and detects a concurrent write':
    SPY,
  'web/values.test.ts: editing does not overwrite a key that is created at the same time': SPY,
  'web/values.test.ts: renaming across slots loses no concurrent write to either name': SPY,
  'web/values.test.ts: renaming across slots keeps the copy if the connection to the old node is lost':
    SPY,
};

const BEFORE_0_10 = {
  ...SPIES,
  'cli/collector.test.ts: The garbage collector and compiler flags change only after a full collection if Node.js has flags, because V8 may be marking':
    "It reads V8's trace for an internal precaution, which only a flag that is no longer set needed.",
};

const NO_JUMPS = 'It expects the error for advance() on the default clock, which now can jump.';

const BEFORE_0_9 = {
  ...BEFORE_0_10,
  'library/create-server.test.ts: a manual clock advance needs a manual clock': NO_JUMPS,
  "library/test-handle.test.ts: the handle rejects with the server's errors, and for values that it cannot send":
    NO_JUMPS,
};

const BEFORE_0_7 = {
  ...BEFORE_0_9,
  'cli/crash.test.ts: an error from a system call, or with only Node.js frames, is a system error':
    'A corrected result: an uncaught file error has left an operation half done, and must end the server.',
};

export const EXCEPTIONS: Record<string, Record<string, string>> = {
  '0.5.0': {
    ...BEFORE_0_7,
    'cli/insistence.test.ts': INTERNAL,
    'cli/run-options.test.ts': INTERNAL,
    'cli/sentinel-start.test.ts: a Sentinel ignores appendonly and io-threads, with a warning':
      INTERNAL,
    'library/host-guard.test.ts': INTERNAL,
    'library/advance.test.ts: a cluster skips a year at rest without a warning or a reconnection':
      PRIVATE_FIELD,
    'library/advance.test.ts: a Sentinel deployment skips a year at rest without a warning or a reconnection':
      PRIVATE_FIELD,
    'library/data-locks.test.ts: a deleted lock file is replaced, unless another server has been quicker':
      PRIVATE_FIELD,
    'library/diverged-replica.test.ts: a writable replica diverges on a command whose syntax it rejects':
      PRIVATE_FIELD,
    'library/observability.test.ts: the slow log records only commands above the threshold, and is disabled by -1':
      PRIVATE_FIELD,
    'library/observability.test.ts: latency monitoring records slow commands as events, and LATENCY RESET clears them':
      PRIVATE_FIELD,
    'library/eviction.test.ts: maxmemory under noeviction rejects writes and queuing in MULTI with OOM, but allows GET and DEL':
      'A corrected result: a transaction that adds no data runs above maxmemory.',
    'package/projects.long.ts: respd run users of a directory share a server, which ends with the last one and keeps its data':
      'It lists the folder, which now also has the server log.',
    'cli/client/commands.test.ts: respd cli has the line commands of redis-cli':
      'It expects BZMPOP to come first in the help, where the new BZMOVE is.',
  },
  '0.6.0': {
    ...BEFORE_0_7,
    'cli/run.test.ts: a worker is served after Ctrl-C: []': OUTSIDE_CLIENT,
    'cli/run.test.ts: a worker is served after Ctrl-C: ["--dir","d"]': OUTSIDE_CLIENT,
    'cli/run-options.test.ts: a file for production gives what can apply, and a warning for the rest':
      'A corrected result: it expects that a stock redis.conf saves nothing.',
  },
  '0.7.0': {
    ...BEFORE_0_9,
    'cli/forms.test.ts: cluster takes every directive':
      'A corrected result: as Redis 8.8, it reads unset directives that only Valkey has.',
    'library/stored-data.test.ts: each server continues the data: namedRdb! stock bare namedRdb stock':
      OTHER_NAME,
    'library/stored-data.test.ts: each server continues the data: namedAof! bare stock rdb namedAof':
      OTHER_NAME,
    'library/stored-data.test.ts: each server continues the data: namedBoth! bare namedBoth':
      OTHER_NAME,
  },
  '0.8.0': BEFORE_0_9,
  '0.9.0': {
    ...BEFORE_0_10,
    'cli/client/transfer.test.ts: on a terminal, an export asks before it replaces a file that is not empty':
      'That question broke the scripts of 0.8.0, which waited for ever on a terminal.',
  },
};

/** These files of test/package are not run. They measure or install the package, and use no interface. */
export const NOT_INTERFACES = ['contents', 'installs', 'little-cpu', 'size', 'source-maps'];

/** Not run either. It calls an internal function, and would wait for a trigger that now comes later. */
export const HANGING_FILE = 'cli/warm-up.test.ts';

/** cli/forms.test.ts reads today's list of directives, and needs a value for each new one that takes text. */
export const NEWER_VALUES = `emulate: '', 'requirepass-file': '', 'masterauth-file': '',
  'http-token-file': '', 'tls-key-file-pass-file': '', 'tls-client-key-file-pass-file': '',
  'synchronous-group': '',`;
