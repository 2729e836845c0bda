/** The parts of `npm run conformance` that decide its result. They need no checkout of Redis. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { RESPD_VERSION } from '../../src/platform/version.js';
import { parseOutput } from './output.js';
import { SUITES, selectUnits } from './suites.js';
import { type Expected, groupRow, judge, parseExpected, replaceRow } from './verdict.js';

const OK = '[ok]: adds (3 ms)\n';
const FAILED = '[err]: pops in order in tests/unit/a.tcl\nExpected 1\n';
const DONE = '[1/1 done]: unit/a (1 seconds)\n';

function verdictOf(output: string, mode?: Expected['mode'], unit = 'unit/a') {
  return judge(parseOutput(unit, output), mode ? [{ unit, test: 'pops in order', mode }] : []);
}

describe('The verdict', () => {
  test('counts an expected failure once, although the summary repeats it', () => {
    expect(verdictOf(`${OK}${FAILED}${DONE}*** ${FAILED}`, 'fails')).toEqual({
      passed: 1,
      total: 2,
      problems: [],
    });
  });

  test('reports a new failure', () => {
    expect(verdictOf(OK + FAILED + DONE).problems).toEqual(['New failure: pops in order']);
  });

  test('reports an outdated entry, unless the test fails only sometimes', () => {
    expect(verdictOf(OK + DONE, 'fails').problems).toEqual([
      'Listed, but did not fail: pops in order',
    ]);
    expect(verdictOf(OK + DONE, 'sometimes').problems).toEqual([]);
  });

  test('counts a test that an entry skips as failed, and an omitted test not at all', () => {
    expect(verdictOf(`[skip]: pops in order\n[skip]: fuzz\n${DONE}`, 'skip')).toEqual({
      passed: 0,
      total: 1,
      problems: [],
    });
  });

  test.each([
    ['unit/a', ''],
    ['unit/a', OK],
    ['unit/a', `${OK}[exception]: I/O error\n`],
    ['unit/a', `[err]: connection refused\n${OK}${DONE}`],
    ['unit/a', `${OK}${DONE}[TIMEOUT]: no output for 1 s\n`],
    ['sentinel/a', '10:00:00> votes: OK\n'],
    ['cluster/a', '10:00:00> pops in order: FAILED: too late\n'],
    ['cluster/a', '10:00:00> votes: OK\nWARNING 1 test(s) failed.\n'],
  ])('reports that %s has aborted after %j', (unit, output) => {
    expect(verdictOf(output, 'fails', unit).problems).toEqual([expect.stringMatching(/^Aborted/)]);
  });

  test('counts cluster tests that print lines of their own', () => {
    const output = '10:00:00> joins: OK\n10:00:01> moves: slot 1\nslot 2\nOK\nGOOD! No errors.\n';
    expect(verdictOf(output, undefined, 'cluster/a')).toEqual({
      passed: 2,
      total: 2,
      problems: [],
    });
  });
});

describe('Expected failures', () => {
  test('apply to the suite that they name', () => {
    const text = '- { reason: r, suite: 8.8, tests: { u: [t] } }';
    expect(parseExpected(text, '8.8')).toEqual([{ unit: 'u', test: 't', mode: 'fails' }]);
    expect(parseExpected(text, '7.2')).toEqual([]);
  });

  test.each(['mode: skip', 'reason: r, mode: never', 'reason: r, suite: 9'])(
    'cannot have just %s',
    (fields) => {
      expect(() => parseExpected(`- { ${fields}, tests: { u: [t] } }`, '7.2')).toThrow('needs');
    },
  );

  test.each(Object.keys(SUITES))('name each test of %s once', (version) => {
    const text = readFileSync(new URL('expected-failures.yml', import.meta.url), 'utf8');
    const entries = parseExpected(text, version);
    for (const entry of entries) expect(entry.test).toBeTypeOf('string');
    const names = entries.map((entry) => `${entry.unit} ${entry.test}`);
    expect(names).toEqual([...new Set(names)]);
  });
});

test('Names select groups and units, and an unknown one is an error', () => {
  const units = ['unit/auth', 'unit/scripting', 'unit/cluster/scripting', 'unit/replybufsize'];
  expect(selectUnits(units, [])).toEqual(units);
  expect(selectUnits(units, ['scripts', 'unit/auth'])).toEqual(['unit/auth', 'unit/scripting']);
  expect(() => selectUnits(units, ['acl', 'replication'])).toThrow('named replication');
});

test('Only a complete group without problems changes the manual, and only its own row', () => {
  const good = verdictOf(OK + FAILED + DONE, 'fails');
  expect(groupRow('acl', [good, undefined])).toBeUndefined();
  expect(groupRow('acl', [good, verdictOf(OK)])).toBeUndefined();
  const row = groupRow('acl', [good, good])!;
  expect(replaceRow('| `types` | 9 |\n| `acl` | 9 |', row)).toBe(
    `| \`types\` | 9 |\n| \`acl\` | 2 | 4 | ${RESPD_VERSION} |`,
  );
  expect(() => replaceRow('| `types` | 9 |', row)).toThrow('no row');
});
