/**
 * `value-compression`: decides when the sweep (keyspace/compression/sweep.ts) runs, and for how long.
 *
 *     when                                     until                                         CPU budget
 *     every `value-compression-idle-time`      it has made one round                         applies
 *     over `maxmemory`, before eviction        7% of the memory is plain strings             applies
 *     over `maxmemory`, with nothing to evict  1% is: otherwise writes would fail            does not apply
 *
 * The last two are steps of making room (memory-limit.ts). After the directive is turned off,
 * the sweep decompresses as far as `maxmemory` allows.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import { Converter } from '../../keyspace/compression/converter.js';
import { Sweep, type SweepRules } from '../../keyspace/compression/sweep.js';
import type { Database } from '../../keyspace/database.js';
import type { KeyspaceObserver } from '../../keyspace/events.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { Kind } from '../../keyspace/kinds.js';
import { expandString } from '../../keyspace/string-forms.js';
import { cpuStopwatch } from '../../platform/cpu-stopwatch.js';
import type { Clock } from '../api/clock.js';
import type { Config } from '../config/config.js';
import { effectivePolicy } from './eviction.js';

const PLAIN_SHARE = 0.07;
const LAST_RESORT_PLAIN_SHARE = 0.01;
/** These rounds reach every unused string: a partial one, one that marks, and one more. */
const ROUNDS_MAX = 3;
/** Decompression leaves this share of `maxmemory` to writers. */
const HEADROOM_SHARE = 0.05;
/** Unused CPU time is saved up to this amount. */
const CREDIT_MAX_US = 250_000;

export interface CompressionParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly keyspace: Keyspace;
  /** Whether strings must keep their form, because MIGRATE is serializing them. */
  isHeld(): boolean;
  /** True on a replica whose master does the evicting. */
  ignoresMemoryLimit(): boolean;
}

export interface CompressionTotals {
  keys: number;
  plainBytes: number;
  storedBytes: number;
}

export class Compression {
  readonly converter: Converter;
  private readonly sweep: Sweep;
  private creditUs = CREDIT_MAX_US;
  private creditedAtUs: number;
  /** The background work continues until the sweep has made this many rounds. */
  private dueRounds = 0;
  private lastRoundMs: number;
  private isDeferred = false;
  private isStopped = false;
  private hadKeys = false;
  /** With `value-compression-force`: the keys that the last command has written. */
  private readonly written: [Database, Buffer][] = [];
  private readonly observer: KeyspaceObserver = {
    keyChanged: (db, key) => {
      this.written.push([db, Buffer.from(key)]);
      // This makes the gate call `makeRoom` before the next command.
      this.parts.keyspace.meter.onFull();
    },
    keyEvent() {},
    flushed() {},
    swapped() {},
  };

  constructor(private readonly parts: CompressionParts) {
    this.converter = new Converter(parts.keyspace, () => this.defer());
    this.sweep = new Sweep(parts.keyspace, this.converter);
    this.creditedAtUs = parts.clock.micros();
    this.lastRoundMs = parts.clock.monotonicNow();
    if (this.isForced) parts.keyspace.addObserver(this.observer);
  }

  get totals(): CompressionTotals {
    const totals = { keys: 0, plainBytes: 0, storedBytes: 0 };
    for (const db of this.parts.keyspace.withSpares) {
      const { compressed } = db.content;
      if (compressed === undefined) continue;
      totals.keys += compressed.counts.reduce((sum, count) => sum + count);
      totals.plainBytes += compressed.plainBytes;
      totals.storedBytes += compressed.storedBytes;
    }
    return totals;
  }

  /** Whether a round is under way. */
  get isBusy(): boolean {
    return this.sweep.rounds < this.dueRounds;
  }

  /** Must be called at first, and when `value-compression` or its dictionary is turned on or off. */
  configure(): void {
    this.converter.codec.restart(this.parts.config.values['value-compression-dictionary']);
    if (!this.isOn) for (const db of this.parts.keyspace.withSpares) db.content.plain = undefined;
    // Strings may have to be converted back. The hand may be halfway, so that takes two rounds.
    if (this.totals.keys > 0) this.dueRounds = this.sweep.rounds + 2;
  }

  /** @returns false once compression is off and no compressed string is left; this object is then finished */
  cron(): boolean {
    const { clock, config, isHeld, keyspace } = this.parts;
    if (isHeld()) return true;
    const nowMs = clock.monotonicNow();
    if (this.isBusy) this.lastRoundMs = nowMs;
    else if (nowMs - this.lastRoundMs >= config.values['value-compression-idle-time'] * 1000) {
      this.lastRoundMs = nowMs;
      this.dueRounds = this.sweep.rounds + 1;
    }
    this.work();
    const { codec } = this.converter;
    const hasKeys = this.totals.keys > 0;
    if (this.hadKeys && !hasKeys) codec.restart(config.values['value-compression-dictionary']);
    this.hadKeys = hasKeys;
    this.converter.prune();
    if (hasKeys || this.isOn) return true;
    for (const db of keyspace.withSpares) db.content.compressed = undefined;
    this.stop();
    return false;
  }

  stop(): void {
    this.isStopped = true;
  }

  /** The step before eviction: compresses unused strings while the CPU budget lasts. */
  compressUnused(ceilingBytes: number): boolean {
    const { converter, parts, sweep } = this;
    const { meter } = parts.keyspace;
    const endRound = sweep.rounds + ROUNDS_MAX;
    const hasMore = () => this.hasCredit() && this.isNeeded(PLAIN_SHARE, endRound);
    while (hasMore()) {
      const mayWait = meter.usedBytes <= ceilingBytes;
      const continues = () => hasMore() && !(mayWait && converter.isWaiting);
      this.chargedSlice(SLICE_US.compressionForWriter, mayWait, continues);
      if (meter.usedBytes <= ceilingBytes) return hasMore();
    }
    return false;
  }

