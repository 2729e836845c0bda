/** Many seeds of a scenario, for tests. */
import { type Bug, type Counts, runScenario, type Scenario } from './scenario.js';

export interface Seeds {
  /** The first failure and how to reproduce it; undefined if there is none. */
  readonly failure: string | undefined;
  /** Of all runs together. */
  readonly counts: Counts;
}

/** Runs seeds one after the other, until one fails. */
export async function runSeeds<Victim>(
  scenario: Scenario<Victim>,
  first: number,
  last: number,
  bug?: Bug<Victim>,
): Promise<Seeds> {
  const counts: Record<string, number> = {};
  for (let seed = first; seed <= last; seed++) {
    const outcome = await runScenario(scenario, seed, { bug });
    for (const [name, count] of Object.entries(outcome.counts)) {
      counts[name] = (counts[name] ?? 0) + count;
    }
    if (outcome.failure === undefined) continue;
    const command = `SEEDS=${seed} npm run simulate -- ${scenario.name}`;
    return { failure: `${outcome.failure}\n${command}`, counts };
  }
  return { failure: undefined, counts };
}
