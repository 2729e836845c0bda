/**
 * Active expiry: removes expired keys and hash fields that no command accesses.
 *
 * Redis (activeExpireCycle in expire.c) samples 20 volatile keys at a time and repeats while many
 * of them have expired, so up to a tenth of all volatile keys may be expired but still in memory.
 * Here the ExpiryTable keeps a lower bound on the expiry times of every 1024 slots. The cycle goes
 * straight to the expired keys and, given enough time, leaves none.
 *
 *     cron, hz times a second   slow()  25% of the cron period, more with a higher effort,
 *                                       in time slices of 1 ms that yield to the event loop
 *     end of each turn          fast()  1 ms, only if the last slice left expired keys
 *                                       and did not just end
 *
 * A slice keeps to its limit because it reads the clock about every 64 removals. A million keys
 * that expire together therefore delay other clients only slightly, and are gone in a second or
 * two.
 */

import { prefetchEntries } from '../datastructs/dict-prefetch.js';
import { SLICE_US } from '../datastructs/slice-lengths.js';
import type { Database } from './database.js';
import { BLOCK_SLOTS } from './expiry-table.js';
import { expireFieldsIn } from './hash/expire-fields.js';
import type { Keyspace } from './keyspace.js';

/** The fast cycle's time limit at the lowest `active-expire-effort`. */
const FAST_MICROS = 1000;
/** The slow cycle's share of the cron period, and the increase per effort level, in percent. */
const SLOW_PERCENT = 25;
const SLOW_PERCENT_PER_EFFORT = 2;
/** Removals between two reads of the clock (each takes about a microsecond). */
const REMOVALS_PER_BATCH = 64;
/** Volatile keys sampled for the statistics, per database and cycle. */
const SAMPLES = 20;
/** Weights of a new sample in the moving averages of the TTL and of the stale share. */
const TTL_WEIGHT = 0.02;
const STALE_WEIGHT = 0.05;

export interface ExpireCycleOptions {
  /** Unix ms. */
  now: () => number;
  /** Monotonic time in microseconds. */
  micros: () => number;
  /** Cycles per second. */
  hz: () => number;
  /** `active-expire-effort`, 1 to 10. */
  effort: () => number;
  /** Whether keys may be removed now (not on a replica, not while paused …). */
  isActive: () => boolean;
  /** Schedules a callback to run after the event loop has served pending I/O. */
  defer: (callback: () => void) => void;
  /** Called with the duration of each time slice, in microseconds. */
  onSlice?: (micros: number) => void;
}

export class ExpireCycle {
  /** Moving estimate of the share of volatile keys that are expired but not removed; 0 to 1. */
  staleShare = 0;
  /** The number of cycles that ran out of time. */
  timeLimitReached = 0;
  /** Total time spent in the cycle. */
  microsUsed = 0;
  /** Duration of the longest time slice so far. */
  longestSliceMicros = 0;

  /** The database at which the next slice starts. */
  private at = 0;
  /** The slow cycle's remaining time, in microseconds. */
  private budget = 0;
  /** Whether the last slice left expired keys. */
  private unfinished = false;
  private deferred = false;
  /** When the last slice ended, in microseconds. */
  private lastSliceEnd = Number.NEGATIVE_INFINITY;
  /** Entries to be removed next. */
  private readonly expired = new Int32Array(REMOVALS_PER_BATCH);
  private readonly resume = (): void => {
    this.deferred = false;
    this.slowSlice();
  };

  constructor(
    private readonly keyspace: Keyspace,
    private readonly options: ExpireCycleOptions,
  ) {}

  /** Starts a slow cycle, which may continue in later turns. Called by the cron. */
  slow(): void {
    const { hz, effort } = this.options;
    const percent = SLOW_PERCENT + SLOW_PERCENT_PER_EFFORT * (effort() - 1);
    this.budget = (percent / 100) * (1_000_000 / hz());
    this.slowSlice();
    this.sample();
  }

  /** Runs one short slice if expired keys were left over. Called at the end of each turn. */
  fast(): void {
    if (!this.unfinished) return;
    const { micros, effort } = this.options;
    const limit = Math.min(FAST_MICROS + (FAST_MICROS / 4) * (effort() - 1), SLICE_US.activeExpire);
    const start = micros();
    if (start < this.lastSliceEnd + limit) return;
    this.runSlice(limit);
  }

  /**
   * Removes all expired keys and hash fields, however long that takes.
   * @returns a lower bound on the next expiry time; Infinity if there is none, or if expiry is held up
   */
  complete(): number {
    this.runSlice(Number.POSITIVE_INFINITY);
    let next = Number.POSITIVE_INFINITY;
    if (this.unfinished || !this.options.isActive()) return next;
    for (const { content } of this.keyspace.databases) {
      next = Math.min(next, content.expires.earliest(), content.fieldExpires.earliest());
    }
    return next;
  }

