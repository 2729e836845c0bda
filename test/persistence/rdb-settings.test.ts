/** The auxiliary fields of an RDB file. */
import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { rdbSettings } from '../../src/persistence/rdb/settings.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Config } from '../../src/server/config/config.js';
import { nodeFiles } from '../../src/server/config/node-files.js';

const position = { id: 'ab'.repeat(20), offset: 4711, db: 3 };
const parts = {
  clock: new ManualClock(0),
  config: new Config({ workingDirectory: tmpdir(), directories: nodeFiles() }),
  functions: () => [],
  moduleData: () => [],
  dialectFields: () => [],
  usedBytes: () => 0,
};

function replicationNotes(isAofBase: boolean, at?: typeof position) {
  const { auxFields } = rdbSettings(
    { ...parts, position: () => at, groupRecord: () => undefined },
    isAofBase,
  );
  return Object.fromEntries(auxFields.filter(([name]) => name.startsWith('repl-')));
}

test('An RDB file records the replication ID, offset and selected database', () => {
  expect(replicationNotes(false, position)).toEqual({
    'repl-stream-db': '3',
    'repl-id': position.id,
    'repl-offset': '4711',
  });
});

test('The replication fields are omitted without a replication history, and in an AOF base', () => {
  expect(replicationNotes(false)).toEqual({});
  expect(replicationNotes(true, position)).toEqual({});
});
