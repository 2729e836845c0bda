/**
 * Shrinks the faults of a failing run to the few that cause the failure.
 * Faults after the failure are dropped. Then halves, quarters and single faults are removed as long
 * as the same rule is violated, and the rest are made as short as possible. This works because each
 * purpose has its own random numbers, so the rest of the run is unchanged.
 */
import type { Fault } from './faults.js';
import { type Outcome, type RunOptions, runScenario, type Scenario } from './scenario.js';

/** With fewer faults the same failure may come later: allow this factor … */
const MORE_TIME = 1.2;
/** … plus this many ms. */
const MORE_MS = 200;

export interface Shortened {
  readonly faults: readonly Fault[];
  readonly runs: number;
}

/** @param outcome of the run with all `faults` */
export async function shorten<Victim>(
  scenario: Scenario<Victim>,
  seed: number,
  all: readonly Fault[],
  outcome: Outcome,
  options: RunOptions<Victim> = {},
): Promise<Shortened> {
  const rule = ruleOf(outcome);
  const { simulatedMs } = outcome;
  const isEarly = simulatedMs < scenario.lengthMs;
  const untilMs = isEarly ? simulatedMs * MORE_TIME + MORE_MS : undefined;
  let runs = 0;
  const fails = async (faults: readonly Fault[]) => {
    runs++;
    return ruleOf(await runScenario(scenario, seed, { ...options, faults, untilMs })) === rule;
  };
  const early = all.filter(({ atMs }) => atMs <= simulatedMs);
  let faults = (await fails(early)) ? early : all;
  faults = await fewer(faults, fails);
  return { faults: await briefer(faults, fails), runs };
}

type Fails = (faults: readonly Fault[]) => Promise<boolean>;

async function fewer(all: readonly Fault[], fails: Fails): Promise<readonly Fault[]> {
  let faults = all;
  for (let size = Math.ceil(all.length / 2); faults.length > 0;) {
    const before = faults.length;
    for (let at = 0; at < faults.length;) {
      const rest = [...faults.slice(0, at), ...faults.slice(at + size)];
      if (await fails(rest)) faults = rest;
      else at += size;
    }
    if (size === 1 && faults.length === before) break;
    size = Math.ceil(size / 2);
  }
  return faults;
}

async function briefer(all: readonly Fault[], fails: Fails): Promise<readonly Fault[]> {
  let faults = all;
  for (let i = 0; i < all.length; i++) {
    for (let forMs = all[i]!.forMs >> 1; forMs > 0; forMs >>= 1) {
      const next = faults.map((fault, k) => (k === i ? { ...fault, forMs } : fault));
      if (!(await fails(next))) break;
      faults = next;
    }
  }
  return faults;
}

/** The name that a failure begins with. */
function ruleOf({ failure }: Outcome): string | undefined {
  return failure?.split(':', 1)[0];
}