  /** For CONFIG RESETSTAT. */
  resetCounters(): void {
    this.timeLimitReached = 0;
    this.microsUsed = 0;
  }

  private slowSlice(): void {
    if (this.budget <= 0) return;
    this.budget -= this.runSlice(Math.min(this.budget, SLICE_US.activeExpire));
    if (!this.unfinished) this.budget = 0;
    else if (this.budget <= 0) this.timeLimitReached++;
    else if (!this.deferred) {
      this.deferred = true;
      this.options.defer(this.resume);
    }
  }

  /** Removes expired keys for at most `limit` microseconds. @returns the time taken */
  private runSlice(limit: number): number {
    const { now, micros, isActive } = this.options;
    this.unfinished = false;
    if (!isActive()) return 0;
    const { databases } = this.keyspace;
    const start = micros();
    const ms = now();
    for (let i = 0; i < databases.length && !this.unfinished; i++) {
      const index = (this.at + i) % databases.length;
      const db = databases[index]!;
      const end = start + limit;
      if (this.expireIn(db, ms, end) && expireFieldsIn(this.keyspace, db, ms, micros, end))
        continue;
      this.unfinished = true;
      // Start with the next database next time, so that none starves.
      this.at = (index + 1) % databases.length;
    }
    this.lastSliceEnd = micros();
    const took = this.lastSliceEnd - start;
    this.microsUsed += took;
    this.options.onSlice?.(took);
    if (took > this.longestSliceMicros) this.longestSliceMicros = took;
    return took;
  }

  /**
   * @param end when to stop, in microseconds
   * @returns whether the database has no expired keys left
   */
  private expireIn(db: Database, now: number, end: number): boolean {
    const { expires } = db.content;
    const { micros } = this.options;
    let block = expires.expiredBlockBelow(expires.blocks, now);
    let removals = 0;
    while (block >= 0) {
      // A block with a stale bound and nothing to remove also costs about a microsecond.
      removals += 1 + this.expireBlock(db, block, now);
      if (removals > REMOVALS_PER_BATCH) {
        removals = 0;
        if (micros() >= end) return expires.expiredBlockBelow(block + 1, now) < 0;
      }
      block = expires.expiredBlockBelow(block + 1, now);
    }
    return true;
  }

  /**
   * Removes up to REMOVALS_PER_BATCH expired keys of a block. Slots, like blocks, are scanned
   * backwards: a freed slot is filled with the table's last slot, which has already been examined.
   * @returns the number of keys removed
   */
  private expireBlock(db: Database, block: number, now: number): number {
    const { expires } = db.content;
    const { keyspace, expired } = this;
    const first = block * BLOCK_SLOTS;
    let count = 0;
    let earliest = Number.POSITIVE_INFINITY;
    for (let slot = Math.min(first + BLOCK_SLOTS, expires.size) - 1; slot >= first; slot--) {
      const at = expires.get(slot);
      if (at < now) {
        if (count === REMOVALS_PER_BATCH) {
          earliest = at;
          break;
        }
        expired[count++] = expires.entryOf(slot);
      } else if (at < earliest) earliest = at;
    }
    expires.setBound(block, earliest);
    prefetchEntries(db.dict, expired, count);
    for (let i = 0; i < count; i++) keyspace.expire(db, expired[i]!);
    keyspace.expiredByCycle += count;
    return count;
  }

  /** Updates the moving averages: the TTL per database, and the share of expired keys. */
  private sample(): void {
    const now = this.options.now();
    let sampled = 0;
    let expired = 0;
    for (const db of this.keyspace.databases) {
      const { expires } = db.content;
      const count = Math.min(SAMPLES, expires.size);
      if (count === 0) {
        db.content.avgTtlMs = 0;
        continue;
      }
      let ttlSum = 0;
      let ttls = 0;
      for (let i = 0; i < count; i++) {
        if (db.content.expireCursor >= expires.size) db.content.expireCursor = 0;
        const ttl = expires.get(db.content.expireCursor++) - now;
        if (ttl < 0) expired++;
        else {
          ttlSum += ttl;
          ttls++;
        }
      }
      sampled += count;
      if (ttls > 0) db.content.avgTtlMs = smoothed(db.content.avgTtlMs, ttlSum / ttls);
    }
    const share = sampled > 0 ? expired / sampled : 0;
    this.staleShare = share * STALE_WEIGHT + this.staleShare * (1 - STALE_WEIGHT);
  }
}

function smoothed(mean: number, ttlMs: number): number {
  if (mean === 0) return ttlMs;
  return ttlMs * TTL_WEIGHT + mean * (1 - TTL_WEIGHT);
}
