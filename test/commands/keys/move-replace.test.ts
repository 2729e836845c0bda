import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import { describeReplies } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

describeReplies('MOVE with REPLACE', [
  'SET k old EX 100',
  ['MOVE k 1 REPLACE', ':1'],
  ['MOVE k 1 REPLACE', ':0'],
  'RPUSH k new',
  ['MOVE k 1', ':0'],
  ['MOVE k 1 FORCE', /wrong number of arguments/],
  [`EVAL "return redis.call('move', 'k', 1, 'replace')" 0`, ':1'],
  'SELECT 1',
  ['LINDEX k 0', '"new"'],
  ['TTL k', ':-1'],
]);

test('an AOF with MOVE REPLACE loads', async () => {
  const dir = opened.folder();
  const lines = ['SET k old', 'SELECT 1', 'SET k new', 'MOVE k 0 REPLACE'];
  const requests = lines.map((line) => encodeRequest(...line.split(' ')));
  writeFileSync(join(dir, 'appendonly.aof'), Buffer.concat(requests));
  expect(await opened.redis(await opened.server({ dir, appendonly: true })).get('k')).toBe('new');
});
