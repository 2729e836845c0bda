/** Runs resumable work, such as encoding or decoding, as a library function that can pause. */
import { type LuaRuntime, PAUSE } from '../runtime.js';
import type { Results, Steps } from '../value.js';
import { finished, finishedAfterPause } from './finished.js';

export interface Resumable<T extends Results> {
  /** Continues the work. @returns true when done, false if it is time to pause */
  run(): boolean;
  /** Returns the result, once the work is done. */
  finish(): T;
  /** Releases the input. */
  forget?(): void;
  /** Steps not yet charged to the budget. */
  readonly steps: number;
}

/** Runs started work to completion. A generator is created only if the work has to pause. */
export function inSteps<T extends Results>(lua: LuaRuntime, work: Resumable<T>): Steps<T> {
  if (!advance(work)) return resumed(work);
  const result = work.finish();
  return lua.spend(work.steps) ? finishedAfterPause(result) : finished(result);
}

function advance(work: Resumable<Results>): boolean {
  let isDone: boolean | undefined;
  try {
    isDone = work.run();
    return isDone;
  } finally {
    // For a `throw` in a `catch`, V8 would compute the source position again.
    if (isDone === undefined) work.forget?.();
  }
}

function* resumed<T extends Results>(work: Resumable<T>): Steps<T> {
  do yield PAUSE;
  while (!advance(work));
  return work.finish();
}
