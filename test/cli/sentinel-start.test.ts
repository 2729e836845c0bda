import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { dropServerDirectives } from '../../src/cli/sentinel-start.js';
import { Config } from '../../src/server/config/config.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import { setDirective } from '../support/set-directive.js';

test('a Sentinel ignores appendonly and io-threads, with a warning', () => {
  const config = new Config({ workingDirectory: tmpdir(), directories: nodeFiles() });
  setDirective(config, 'appendonly', true);
  setDirective(config, 'io-threads', 4);
  expect(dropServerDirectives(config)).toEqual([
    'appendonly has no effect on a Sentinel.',
    'io-threads has no effect on a Sentinel.',
  ]);
  expect(config.values).toMatchObject({ appendonly: false, 'io-threads': 1, save: [] });
});
