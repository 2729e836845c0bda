/**
 * A scenario defines the machines, their clients and the invariants. The seed decides everything
 * else, including the faults.
 */

import { watchInvariants } from '../../src/platform/invariant.js';
import { drawFaults, type Fault, type FaultRange } from './faults.js';
import type { Trace } from './trace.js';
import type { WholeServer } from './whole-server.js';
import { World } from './world.js';

export interface Scenario<Victim = WholeServer> extends FaultRange {
  readonly name: string;
  readonly bugs: Readonly<Record<string, Bug<Victim>>>;
  /**
   * Runs the scenario; a failure is recorded in the world.
   * @returns how often each event that the scenario must exercise occurred
   */
  run(world: World, faults: readonly Fault[], options: RunOptions<Victim>): Promise<Counts>;
}

/** A planted bug that the simulation must detect. It is patched into the server at each start. */
export type Bug<Victim = WholeServer> = (server: Victim) => void;

export type Counts = Readonly<Record<string, number>>;

export interface RunOptions<Victim = WholeServer> {
  /** Ends the run early, skipping recovery. */
  readonly untilMs?: number;
  readonly bug?: Bug<Victim>;
}

export interface Outcome {
  /** The violated invariant; undefined if there is none. */
  readonly failure: string | undefined;
  readonly hash: number;
  readonly events: number;
  /** How long it was, in the world's time. */
  readonly simulatedMs: number;
  readonly counts: Counts;
}

/** @param faults by default those of the seed */
export async function runScenario<Victim>(
  scenario: Scenario<Victim>,
  seed: number,
  options: RunOptions<Victim> & { readonly faults?: readonly Fault[]; readonly trace?: Trace } = {},
): Promise<Outcome> {
  const { faults = drawFaults(seed, scenario), trace, ...rest } = options;
  const world = new World(seed, trace);
  const unwatch = watchInvariants((error) => world.fail(error));
  const counts = await scenario.run(world, faults, rest).finally(unwatch);
  const { events, failure, hash, nowUs } = world;
  return { failure: failure?.message, hash, events, simulatedMs: nowUs / 1000, counts };
}
