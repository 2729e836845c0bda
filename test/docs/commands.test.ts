/**
 * The table in docs/commands.md is generated from the command declarations. To regenerate it:
 * `UPDATE_DOCS=1 npx vitest run test/docs`.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { coreCommands } from '../../src/commands/index.js';
import { moduleCommands } from '../../src/modules/index.js';
import { RESPD_VERSION } from '../../src/platform/version.js';
import { sentinelCommands } from '../../src/sentinel/commands/index.js';
import type { CommandSpec } from '../../src/server/api/command.js';

const PAGE = new URL('../../docs/commands.md', import.meta.url);
const SECTION = /(<!-- commands -->\n)[\s\S]*?(<!-- \/commands -->)/;

test('commands.md lists every command', () => {
  const text = readFileSync(PAGE, 'utf8');
  const specs = [
    ...coreCommands,
    ...moduleCommands,
    ...sentinelCommands().filter(({ group }) => group === 'sentinel'),
  ];
  const wanted = text.replace(SECTION, `$1${commandTable(specs)}$2`);
  if (process.env['UPDATE_DOCS']) writeFileSync(PAGE, wanted);
  else expect(text).toBe(wanted);
});

test('the version in package.json is the one that the server reports', () => {
  const pkg = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  expect(JSON.parse(pkg).version).toBe(RESPD_VERSION);
});

test('the lock file agrees with package.json, so that npm install leaves it unchanged', () => {
  const read = (name) =>
    JSON.parse(readFileSync(new URL(`../../${name}`, import.meta.url), 'utf8'));
  const { version, engines, devDependencies } = read('package.json');
  expect(read('package-lock.json').packages['']).toMatchObject({
    version,
    engines,
    devDependencies,
  });
});

function commandTable(specs: readonly CommandSpec[]): string {
  const groups = new Map<string, string[]>();
  for (const spec of specs) {
    const group = spec.module === undefined ? spec.group : `module ${spec.module.name}`;
    const names = groups.get(group) ?? [];
    names.push(spec.name.toUpperCase() + subcommands(spec));
    groups.set(group, names);
  }
  const rows = [...groups]
    .sort()
    .map(([group, names]) => `| ${group} | ${names.sort().join(', ')} |`);
  return `| group | commands |\n| --- | --- |\n${rows.join('\n')}\n`;
}

function subcommands({ subcommands: subs }: CommandSpec): string {
  if (subs === undefined) return '';
  return ` (${subs
    .map((sub) => sub.name.toUpperCase())
    .sort()
    .join(' ')})`;
}
