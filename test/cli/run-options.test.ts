/** The options of `respd run`. test/package/respd-run.ts runs the program. */
import { expect, test } from 'vitest';
import { parseRunOptions } from '../../src/cli/with-server/options.js';

const parse = (line: string) => parseRunOptions(line.split(' ')).plan;

test('options become those of the library', () => {
  expect(
    parse('--sentinels 5 --replicas=1 --ui --bind 127.0.0.1 ::1 --user a on --user b off'),
  ).toEqual({
    kind: 'sentinels',
    hasCommand: true,
    options: {
      sentinels: 5,
      replicas: 1,
      'http-port': 'any',
      bind: '127.0.0.1 ::1',
      user: ['a on', 'b off'],
    },
  });
});

test.each([
  ['--clutser', 'Write: --cluster'],
  ['--maxmemry 1mb', 'Write: --maxmemory'],
  ['--cluster 3', 'takes no value'],
  ['--dir', 'needs a value'],
  ['--cluster --sentinels', 'Choose'],
  ['--masters 2', 'needs --cluster'],
  ['--clock date', 'real or manual'],
  ['--start-ms 1', 'needs --clock manual'],
  ['--appendonly yes', 'needs --dir'],
  ['--cluster --dir a', 'respd cluster --dir'],
  ['--daemonize yes', 'applies only'],
  ['redis.conf', 'not an option'],
])('%s is rejected', (line, message) => {
  expect(() => parse(line)).toThrow(message);
});
