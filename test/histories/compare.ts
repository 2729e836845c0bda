/**
 * Runs a history on today's build and on Redis 8.8, and compares them step by step. Their first
 * difference is a fault, unless Redis has refused the step, or the earlier release has also parted
 * from Redis by then. So that release needs to run only after a difference.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { distFile } from '../support/dist.js';
import { EXCEPTIONS } from './exceptions.js';
import type { Step } from './generate.js';
import { Installation, type Programs, REFUSED, redis, respdIn } from './installation.js';

const LOG_LINES = 16;

// Histories run concurrently, and each of their servers has a listener for the exit.
process.setMaxListeners(50);

interface Result {
  readonly seen: string;
  readonly harmed: readonly string[];
  readonly log: () => string;
}

export interface Fault {
  readonly kind: string;
  /** The history up to the step that shows the fault. */
  readonly steps: readonly Step[];
  readonly report: string;
}

async function play(steps: readonly Step[], programs: Programs): Promise<Result[]> {
  const root = mkdtempSync(join(tmpdir(), 'respd-history-'));
  const on = new Installation(root, programs);
  const results: Result[] = [];
  try {
    for (const { run } of steps) {
      const seen = (await run(on)?.catch((error) => `${REFUSED}: ${error}`)) ?? '';
      results.push({ seen, harmed: on.files.takeHarmed(), log: on.log });
    }
    return results;
  } finally {
    await on.stop('SIGKILL');
    rmSync(root, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** @param earlier without it, every difference from Redis is a fault */
export async function findFault(
  steps: readonly Step[],
  earlier?: Programs,
): Promise<Fault | undefined> {
  const both = [respdIn(distFile('.')), redis()].map((programs) => play(steps, programs));
  const [actual, expected] = await Promise.all(both);
  const lines = steps.map(({ text }, i) => [text, actual[i].seen].filter(Boolean).join(' -> '));
  const fault = (at: number, kind: string, detail: string): Fault => {
    const log = actual[at].log().split('\n').slice(-LOG_LINES);
    const report = [kind, ...lines.slice(0, at + 1), detail, '', ...log].join('\n  ');
    return { kind, steps: steps.slice(0, at + 1), report };
  };
  const firstDifference = (results: Result[]) =>
    results.findIndex(({ seen }, i) => seen !== expected[i].seen);
  const isExcused = async (at: number) =>
    earlier !== undefined &&
    (expected[at].seen.startsWith(REFUSED) ||
      EXCEPTIONS.some(({ history }) => history.test(lines.slice(0, at + 1).join('\n'))) ||
      firstDifference(await play(steps.slice(0, at + 1), earlier)) >= 0);

  const at = firstDifference(actual);
  if (at >= 0 && !(await isExcused(at))) {
    const isRefused = actual[at].seen.startsWith(REFUSED);
    const kind = isRefused ? `Refused: ${steps[at].text.replace(/ \d+ x .*/, '')}` : 'Other data';
    return fault(at, kind, `Expected: ${expected[at].seen}`);
  }
  const harm = actual.findIndex(({ harmed }) => harmed.length > 0);
  if (harm < 0) return undefined;
  return fault(harm, 'Changed a file of the operator', `Changed: ${actual[harm].harmed.join(' ')}`);
}

/** Leaves out each run of steps without which the same kind of fault remains. */
export async function reduce(found: Fault, earlier: Programs): Promise<Fault> {
  let fault = found;
  for (const length of [16, 4, 1]) {
    for (let from = 0; from + length < fault.steps.length;) {
      const shorter = await findFault(fault.steps.toSpliced(from, length), earlier);
      if (shorter?.kind === fault.kind) fault = shorter;
      else from += length;
    }
  }
  return fault;
}

export function explain(seed: number, { report }: Fault): Error {
  const command = `HISTORIES_SEED=${seed} HISTORIES_COUNT=1 npm run test:long -- test/histories`;
  return new Error(`${report}\nRerun: ${command}\nHISTORIES_REDUCE=1 also shortens the history.`);
}
