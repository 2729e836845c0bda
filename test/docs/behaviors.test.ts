/**
 * The table of `redis-version` in docs/compatibility.md is generated from the declarations.
 * `npx vitest run test/docs/behaviors.test.ts --update` regenerates it.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { BEHAVIORS, behaviorsOf, DEFAULT_BEHAVIORS } from '../../src/server/config/behaviors.js';

const PAGE = fileURLToPath(new URL('../../docs/compatibility.md', import.meta.url));
const HEAD = '| From | Change |\n| --- | --- |\n';

test('compatibility.md lists every behavior that follows redis-version', async () => {
  const [before, rest] = readFileSync(PAGE, 'utf8').split(HEAD);
  const rows = Object.values(BEHAVIORS).map(([since, about]) => `| ${since} | ${about} |`);
  const after = rest.slice(rest.indexOf('\n\n'));
  await expect(before + HEAD + rows.join('\n') + after).toMatchFileSnapshot(PAGE);
});

test('a behavior is off by default, and on from its version', () => {
  expect(Object.values(DEFAULT_BEHAVIORS)).not.toContain(true);
  expect(behaviorsOf('8.6.9')).toMatchObject({ hotKeysSection: true, nackedCount: false });
  expect(behaviorsOf('8.10.0')).toMatchObject({ hotKeysSection: true, nackedCount: true });
});
