/**
 * The 24 bits of a dict entry that say when or how often its key was used.
 *
 *     LRU   | seconds, modulo 2^24 (194 days)           |
 *     LFU   | minutes, modulo 2^16 | logarithmic counter |
 *
 * Which of the two it is, `maxmemory-policy` says. Under LFU, the counter goes up with an access
 * by chance, the higher it is the less often (1 in counter * factor), and down by one for every
 * `lfu-decay-time` minutes without one, which is reckoned when it is looked at. A new key begins
 * at 5, so that it is not the first to go. (Redis: evict.c.)
 */
import { CLOCK_MASK } from './kinds.js';

const LFU_INIT = 5;
const LFU_MAX = 255;
const MINUTES_MASK = 0xffff;
const MINUTE_MS = 60_000;

/** Whether the policy counts accesses instead of noting the time of the last. */
export function isLfuPolicy(policy: string): boolean {
  return policy.endsWith('-lfu');
}

/** Whether the policy goes by the time of the last use (LRU) or write (LRM). */
export function isIdlePolicy(policy: string): boolean {
  return policy.endsWith('-lru') || policy.endsWith('-lrm');
}

/** What a use does to a key's clock, where it does not just get the time. */
export interface AccessRule {
  /** @param current the clock of a new key */
  used(clock: number, current: number): number;
}

/** The clock of a key used now. @param now ms of a clock that nobody sets */
export function lruClock(now: number): number {
  return Math.floor(now / 1000) & CLOCK_MASK;
}

/** Seconds since a key's last use. @param clock of the key @param current the clock's value now */
export function idleSeconds(clock: number, current: number): number {
  return current >= clock ? current - clock : current + CLOCK_MASK - clock;
}

/** The clock of a key that was not used for so many seconds. @param current the clock's value now */
export function restoredLruClock(idle: number, current: number): number {
  const clock = current - idle;
  // Longer ago than the clock can tell: as long as it tells reliably.
  return clock >= 0 ? clock : (current + (CLOCK_MASK >>> 1)) % CLOCK_MASK;
}

/** The clock of a new key under LFU. @param now ms of a clock that nobody sets */
export function newLfuClock(now: number): number {
  return ((Math.floor(now / MINUTE_MS) & MINUTES_MASK) << 8) | LFU_INIT;
}

/** The clock of a key with this use counter. @param current the clock of a new key */
export function restoredLfuClock(uses: number, current: number): number {
  return (current & ~LFU_MAX) | uses;
}

/** A key's use counter. @param current the clock of a new key @param decayMinutes `lfu-decay-time` */
export function lfuCounter(clock: number, current: number, decayMinutes: number): number {
  const counter = clock & LFU_MAX;
  if (decayMinutes === 0) return counter;
  const since = clock >>> 8;
  const minute = current >>> 8;
  const elapsed = minute >= since ? minute - since : MINUTES_MASK - since + minute;
  return Math.max(0, counter - Math.floor(elapsed / decayMinutes));
}

/**
 * Counts uses under LFU. Every access to a key comes here, so that how likely a counter goes up is
 * not worked out each time. Random numbers are Marsaglia's xorshift
 * (https://www.jstatsoft.org/article/view/v008i14). Allocates nothing; guarded by `npm run bench`.
 */
export class LfuClock implements AccessRule {
  private decayMinutes = 0;
  /** By counter: of 2^32 random numbers, so many let it go up. */
  private readonly growing = new Float64Array(LFU_MAX + 1);
  private random: number;

  /** @param seed in [0, 1) @param logFactor `lfu-log-factor` @param decayMinutes `lfu-decay-time` */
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

  /** The clock of a key after one more use. @param current the clock of a new key */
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
