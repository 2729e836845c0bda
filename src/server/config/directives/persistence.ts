/** Persistence directives: RDB snapshots and the AOF. */
import { INT_MAX, INT_MIN, LONG_MAX } from '../c-numbers.js';
import { directory, savePoints } from '../types/list.js';
import { integer, memory, oneOf, text, yesNo } from '../types/scalar.js';
import { checkAofFileName, checkDbFileName, checkDirName } from '../value-checks.js';

const MIB = 1024 ** 2;

export const snapshotDirectives = {
  save: savePoints(
    [
      { seconds: 3600, changes: 1 },
      { seconds: 300, changes: 100 },
      { seconds: 60, changes: 10000 },
    ],
    {
      about:
        'The save points, as pairs of seconds and changes, on one line or several. An RDB file ' +
        'is saved when, for any pair, that many seconds have passed and that many changes were ' +
        'made since the last save. "" disables automatic saves.',
    },
  ),
  'stop-writes-on-bgsave-error': yesNo('yes', {
    about:
      'Rejects writes with a MISCONF error after a background save has failed, until a save ' +
      'succeeds.',
  }),
  rdbcompression: yesNo('yes', {
    about: 'Compresses long strings in RDB files with LZF.',
  }),
  rdbchecksum: yesNo('yes', {
    about: 'Writes a CRC64 checksum at the end of RDB files, and verifies it when loading.',
    immutable: true,
  }),
  'rdb-version': oneOf(['auto', '9', '10', '11', '12', '80'], 'auto', {
    about:
      'The RDB format version to write: 9 for Redis 5 and 6, 10 for 7.0, 11 for 7.2, 12 for ' +
      '7.4, or 80 for Valkey 9. auto picks the oldest version that can hold the ' +
      'data. Versions 9 and 10 drop some stream metadata, and log a warning. Replicas that do ' +
      'not report their version also get this format.',
  }),
  'rdb-stream-backlen': oneOf(['wide', 'narrow'], 'wide', {
    about:
      'How RDB data encodes a stream field or value of 16,378, 2,097,146 or 268,435,450 bytes. ' +
      'Redis 8.8 and Valkey 9.1 need narrow, and earlier servers wide. respd reads both.',
  }),
  'rdb-version-check': oneOf(['strict', 'relaxed'], 'strict', {
    about:
      'With relaxed, respd tries to load RDB data of a later version than it knows: from files, ' +
      'from a master and in RESTORE. An unknown type is still an error.',
  }),
  'rdb-repair-streams': yesNo('no', {
    about:
      'Loads an RDB file or AOF base file even if the pending entries lists of a consumer ' +
      'group are inconsistent. Each repaired group is logged.',
  }),
  'sanitize-dump-payload': oneOf(['no', 'yes', 'clients'], 'no', {
    about:
      'With yes, files and the data from a master are checked for duplicate members. The RESTORE ' +
      'payloads of clients are also checked with no or clients, unless the user has ' +
      'skip-sanitize-payload. respd always validates the structure of a value.',
  }),
  dbfilename: text(
    'dump.rdb',
    {
      about: 'The name of the RDB file in dir. If empty, none is loaded and saves fail.',
      protected: true,
    },
    { check: checkDbFileName },
  ),
  'rdb-del-sync-files': yesNo('no', {
    about:
      'Deletes RDB files that were created only for a full sync, if both save and appendonly ' +
      'are off.',
  }),
  dir: directory('./', {
    about:
      'The directory for all data files. Relative paths in other directives are resolved ' +
      'against it.',
    protected: true,
    denyWhileLoading: true,
  }),
  'rdb-save-incremental-fsync': yesNo('yes', {
    about: 'Calls fsync periodically while an RDB file is written, instead of only at the end.',
  }),
  'rdb-key-save-delay': integer({ min: INT_MIN, max: INT_MAX }, 0, {
    about: 'For tests: microseconds to pause after saving each key. -n pauses after one key in n.',
    hidden: true,
  }),
  'key-load-delay': integer({ min: INT_MIN, max: INT_MAX }, 0, {
    about: 'For tests: microseconds to pause after loading each key. -n pauses after one key in n.',
    hidden: true,
  }),
  'loading-process-events-interval-bytes': integer({ min: 1024, max: INT_MAX }, 2 * MIB, {
    about: 'While loading, serves clients each time this many bytes have been read.',
    hidden: true,
  }),
};

