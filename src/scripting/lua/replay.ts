/**
 * Records the results of redis.call during a script's plain form, and replays them if the script
 * has to restart as a generator.
 *
 *     plain form      redis.call -> 1    redis.call -> "x"    bails out
 *     generator         replayed: 1        replayed: "x"      continues with real commands
 *
 * A plain form (call.ts) must have had no side effects when it bails out. A command changes the
 * dataset but no Lua state, so the generator can skip it if it receives the same results in the
 * same order. Nothing else happens in between, so the generator makes exactly the same calls.
 */
import type { LuaValue } from './value.js';

export class Replay {
  /** The number of results still to be replayed. */
  left = 0;
  private isKeeping = false;
  private count = 0;
  private readonly results: LuaValue[] = [];

  /** Starts recording, when a plain form starts. */
  begin(): void {
    this.isKeeping = true;
    this.left = 0;
    this.count = 0;
  }

  /** Records a command's result. */
  keep(result: LuaValue): LuaValue {
    if (this.isKeeping) this.results[this.count++] = result;
    return result;
  }

  /** Discards the recording, when the plain form has finished. */
  end(): void {
    this.isKeeping = false;
    const { results } = this;
    for (let i = 0; i < this.count; i++) results[i] = undefined;
    this.count = 0;
  }

  /** Switches to replay, when the plain form has bailed out. */
  rewind(): void {
    this.isKeeping = false;
    this.left = this.count;
  }

  /** The next recorded result. Requires `left` > 0. */
  next(): LuaValue {
    const at = this.count - this.left--;
    const result = this.results[at];
    this.results[at] = undefined;
    return result;
  }
}
