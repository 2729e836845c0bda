/**
 * The tests of the last release that fail with today's package, each with the reason why. A name is a
 * file under `test`, followed by the test's title unless the whole file cannot be loaded.
 */

const VERSION = 'Upgrade step 1: it expects the version 7.2.6, or the INFO of that version.';
const PASSWORD = 'Upgrade step 2: the warning now advises `requirepass`, which has become a cure.';
const TITLE =
  'Upgrade step 13: after the restart for a larger heap, the title has room for the path.';
const SPY = 'It spies on an internal class, of which the package has its own copy.';
const OWN_CLASSES = "It calls an internal module, whose error classes are not the package's.";

export const EXCEPTIONS: Record<string, string> = {
  'cli/command-line.test.ts: --version and --help print their text and exit with 0': VERSION,
  'cli/forms.long.ts: cluster takes every directive':
    'Upgrade step 12: it starts a cluster with a protected bus and without TLS.',
  'cli/password-variables.long.ts: {"REDIS_PASSWORD":"hunter2"} with the file "aclfile empty.acl" causes one warning':
    PASSWORD,
  'cli/password-variables.long.ts: {"REDIS_PASSWORD":"hunter2"} with the file "user default on nopass ~* +@all" causes one warning':
    PASSWORD,
  'cli/program-names.long.ts: redis-server runs the server': VERSION,
  'cli/program-names.long.ts: pidof finds bin/respd.cjs in a deep folder as respd': TITLE,
  'cli/program-names.long.ts: pidof finds dist/main.js in a deep folder as respd': TITLE,
  'cli/program-names.long.ts: redis-check-aof and -check-rdb check files': VERSION,
  'cli/program-names.long.ts: valkey-check-aof and -check-rdb check files': VERSION,
  "cli/run.long.ts: a plain server and respd run warn of the other one's data in a folder":
    'Upgrade step 5: the server log also names the side copy.',
  'library/errors.test.ts: the setup of a runner rejects with BAD_VALUE': OWN_CLASSES,
  'library/errors.test.ts: the setup of a runner rejects with EADDRINUSE': OWN_CLASSES,
  'library/errors.test.ts: the setup of a runner rejects with BAD_TLS_CONFIG': OWN_CLASSES,
  'library/errors.test.ts: the setup of a runner rejects with LISTEN_FAILED': OWN_CLASSES,
  'library/errors.test.ts: the setup of a runner rejects with LOAD_FAILED': OWN_CLASSES,
  'web/exporter.test.ts: redis_exporter scrapes respd without errors, and its metrics match /metrics':
    VERSION,
  'web/values.test.ts: reading browses a large JSON document without serializing it': SPY,
  'web/values.test.ts: editing keeps the TTL of a binary hash field, and detects a concurrent write':
    SPY,
  'web/values.test.ts: editing does not overwrite a key that is created at the same time': SPY,
  'web/values.test.ts: renaming across slots loses no concurrent write to either name': SPY,
  'web/values.test.ts: renaming across slots keeps the copy if the connection to the old node is lost':
    SPY,
  "web/web.test.ts: the web UI's API returns the overview, clients and slow log": VERSION,
  'cli/client/commands.test.ts: redis-cli commands -n 99 ping':
    'Upgrade step 14: the client stops after a refused SELECT.',
};

/** These files of test/package are not run. They measure or install the package, and use no interface. */
export const NOT_INTERFACES = ['contents', 'installs', 'little-cpu', 'size', 'source-maps'];
