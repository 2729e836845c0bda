/**
 * The tests of the last release that fail with today's package, each with the reason why. A test's name is its
 * file under `test`, a colon and its title. An entry covers all tests whose name begins with it.
 */

const VERSION = 'Upgrade step 1: it expects the version 7.2.6, or the INFO of that version.';
const PASSWORD = 'Upgrade step 2: the warning now advises `requirepass`, which has become a cure.';
const TITLE =
  'Upgrade step 13: after the restart for a larger heap, the title has room for the path.';
const SPY = 'It spies on an internal class, of which the package has its own copy.';
const OWN_CLASSES = "It calls an internal module, whose error classes are not the package's.";
const DIR_ALONE =
  'Upgrade step 22: `dir` alone is an error without an RDB file, and no warning with one.';
const FIXTURE = 'Upgrade step 23: a server that does not save keeps its fixture, and resets to it.';
const INFERENCE = 'Upgrade step 24: `--dir` no longer infers files, sharing or seeding.';
const RECORD =
  'Upgrade step 22: the record and the warnings of a seed cover the library and `data` too.';
const REMOVED = 'Upgrade step 25: it uses a removed option, or the old name of a LoadError.';
const INTERNAL =
  'It imports an internal function, or asks an internal route of the web UI, that is gone.';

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
  'cli/client/transfer.test.ts: an import reads UTF-16':
    'Upgrade step 27: one of its files has no byte order mark.',
  'cli/forms.long.ts: createServer with a folder': DIR_ALONE,
  'cli/run-options.test.ts: with --test-controls --appendonly no, whether': INFERENCE,
  'cli/run-options.test.ts: a read-only folder is private': INFERENCE,
  'cli/run-options.test.ts: a file for production': INFERENCE,
  'cli/run.long.ts: a changed data file': RECORD,
  'cli/run.long.ts: a data file that is added later': RECORD,
  'cli/run.long.ts: each server has its own fixture: --appendonly no': INFERENCE,
  'cli/run.long.ts: each server has its own fixture: --private': RECORD,
  'cli/run.long.ts: a worker is told': INFERENCE,
  'cli/run.long.ts: SAVE does not double the seed': FIXTURE,
  'library/data-file-runs.test.ts': FIXTURE,
  'library/errors.test.ts: createServer rejects with LOAD_FAILED': REMOVED,
  'library/errors.test.ts: spawnServer rejects with LOAD_FAILED': REMOVED,
  'library/errors.test.ts: joinServer rejects with LOAD_FAILED': REMOVED,
  'library/errors.test.ts: a restart through the control port': REMOVED,
  'library/large-data-file.long.ts: in UTF-': INTERNAL,
  'library/loaded-data.test.ts: without the option': FIXTURE,
  'library/no-children.long.ts: a failing fork': DIR_ALONE,
  'library/no-children.long.ts: a spawn denied': DIR_ALONE,
  'library/persistence.test.ts: Keys are saved': DIR_ALONE,
  'library/persistence.test.ts: A missing dir': DIR_ALONE,
  'library/released.test.ts: the released routes': INTERNAL,
  'library/seed-record.test.ts': INTERNAL,
  'library/shared-server.test.ts: a directory with {}': DIR_ALONE,
  'library/spawn.test.ts: a binary argument': REMOVED,
  'library/spawn.test.ts: reset() keeps function libraries': REMOVED,
  'library/stored-data.test.ts': INFERENCE,
  'library/test-handle.test.ts': INTERNAL,
  'package/projects.long.ts: the host process is not changed': DIR_ALONE,
  'web/connections.long.ts': INTERNAL,
  'web/group.test.ts: refuses to read keys': INTERNAL,
  "web/web.test.ts: the web UI's API shows keys": INTERNAL,
  "web/web.test.ts: the web UI's API paginates": INTERNAL,
  'web/web.test.ts: a visitor of the web UI sees only': INTERNAL,
};

/**
 * These files of test/package are not run. Most measure or install the package, and use no interface. The tests
 * of existing-suites.ts connect to another server on purpose, and would each retry for a minute (upgrade step 20).
 */
export const NOT_RUN = [
  'contents',
  'existing-suites',
  'installs',
  'little-cpu',
  'size',
  'source-maps',
];