  /** The step after eviction: has no budget, and takes strings in use if no others are left. */
  compressRest(ceilingBytes: number): boolean {
    const { parts, sweep } = this;
    const endRound = sweep.rounds + ROUNDS_MAX;
    const hasMore = () => this.isNeeded(LAST_RESORT_PLAIN_SHARE, endRound);
    while (hasMore()) {
      const rules = this.rules(sweep.areAllInUse ? 'any' : 'unused');
      this.slice(rules, SLICE_US.compressionForWriter, hasMore);
      if (parts.keyspace.meter.usedBytes <= ceilingBytes) return hasMore();
    }
    return false;
  }

  /** With `value-compression-force`, compresses what has been written or loaded. */
  compressIfForced(isLoading: boolean): void {
    if (!this.isForced || this.parts.isHeld()) return;
    if (isLoading) this.dueRounds = this.sweep.rounds + 2;
    for (const [db, key] of this.written.splice(0)) {
      const e = db.find(key, 0, key.length, 0);
      if (e !== 0) this.converter.force(db, e);
    }
  }

  private get isForced(): boolean {
    return this.parts.config.values['value-compression-force'];
  }

  private get isOn(): boolean {
    return this.parts.config.values['value-compression'] || this.isForced;
  }

  /** @param endRound gives up on a string that cannot be converted, as a snapshot is writing it */
  private isNeeded(plainShare: number, endRound: number): boolean {
    const { parts, sweep } = this;
    const { meter } = parts.keyspace;
    if (!meter.isExceeded || !this.isOn || parts.isHeld() || sweep.rounds >= endRound) return false;
    return sweep.plainBytes() > plainShare * meter.usedBytes;
  }

  private hasCredit(): boolean {
    const nowUs = this.parts.clock.micros();
    const earnedUs =
      ((nowUs - this.creditedAtUs) * this.parts.config.values['value-compression-cpu']) / 100;
    this.creditUs = Math.min(this.creditUs + earnedUs, CREDIT_MAX_US);
    this.creditedAtUs = nowUs;
    return this.creditUs > 0;
  }

  private rules(compresses: 'unused' | 'any', onLater?: SweepRules['onLater']): SweepRules {
    const { isOn, parts } = this;
    return {
      compresses: this.isForced ? 'forced' : isOn ? compresses : 'none',
      allowsDictionary: parts.config.values['value-compression-dictionary'] || !this.isBusy,
      expands: isOn ? undefined : (bytes) => this.hasRoomFor(bytes),
      onLater,
    };
  }

  private hasRoomFor(bytes: number): boolean {
    const { config, keyspace } = this.parts;
    return keyspace.meter.hasRoomFor(bytes + HEADROOM_SHARE * config.values.maxmemory);
  }

  private slice(rules: SweepRules, forUs: number, continues: () => boolean): void {
    const { clock } = this.parts;
    const beginUs = clock.micros();
    while (continues() && clock.micros() - beginUs < forUs) this.sweep.step(rules);
  }

  /** A slice that takes unused strings, and is paid from the CPU budget. */
  private chargedSlice(forUs: number, usesThreadPool: boolean, continues: () => boolean): void {
    const { clock, isHeld } = this.parts;
    const lapUs = cpuStopwatch(clock);
    const charge = () => {
      this.creditUs = Math.max(this.creditUs - lapUs(), -CREDIT_MAX_US);
    };
    const onLater = (finish: () => void) =>
      clock.defer(() => {
        if (this.isStopped || !this.isOn || isHeld()) return;
        charge();
        finish();
        this.work();
      });
    this.slice(this.rules('unused', usesThreadPool ? onLater : undefined), forUs, continues);
    charge();
  }

  /** One slice of background work, which schedules the next. */
  private work(): void {
    const { converter, parts } = this;
    if (this.isStopped || parts.isHeld()) return;
    this.expandHot();
    const hasMore = () => this.isBusy && !converter.isWaiting && this.hasCredit();
    if (hasMore()) this.chargedSlice(SLICE_US.compression, true, hasMore);
    if (hasMore() || converter.hot.length > 0) this.defer();
  }

  private defer(): void {
    if (this.isDeferred) return;
    this.isDeferred = true;
    this.parts.clock.defer(() => {
      this.isDeferred = false;
      this.work();
    });
  }

  /** In a full cache, a string that is in use may displace others. Elsewhere it needs free memory. */
  private expandHot(): void {
    const { converter, parts } = this;
    const isCache =
      this.isOn &&
      effectivePolicy(parts.config.values).startsWith('allkeys') &&
      !parts.ignoresMemoryLimit();
    const endUs = parts.clock.micros() + SLICE_US.compression;
    while (converter.hot.length > 0 && parts.clock.micros() < endUs) {
      const [db, e] = converter.hot.pop()!;
      if (this.isForced || !converter.exists(db, e) || db.kind(e) !== Kind.StringCompressed)
        continue;
      const mayDisplace =
        isCache && this.sweep.plainBytes() < 2 * PLAIN_SHARE * parts.keyspace.meter.usedBytes;
      if (mayDisplace || this.hasRoomFor(db.stringLength(e))) expandString(db, e);
    }
  }
}
