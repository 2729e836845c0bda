/** Runs resumable work, such as encoding or decoding, as a library function that can pause. */
import { type LuaRuntime, PAUSE } from '../runtime.js';
import type { LuaError, Results, Steps } from '../value.js';
import { Failed, finished, finishedAfterPause } from './finished.js';

export interface Resumable<T extends Results> {
  /**
   * Continues the work. An error that scripts often catch is better returned than thrown.
   * @returns true when done, false if it is time to pause
   */
  run(): boolean | LuaError;
  /** Returns the result, once the work is done. */
  finish(): T;
  /** Releases the input. */
  forget?(): void;
  /** Steps not yet charged to the budget. */
  readonly steps: number;
}

/** Runs started work to completion. A generator is created only if the work has to pause. */
export function inSteps<T extends Results>(lua: LuaRuntime, work: Resumable<T>): Steps<T> {
  const outcome = advance(work);
  if (outcome === false) return resumed(work);
  if (outcome !== true) return new Failed(outcome) as unknown as Steps<T>;
  const result = work.finish();
  return lua.spend(work.steps) ? finishedAfterPause(result) : finished(result);
}

function advance(work: Resumable<Results>): boolean | LuaError {
  let outcome: boolean | LuaError | undefined;
  try {
    outcome = work.run();
    return outcome;
  } finally {
    // For a `throw` in a `catch`, V8 would compute the source position again.
    if (typeof outcome !== 'boolean') work.forget?.();
  }
}

function* resumed<T extends Results>(work: Resumable<T>): Steps<T> {
  for (;;) {
    yield PAUSE;
    const outcome = advance(work);
    if (outcome === true) return work.finish();
    if (outcome !== false) throw outcome;
  }
}