export const appendOnlyDirectives = {
  appendonly: yesNo('no', {
    about:
      'Enables the append-only file (AOF), which records every write and is replayed at ' +
      'startup.',
    denyWhileLoading: { unless: 'appendOnlyWhileLoading' },
  }),
  appendfilename: text(
    'appendonly.aof',
    { about: 'The prefix of the AOF file names.', immutable: true },
    { check: checkAofFileName },
  ),
  appenddirname: text(
    'appendonlydir',
    { about: 'The subdirectory of dir that holds the AOF files.', immutable: true },
    { check: checkDirName('appenddirname') },
  ),
  backupdirname: text(
    'backupdir',
    {
      about: 'The subdirectory of dir that holds the files of the BACKUP command.',
      immutable: true,
      hidden: true,
    },
    { check: checkDirName('backupdirname') },
  ),
  'backup-sealed-ttl': integer({ min: 0, max: INT_MAX }, 0, {
    unit: 'seconds',
    about: 'Seconds after which a sealed backup is deleted. 0 keeps it until BACKUP CLEANUP.',
  }),
  'keep-previous-files': yesNo('no', {
    about:
      'Sets the RDB file and the AOF aside, in the directory <dbfilename>.kept, before FLUSHALL, FLUSHDB, ' +
      'a full sync, or a start that loads the older of the two. Up to four generations are kept.',
  }),
  appendfsync: oneOf(['everysec', 'always', 'no'], 'everysec', {
    about:
      'When to fsync the AOF: always (before replying to a write), everysec (once per second), ' +
      'or no (the operating system decides).',
  }),
  'no-appendfsync-on-rewrite': yesNo('no', {
    about: 'Skips fsync of the AOF while a background save or an AOF rewrite is running.',
  }),
  'auto-aof-rewrite-percentage': integer({ min: 0, max: INT_MAX }, 100, {
    about:
      'Rewrites the AOF when it has grown by this percentage since the last rewrite. 0 ' +
      'disables automatic rewrites.',
  }),
  'auto-aof-rewrite-min-size': memory({ min: 0, max: LONG_MAX }, 64 * MIB, {
    about: 'The minimum size of the AOF for an automatic rewrite.',
  }),
  'aof-load-truncated': yesNo('yes', {
    about:
      'Loads an AOF whose last command is incomplete, as after a power failure, and logs a ' +
      'warning. With no, the server refuses to start.',
  }),
  'aof-load-corrupt-tail-max-size': integer({ min: 0, max: LONG_MAX }, 0, {
    about:
      'If the last AOF file is corrupt, and at most this many bytes follow its last valid command, ' +
      'they are discarded at startup with a warning. Otherwise the server refuses to start.',
    since: '8.4',
  }),
  'aof-checksum': yesNo('yes', {
    about:
      'Keeps checksums of the AOF in files beside it, and refuses to start if they show damage. ' +
      'With no, they are ignored and deleted.',
    immutable: true,
    hidden: true,
  }),
  'aof-use-rdb-preamble': yesNo('yes', {
    about:
      'Writes the AOF base file in RDB format, which is smaller and loads faster than commands.',
  }),
  'aof-timestamp-enabled': yesNo('no', {
    about: 'Writes timestamps to the AOF, so that it can be truncated for point-in-time recovery.',
  }),
  'aof-rewrite-incremental-fsync': yesNo('yes', {
    about: 'Calls fsync periodically during an AOF rewrite, instead of only at the end.',
  }),
  'aof-disable-auto-gc': yesNo('no', {
    about: 'For tests: keeps the old AOF files after a rewrite.',
    hidden: true,
  }),
};
