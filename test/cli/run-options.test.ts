/** The options of `respd run`. test/package/respd-run.ts runs the program. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseRunOptions } from '../../src/cli/run/options.js';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';

const opened = new Opened();
const parse = (line: string) => parseRunOptions(line.split(' ')).plan;

test('options become those of the library', () => {
  expect(
    parse(
      '--sentinels 5 --replicas=1 --synchronous --ui --bind 127.0.0.1 ::1 --user a on --user b off',
    ),
  ).toEqual({
    kind: 'sentinels',
    hasCommand: true,
    options: {
      sentinels: 5,
      replicas: 1,
      synchronous: true,
      'http-port': 'any',
      bind: '127.0.0.1 ::1',
      user: [
        ['a', 'on'],
        ['b', 'off'],
      ],
    },
  });
});

test.each([
  ['--clutser', 'Write: --cluster'],
  ['--maxmemry 1mb', 'Write: --maxmemory'],
  ['--cluster 3', 'takes no value'],
  ['--dir', 'needs a value'],
  ['--cluster --sentinels', 'Choose'],
  ['--group --sentinels', 'Choose --group or --sentinels'],
  ['--group --replicas 1', '--replicas needs --cluster or --sentinels'],
  ['--masters 2', 'needs --cluster'],
  ['--cluster --synchronous', '--synchronous needs --sentinels'],
  ['--clock date', 'real or manual'],
  ['--start-ms 1', 'needs --clock manual'],
  ['--appendonly yes', 'needs --dir'],
  ['--cluster --dir a', 'respd cluster --dir'],
  ['--daemonize yes', 'applies only'],
  ['missing.conf', "can't open config file"],
  ['a.conf b.conf', 'not an option'],
  ['--maxmemory 1.5gb', 'Write: --maxmemory 1536mb'],
  ['--private', 'needs --dir'],
  ['--data-file a --data-file-runs often', 'takes always or once'],
  ['--data-file-runs once', 'needs --data-file'],
  ['--env URL', 'NAME=VALUE'],
])('%s is rejected', (line, message) => {
  expect(() => parse(line)).toThrow(message);
});

test.skipIf(lacks({ isMet: process.platform === 'linux', needs: 'Linux' }))(
  'a read-only folder needs --private',
  () => {
    // Not even root may write there.
    expect(() => parse('--dir /proc/self --appendonly no')).toThrow('add --private');
    expect(parse('--dir /proc/self --private').isShared).toBe(false);
  },
);

test('repeated options add up, as in a file', () => {
  expect(parse('--dir d --save 60 1 --save 10 5').options.save).toBe('60 1 10 5');
});

test('a file for production gives what can apply, and a warning for the rest', () => {
  const file = join(opened.folder(), 'redis.conf');
  const text = 'dir ./\nport 0\nlogfile ""\npidfile /run/a\ndbfilename a.rdb\nappendonly yes\nhz 5';
  writeFileSync(file, `\ufeff${text.replaceAll('\n', '\r\n')}`);
  const { plan, warnings } = parseRunOptions([file]);
  expect(plan.options).toEqual({ hz: '5' });
  expect(warnings.join()).toMatch(/Ignoring pidfile.*Ignoring appendonly, which needs --dir/);
  writeFileSync(file, 'dir /no/such/volume\nappendonly no');
  const saveOf = (...args) => parseRunOptions([file, '--dir', 'd', ...args]).plan.options.save;
  expect([saveOf(), saveOf('--save', ''), saveOf('--private')]).toEqual([
    '3600 1 300 100 60 10000',
    '',
    undefined,
  ]);
});
