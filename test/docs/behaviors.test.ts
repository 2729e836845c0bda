/**
 * The tables of `redis-version` in docs/compatibility.md are generated from the declarations.
 * `npx vitest run test/docs/behaviors.test.ts --update` regenerates them.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import {
  BASE_BEHAVIORS,
  behaviorsOf,
  EXPLICIT_BEHAVIORS,
  REPORTED_BEHAVIORS,
} from '../../src/server/config/behaviors.js';

const PAGE = fileURLToPath(new URL('../../docs/compatibility.md', import.meta.url));
const HEAD = '| From | Change |\n| --- | --- |\n';

test('compatibility.md lists every behavior that follows redis-version', async () => {
  const [before, ...parts] = readFileSync(PAGE, 'utf8').split(HEAD);
  const tables = [REPORTED_BEHAVIORS, EXPLICIT_BEHAVIORS].map((behaviors, i) => {
    const rows = Object.values(behaviors).map(([since, about]) => `| ${since} | ${about} |`);
    return rows.join('\n') + parts[i].slice(parts[i].indexOf('\n\n'));
  });
  await expect([before, ...tables].join(HEAD)).toMatchFileSnapshot(PAGE);
});

test('a behavior is on from its version, and an explicit one only if that is set', () => {
  expect(Object.values(BASE_BEHAVIORS)).not.toContain(true);
  expect(behaviorsOf('')).toMatchObject({ slowCommandStatistics: true, nackedCount: false });
  expect(behaviorsOf('8.6.9')).toMatchObject({ hotKeysSection: true, nackedCount: false });
  expect(behaviorsOf('8.10.0')).toMatchObject({ hotKeysSection: true, nackedCount: true });
});
