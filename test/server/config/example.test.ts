/**
 * redis.conf.example is generated from the directive declarations. This test checks that it is up to date, and
 * `npx vitest run test/server/config/example.test.ts --update` regenerates it.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { AnyDirective } from '../../../src/server/config/directive.js';
import {
  DIRECTIVE_GROUPS,
  type DirectiveName,
} from '../../../src/server/config/directives/index.js';
import { loadConfig } from '../../../src/server/config/file.js';
import { MemoryFiles, makeConfig } from './memory-files.js';

const PATH = fileURLToPath(new URL('../../../redis.conf.example', import.meta.url));
const WIDTH = 96;

const HEAD = `# Example configuration for respd. Every directive is set to its default value.
#
# To use a config file, pass its path as the first argument:
#
#     respd /path/to/redis.conf
#
# Syntax:
#
# - Each line has a directive name and its arguments, separated by spaces.
# - Quote an argument that contains spaces. Double quotes support escapes such as \\n, \\" and
#   \\x00, and single quotes keep the text literal. "" is the empty string.
# - Sizes take a case-insensitive unit. k, m and g are powers of 1000; kb, mb and gb are powers
#   of 1024.
# - If a directive appears more than once, the last line wins. The exception is save, whose lines
#   add up.
# - A line that starts with "#" is a comment. A comment can also follow a directive, with a space
#   on both sides of the "#". That is not allowed after a password or on a user line.
#
# Every directive is also a command-line option (--port 6380). CONFIG SET changes a directive on
# a running server, unless it is marked "Startup only". CONFIG REWRITE saves the current values to
# the config file.
#
# docs/hidden-directives.md lists the directives that CONFIG GET * omits. One of them makes a
# server for tests refuse what your production server lacks (docs/emulate.md):
#
# emulate redis 7.2

# ------------------------------------------------------------------------ Including other files

# include reads another config file at this point. A relative path is resolved against dir. The
# path may be a glob pattern, which can match any number of files, including none.
#
# include /etc/redis/local.conf
# include /etc/redis/conf.d/*.conf

# --------------------------------------------------------------- ACL users and renamed commands

# user defines an ACL user and its permissions. Use either user lines or an aclfile, not both.
# rename-command gives a command a new name, or disables it if the new name is "".
#
# user alice on >secret ~cache:* +@read +@write -@dangerous
# rename-command FLUSHALL ""
`;

/** The defaults that CONFIG REWRITE expresses by omitting the directive. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  bind: '* -::*',
  'http-bind': '127.0.0.1 -::1',
  replicaof: 'no one',
};

function comment(text: string): string {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    const fits = last !== undefined && last.length + word.length < WIDTH;
    if (fits) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(`# ${word}`);
  }
  return lines.join('\n');
}

/** @param saysInert whether to mention that a directive has no effect, unless its note already does */
function entry(name: string, directive: AnyDirective, saysInert: boolean): string {
  const isInert = saysInert && directive.inert && directive.note === undefined;
  const remarks = [
    directive.about,
    directive.note ?? '',
    isInert ? 'No effect in respd.' : '',
    directive.immutable ? 'Startup only.' : '',
    directive.alias === undefined ? '' : `Alias: ${directive.alias}.`,
  ];
  const text = comment(remarks.filter((remark) => remark !== '').join(' '));
  const lines = defaultLines(name).map((line) => `${name} ${line}\n`);
  return `${text}\n${lines.join('')}`;
}

function defaultLines(name: string): string[] {
  if (name === 'dir') return ['./'];
  const lines = makeConfig().rewriteLines(name as DirectiveName);
  return lines.length > 0 ? lines.map((line) => line.text) : [LEFT_OUT[name] ?? '""'];
}

function exampleText(): string {
  const chapters = DIRECTIVE_GROUPS.map(({ title, note, directives }) => {
    const shown = Object.entries(directives).filter(([, directive]) => !directive.hidden);
    const rule = `# ${'-'.repeat(WIDTH - title.length - 3)} ${title}`;
    const entries = shown.map(([name, directive]) => entry(name, directive, note === undefined));
    return [rule, ...(note === undefined ? [] : [comment(note)]), ...entries].join('\n\n');
  });
  return [HEAD, ...chapters].join('\n').replace(/\n{3,}/g, '\n\n');
}

describe('redis.conf.example', () => {
  it('says of every directive what its declaration says', async () => {
    await expect(exampleText()).toMatchFileSnapshot(PATH);
  });

  it('names every directive that is not hidden, with its default', () => {
    const lines = readFileSync(PATH, 'utf8').split('\n');
    for (const { directives } of DIRECTIVE_GROUPS)
      for (const [name, directive] of Object.entries(directives)) {
        const isNamed = lines.some((line) => line.startsWith(`${name} `));
        expect([name, isNamed]).toEqual([name, !directive.hidden]);
      }
  });

  it('is read without error and changes nothing', () => {
    const config = makeConfig();
    const files = new MemoryFiles({ '/example': readFileSync(PATH, 'utf8') });
    const extras = loadConfig(config, files, { configFile: '/example' });
    expect(config.values).toEqual(makeConfig().values);
    expect(Object.values(extras).flatMap((items) => [...items])).toEqual([]);
  });

  it('keeps to 100 columns', () => {
    const long = readFileSync(PATH, 'utf8')
      .split('\n')
      .filter((line) => line.length > 100);
    expect(long).toEqual([]);
  });
});
