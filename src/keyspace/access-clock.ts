/**
 * The LRU clock and the LFU counter: the 24 bits of a dict entry that record when, or how often,
 * its key was accessed. `maxmemory-policy` selects the format.
 *
 *     LRU   | seconds, modulo 2^24 (194 days)           |
 *     LFU   | minutes, modulo 2^16 | logarithmic counter |
 *
 * The LFU counter is logarithmic. An access increments it with a probability of about 1 / (counter
 * * `lfu-log-factor`), and it decays by one for every `lfu-decay-time` minutes without an access.
 * The decay is computed lazily, when the counter is read. A new key starts at 5, so that it is not
 * the first to be evicted.
 *
 * The adaptive policies use LFU's layout with their own time and counter (eviction/adaptive.ts).
 *
 * Redis: evict.c.
 */
import { CLOCK_MASK } from './kinds.js';

const LFU_INIT = 5;
const LFU_MAX = 255;
const MINUTES_MASK = 0xffff;
const MINUTE_MS = 60_000;

/** Whether the policy counts accesses instead of recording the time of the last one. */
export function isLfuPolicy(policy: string): boolean {
  return policy.endsWith('-lfu') || isAdaptivePolicy(policy);
}

export function isAdaptivePolicy(policy: string): boolean {
  return policy.endsWith('-adaptive');
}

/** The decay to read a counter with. An adaptive policy's clock holds no minutes, so it has none. */
export function counterDecayMinutes(values: {
  'maxmemory-policy': string;
  'lfu-decay-time': number;
}): number {
  return isAdaptivePolicy(values['maxmemory-policy']) ? 0 : values['lfu-decay-time'];
}

/** Whether the policy evicts by the time of the last access (LRU) or the last write (LRM). */
export function isIdlePolicy(policy: string): boolean {
  return policy.endsWith('-lru') || policy.endsWith('-lrm');
}

/** How an access updates a key's clock when the clock is not a plain timestamp (LFU). */
export interface AccessRule {
  /** @param current the clock of a new key */
  used(clock: number, current: number): number;
}

/** The LRU clock of a key accessed now. @param now monotonic time in ms */
export function lruClock(now: number): number {
  return Math.floor(now / 1000) & CLOCK_MASK;
}

/**
 * Seconds since a key's last access.
 * @param clock the key's LRU clock
 * @param current the current LRU clock
 */
export function idleSeconds(clock: number, current: number): number {
  return current >= clock ? current - clock : current + CLOCK_MASK - clock;
}

/**
 * The LRU clock of a key that has been idle for `idle` seconds.
 * @param current the current LRU clock
 */
export function restoredLruClock(idle: number, current: number): number {
  const clock = current - idle;
  // Idle for longer than the clock can represent: use the longest reliable idle time.
  return clock >= 0 ? clock : (current + (CLOCK_MASK >>> 1)) % CLOCK_MASK;
}

/** The clock of a new key under LFU. @param now monotonic time in ms */
export function newLfuClock(now: number): number {
  return ((Math.floor(now / MINUTE_MS) & MINUTES_MASK) << 8) | LFU_INIT;
}

/** The clock of a key whose LFU counter is `uses`. @param current the clock of a new key */
export function restoredLfuClock(uses: number, current: number): number {
  return (current & ~LFU_MAX) | uses;
}

/**
 * A key's LFU counter, after decay.
 * @param current the clock of a new key
 * @param decayMinutes `lfu-decay-time`
 */
export function lfuCounter(clock: number, current: number, decayMinutes: number): number {
  const counter = clock & LFU_MAX;
  if (decayMinutes === 0) return counter;
  const since = clock >>> 8;
  const minute = current >>> 8;
  const elapsed = minute >= since ? minute - since : MINUTES_MASK - since + minute;
  return Math.max(0, counter - Math.floor(elapsed / decayMinutes));
}

/**
 * Updates LFU counters. This runs on every key access, so the increment probabilities are
 * precomputed. Random numbers come from Marsaglia's xorshift
 * (https://www.jstatsoft.org/article/view/v008i14). Allocates nothing; guarded by `npm run bench`.
 */
export class LfuClock implements AccessRule {
  private decayMinutes = 0;
  /** For each counter value, the probability of an increment, scaled to 2^32. */
  private readonly growing = new Float64Array(LFU_MAX + 1);
  private random: number;

  /**
   * @param seed in [0, 1)
   * @param logFactor `lfu-log-factor`
   * @param decayMinutes `lfu-decay-time`
   */
  constructor(seed: number, logFactor: number, decayMinutes: number) {
    this.random = Math.floor(seed * 0x100000000) | 1;
    this.configure(logFactor, decayMinutes);
  }

  configure(logFactor: number, decayMinutes: number): void {
    this.decayMinutes = decayMinutes;
    for (let counter = 0; counter < LFU_MAX; counter++) {
      const base = Math.max(0, counter - LFU_INIT);
      this.growing[counter] = 0x100000000 / (base * logFactor + 1);
    }
  }

  /** A key's clock after one more access. @param current the clock of a new key */
  used(clock: number, current: number): number {
    const counter =
      (clock ^ current) >>> 8 === 0
        ? clock & LFU_MAX
        : lfuCounter(clock, current, this.decayMinutes);
    let { random } = this;
    random ^= random << 13;
    random ^= random >>> 17;
    random ^= random << 5;
    this.random = random;
    const grows = random >>> 0 < this.growing[counter]!;
    return (current & ~LFU_MAX) | (grows ? counter + 1 : counter);
  }
}
