/** Compares a unit's results with expected-failures.yml, and puts a group's counts into the manual's table. */
import { parse } from 'yaml';
import { thousands } from '../../bench/lib/report.mjs';
import { RESPD_VERSION } from '../../src/platform/version.js';
import type { Outcome } from './output.js';
import { SUITES } from './suites.js';

const MODES = ['fails', 'sometimes', 'skip'] as const;

/** An entry of expected-failures.yml, which describes the fields. */
interface Entry {
  reason?: string;
  suite?: number;
  mode?: (typeof MODES)[number];
  tests: Record<string, string[]>;
}

export interface Expected {
  unit: string;
  test: string;
  mode: (typeof MODES)[number];
}

export interface Verdict {
  passed: number;
  total: number;
  /** Any of these fails the run. */
  problems: string[];
}

export function parseExpected(text: string, version: string): Expected[] {
  return (parse(text) as Entry[]).flatMap(({ reason, suite = version, mode = 'fails', tests }) => {
    if (!reason || !MODES.includes(mode) || !(suite in SUITES))
      throw new Error(
        `The entry for ${Object.keys(tests)} needs a reason, and a valid mode and suite.`,
      );
    if (String(suite) !== version) return [];
    return Object.entries(tests).flatMap(([unit, names]) =>
      names.map((test) => ({ unit, test, mode })),
    );
  });
}

/** `expected` holds the entries of this unit. A test that one of them skips counts as failed. */
export function judge({ passed, failed, skipped, aborts }: Outcome, expected: Expected[]): Verdict {
  const isExpected = (name: string) => expected.some(({ test }) => test === name);
  const failures = [...failed, ...skipped.filter(isExpected)];
  const outdated = expected.filter(
    ({ test, mode }) => aborts.length === 0 && mode !== 'sometimes' && !failures.includes(test),
  );
  return {
    passed: passed.length,
    total: passed.length + failures.length,
    problems: [
      ...aborts.map((error) => `Aborted: ${error}`),
      ...failed.filter((name) => !isExpected(name)).map((name) => `New failure: ${name}`),
      ...outdated.map(({ test }) => `Listed, but did not fail: ${test}`),
    ],
  };
}

/** The manual's row for a group. There is none unless all its units have run without a problem. */
export function groupRow(group: string, units: (Verdict | undefined)[]): string | undefined {
  let [passed, total] = [0, 0];
  for (const verdict of units) {
    if (verdict === undefined || verdict.problems.length > 0) return undefined;
    passed += verdict.passed;
    total += verdict.total;
  }
  return `| \`${group}\` | ${thousands(passed)} | ${thousands(total)} | ${RESPD_VERSION} |`;
}

/** Replaces the row of a Markdown table that has the same first cell. */
export function replaceRow(table: string, row: string): string {
  const rows = table.split('\n');
  const index = rows.findIndex((old) => old.split('|')[1] === row.split('|')[1]);
  if (index < 0) throw new Error(`The manual's table has no row for ${row}`);
  return rows.with(index, row).join('\n');
}
