/**
 * What is simulated: machines, their clients, and what must hold. The seed decides all that the scenario
 * leaves open, and which faults come.
 */
import { drawFaults, type Fault, type FaultRange } from './faults.js';
import type { Trace } from './trace.js';
import type { WholeServer } from './whole-server.js';
import { World } from './world.js';

export interface Scenario<Victim = WholeServer> extends FaultRange {
  readonly name: string;
  readonly bugs: Readonly<Record<string, Bug<Victim>>>;
  /**
   * Runs it; the world says how that went.
   * @param counts what must happen at times, or the run shows nothing: by name, how often it did
   */
  run(world: World, faults: readonly Fault[], options: RunOptions<Victim>): Promise<Counts>;
}

/** Something that is wrong on purpose, to see that it is found. It is put in from outside, at each start. */
export type Bug<Victim = WholeServer> = (server: Victim) => void;

export type Counts = Readonly<Record<string, number>>;

export interface RunOptions<Victim = WholeServer> {
  /** Ends the run early, before all has to be well again. */
  readonly untilMs?: number;
  readonly bug?: Bug<Victim>;
}

export interface Outcome {
  /** What does not hold; undefined: all is well. */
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
  const counts = await scenario.run(world, faults, rest);
  const { events, failure, hash, nowUs } = world;
  return { failure: failure?.message, hash, events, simulatedMs: nowUs / 1000, counts };
}
