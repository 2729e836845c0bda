/** Reads the results of one unit from what the suite's runners print. */
import { OWN_RUNNERS } from './suites.js';

export interface Outcome {
  passed: string[];
  failed: string[];
  skipped: string[];
  /** Errors that kept some of the unit's tests from running. */
  aborts: string[];
}

function captures(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map((match) => match[1].trim());
}

function parseMainRunner(output: string): Outcome {
  return {
    passed: captures(output, /^\[ok\]: (.*?)(?: \(\d+ ms\))?$/gm),
    failed: captures(output, /^\[err\]: (.*) in tests\/\S+$/gm),
    skipped: captures(output, /^\[skip\]: (.*)/gm),
    // An error without a test's name has ended a whole block of tests.
    aborts: captures(output, /^(\[(?:err|exception)\]: (?!.* in tests\/\S+$).*)/gm),
  };
}

/** A test prints the time and its name, then any output of its own, then its result. */
function parseOwnRunner(output: string): Outcome {
  const tests = output.split(/^\d\d:\d\d:\d\d> /m).slice(1);
  const passed = tests.filter((text) => /OK$/m.test(text) && !text.includes('FAILED: '));
  return {
    passed: passed.map((text) => text.split('\n')[0].replace(/: OK$/, '')),
    failed: [],
    skipped: [],
    // These runners leave a unit at its first failure.
    aborts: captures(output, /^(.*FAILED: .*|WARNING \d+ test.*)/gm),
  };
}

export function parseOutput(unit: string, output: string): Outcome {
  const hasOwnRunner = OWN_RUNNERS.includes(unit.split('/')[0]);
  const outcome = hasOwnRunner ? parseOwnRunner(output) : parseMainRunner(output);
  const end = hasOwnRunner ? /^GOOD! No errors/m : /^\[\d+\/\d+ done\]/m;
  outcome.aborts.push(...captures(output, /^(\[TIMEOUT\].*)/gm));
  if (outcome.aborts.length === 0 && !end.test(output))
    outcome.aborts.push(`the output ends with "${output.trim().split('\n').at(-1)}"`);
  return outcome;
}
