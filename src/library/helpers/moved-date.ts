/**
 * The option `moveDate` of `advance`: keeps this thread's `Date` ahead of the system clock, and running.
 *
 * `Date` is replaced only while a jump is in effect, and each server takes back its own jumps. A runner's fake `Date`
 * is refused, because its `setSystemTime` would count a jump twice, and its removal would drop it.
 */
import { ThreadState } from '../../platform/thread-state.js';
import { REAL_NOW } from '../../platform/timers.js';
import type { AdvanceOptions } from '../server-types.js';
import { expectNames } from './helper-arguments.js';

/** The owner of the jumps of a runner setup's server, which may be another one in each test file. */
export const SETUP_SERVER = 'setup';

const FOLLOWS_DATE =
  "A server with clock: 'date' follows Date. Advance the runner's fake timers instead of using moveDate.";
const IS_FAKED =
  'advance() cannot move Date, because fake timers or a mock have replaced it. Remove the fake, or move it ' +
  "with the runner's setSystemTime() and call advance() without moveDate.";

interface Jump {
  readonly owner: unknown;
  readonly ms: number;
}

const state = new ThreadState<MovedDate>('movedDate');

/** Reads the options of `advance`. @param clock the server's option @throws TypeError */
export function movesDate(options: AdvanceOptions | undefined, clock: string | undefined): boolean {
  // `periods.forEach(server.advance)` passes an index.
  if (typeof options !== 'object' || options === null) return false;
  expectNames('advance', options, ['moveDate']);
  const { moveDate: isSet = false } = options;
  if (typeof isSet !== 'boolean') throw new TypeError('moveDate must be true or false.');
  if (isSet && clock === 'date') throw new TypeError(FOLLOWS_DATE);
  return isSet;
}

/** @returns a function that takes back this jump @throws Error if `Date` is a fake */
export function moveDate(owner: unknown, ms: number): () => void {
  if (!isReal(Date.now)) throw new Error(IS_FAKED);
  const moved = state.findOrCreate(() => new MovedDate());
  const jump = { owner, ms };
  moved.add(jump);
  return () => moved.remove((each) => each === jump);
}

export function takeDateBack(owner: unknown): void {
  state.find()?.remove((jump) => jump.owner === owner);
}

function isReal(now: unknown): boolean {
  if (typeof now !== 'function') return false;
  const source = Function.prototype.toString.call(now);
  return now === state.find()?.now || /^function now\(\) \{\s*\[native code\]/.test(source);
}

class MovedDate {
  private readonly real = Date;
  private readonly realNow = Date.now;
  private jumps: Jump[] = [];
  private aheadMs = 0;
  readonly now = Object.assign(() => Math.floor(this.realNow() + this.aheadMs), {
    [REAL_NOW]: this.realNow,
  });
  /** It shares its prototype and its static methods with the real class. */
  private readonly moved = new Proxy(this.real, {
    construct: (real, args, target) =>
      Reflect.construct(real, args.length > 0 ? args : [this.now()], target),
    apply: (real) => String(new real(this.now())),
  });

  add(jump: Jump): void {
    const { moved, real } = this;
    real.now = this.now;
    real.prototype.constructor = moved;
    globalThis.Date = moved;
    this.jumps.push(jump);
    this.aheadMs += jump.ms;
  }

  /** A fake that has been installed over the moved `Date` stays. */
  remove(matches: (jump: Jump) => boolean): void {
    const { moved, real } = this;
    this.jumps = this.jumps.filter((jump) => !matches(jump));
    this.aheadMs = this.jumps.reduce((sum, { ms }) => sum + ms, 0);
    if (this.jumps.length > 0) return;
    if (real.now === this.now) real.now = this.realNow;
    real.prototype.constructor = real;
    if (globalThis.Date === moved) globalThis.Date = real;
  }
}
