/** A command line that follows the habits of a shell or of Compose is answered with the one that works. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { verbHint } from '../../src/cli/mistakes.js';
import { commandHint } from '../../src/cli/run/command-hints.js';
import { Opened } from '../support/opened.js';
import { launch } from './launch.js';

const opened = new Opened();

test.each([
  ['stop', 1, /no subcommand "stop".* SHUTDOWN/],
  ['logs -f', 1, /tail -f/],
  ['up --ui --hz 5', 1, /Write: --http-port 8080/],
  ['--hz 5 -d', 1, /--daemonize yes/],
  ['--hz 5 a.conf', 1, /must be the first argument/],
  ['--data-file=a', 1, /Write: respd run --data-file/],
  ['-- npm test', 1, /write: respd run/],
  ['--dir logs --include up', 1, /Write: --include \/.*\/up\n/],
  ['--dir logs --logfile logs/a', 1, /Write: --logfile \/.*\/logs\/a\n/],
  ['cluster stop', 1, /Ctrl-C stops/],
  ['run --dir logs --private --logfile logs/a -- a', 1, /starts at --dir/],
  ['run up -- a', 127, /Write: respd run --include up \[OPTION/],
  ['run --hz 5 -- A=1 a', 127, /Write: respd run \.\.\. --env A=1 -- a\n/],
  ['run -- a=b', 127, /Write: respd run -- \.\/a=b/],
  ['run -- ./a=b', 126, /^ran\n$/],
])('respd %s', async (line, status, message) => {
  const cwd = opened.folder();
  mkdirSync(join(cwd, 'logs'));
  writeFileSync(join(cwd, 'up'), '# Settings\nmaxmemory 9mb');
  writeFileSync(join(cwd, 'a=b'), '#!/bin/sh\necho ran; exit 126', { mode: 0o755 });
  // An unreadable directory in PATH would turn 127 into 126.
  const { child, ended } = launch(cwd, line.split(' '), { ...process.env, PATH: '/usr/bin:/bin' });
  expect(await ended).toMatch(message);
  expect(child.exitCode).toBe(status);
});

test.each([
  [['A=1', 'B=x y', 'npm', 'test'], "--env A=1 --env 'B=x y' -- npm test"],
  [['A=1'], '--env A=1 -- COMMAND'],
  [['A=1 npm test'], "-- sh -c 'A=1 npm test'"],
  [['A=1', 'a|b'], "--env A=1 -- sh -c 'a|b'"],
  [['a && b'], "-- sh -c 'a && b'"],
  [["echo 'a'"], "-- sh -c 'echo '\\''a'\\'''"],
  [['cd', 'web', '&&', 'make'], "-- sh -c 'cd web && make'"],
  [['--ui', 'a'], 'belong before --'],
  [['README.md'], 'chmod +x README.md'],
  [['down'], 'SHUTDOWN'],
])('the command %j gets: %s', (command, text) => {
  expect(commandHint(command, [])).toContain(text);
});

test('a program that is merely missing gets no hint', () => {
  expect(commandHint(['serve', 'a b'], ['--'])).toBeUndefined();
});

test.each([
  ['start', '--daemonize yes'],
  ['restart', 'start it again'],
  ['status', 'INFO'],
  ['help', '--help'],
])('the verb %s gets: %s', (verb, text) => {
  expect(verbHint(verb)).toContain(text);
});
