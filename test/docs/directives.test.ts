/**
 * docs/hidden-directives.md is generated from the directive declarations.
 * `npx vitest run test/docs/directives.test.ts --update` regenerates it.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { DIRECTIVE_GROUPS, DIRECTIVES } from '../../src/server/config/directives/index.js';
import { makeConfig } from '../server/config/memory-files.js';

const PAGE = fileURLToPath(new URL('../../docs/hidden-directives.md', import.meta.url));
const HEAD = `# Hidden directives

\`CONFIG GET *\` and [redis.conf.example](../redis.conf.example) omit these directives. CONFIG GET returns one if you give its exact name,
and they are set like any other.

| Directive | Default | Meaning |
| --- | --- | --- |
`;

test('hidden-directives.md lists every hidden directive', async () => {
  const config = makeConfig();
  const hidden = DIRECTIVE_GROUPS.flatMap(({ directives }) => Object.entries(directives)).filter(
    ([, directive]) => directive.hidden,
  );
  const rows = hidden.map(([name, { about, note, inert, immutable }]) => {
    const value = config.rewriteLines(name)[0]?.text ?? '""';
    const remarks = [about, note ?? (inert && 'No effect in respd.'), immutable && 'Startup only.'];
    return `| \`${name}\` | \`${value}\` | ${remarks.filter(Boolean).join(' ')} |\n`;
  });
  await expect(HEAD + rows.sort().join('')).toMatchFileSnapshot(PAGE);
});

test('compatibility.md lists exactly the directives that have no effect', () => {
  const page = readFileSync(new URL('../../docs/compatibility.md', import.meta.url), 'utf8');
  const [table] = /Directives without effect.*?\n\n/s.exec(page)!;
  const listed = [...table.matchAll(/`(.+?)`/g)].map(([, name]) => name);
  const inert = Object.keys(DIRECTIVES).filter((name) => DIRECTIVES[name].inert);
  expect(listed.sort()).toEqual(inert.sort());
});
