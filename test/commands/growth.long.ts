/**
 * A command's cost grows with its value as its declared complexity says. Steps are counted instead
 * of time: see bench/lib/steps.mjs. A new command is covered automatically if
 * bench/lib/data-sets.mjs has data for its family.
 */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, expect, it } from 'vitest';
import { distFile } from '../support/dist.js';

interface Row {
  title: string;
  complexity: string;
  /** Whether the request asks for all elements, or its complexity names their number. */
  mayGrow: boolean;
  steps: [usual: number, tenTimes: number, hundredTimes: number];
}

/** Allows for a logarithm, and for randomness in hash tables and skip lists. */
const SLACK = 3;
/** Steps that one block of a list or stream may take, wherever in it the element lies. */
const BLOCK_STEPS = 2000;

let rows: Row[];

beforeAll(async () => {
  const program = fileURLToPath(new URL('../../bench/lib/steps.mjs', import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, [program, distFile('index.js')]);
  rows = JSON.parse(stdout);
});

/** Whether ten times the elements take more than `factor` times the steps. */
function exceeds({ steps: [usual, tenTimes, hundredTimes] }: Row, factor: number): boolean {
  // A small value has another encoding, which may be the slower one.
  return hundredTimes > SLACK * factor * Math.max(usual, tenTimes) + BLOCK_STEPS;
}

it('commands of constant or logarithmic complexity take about the same steps on a large value', () => {
  const constant = rows.filter((row) => !row.mayGrow);
  expect(constant.length).toBeGreaterThan(150);
  expect(constant.filter((row) => exceeds(row, 1))).toEqual([]);
});

it('all other commands grow at most linearly with the number of elements', () => {
  const linear = rows.filter((row) => row.mayGrow);
  expect(linear.length).toBeGreaterThan(100);
  expect(linear.filter((row) => exceeds(row, 10))).toEqual([]);
});

it.each(['HGETALL', 'LPOS', 'SINTERCARD', 'BITCOUNT'])(
  'would notice if %s claimed to be constant',
  (name) => {
    const row = rows.find(({ title }) => title === `${name} (few)`)!;
    expect(exceeds(row, 1)).toBe(true);
  },
);
