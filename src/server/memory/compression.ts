/**
 * `value-compression`: decides when the sweep (keyspace/compression/sweep.ts) runs, and for how long.
 *
 *     when                                     until                                         CPU budget
 *     every `value-compression-idle-time`      it has made one round                         applies
 *     over `maxmemory`, before eviction        7% of the memory is plain strings             applies
 *     over `maxmemory`, with nothing to evict  1% is: otherwise writes would fail            does not apply
 *
 * Loading is like the last case, because the data may fit only in compressed form. After the directive is turned off,
 * the sweep decompresses as far as `maxmemory` allows.
 */
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import { Converter } from '../../keyspace/compression/converter.js';
import { Sweep, type SweepRules } from '../../keyspace/compression/sweep.js';
import type { Database } from '../../keyspace/database.js';
import type { KeyspaceObserver } from '../../keyspace/events.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { Kind } from '../../keyspace/kinds.js';
import type { Clock } from '../api/clock.js';
import type { Config } from '../config/config.js';
import { effectivePolicy } from './eviction.js';

const PLAIN_SHARE = 0.07;
const LAST_RESORT_PLAIN_SHARE = 0.01;
/** Eviction stops waiting for compression when the memory has grown by this factor. */
const OVERSHOOT = 1.01;
/** Decompression leaves this share of `maxmemory` to writers. */
const HEADROOM_SHARE = 0.05;
/** Unused CPU time is saved up to this amount. */
const CREDIT_MAX_US = 250_000;

export interface CompressionParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly keyspace: Keyspace;
  /** Whether values must stay where they are: while loading, during MIGRATE, or in a busy script. */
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
  /** The memory in use when the sweep last learned of new data. */
  private knownBytes = 0;
  /** The least memory in use since it has been over the limit. */
  private lowestBytes = Number.POSITIVE_INFINITY;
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
    for (const { compressed } of this.parts.keyspace.databases) {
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
    this.knownBytes = 0;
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
    for (const db of keyspace.databases) db.compressed = undefined;
    this.stop();
    return false;
  }

  stop(): void {
    this.isStopped = true;
  }

  /**
   * Compresses for up to one time slice while memory is over the limit.
   * @param isLastResort whether no key can be evicted
   * @returns whether it has more to do, so that no key should be evicted and no write refused yet
   */
  makeRoom(isLastResort: boolean): boolean {
    const { converter, parts, sweep } = this;
    if (!this.isOn || parts.isHeld()) return false;
    if (this.written.length > 0) this.compressWritten();
    this.noteGrowth();
    const isNeeded = () =>
      isLastResort
        ? this.isNeeded(LAST_RESORT_PLAIN_SHARE)
        : this.isNeeded(PLAIN_SHARE) && this.hasCredit();
    if (!isNeeded()) return false;
    // Strings that are in use give way only to writes that would fail.
    const rules = this.rules(
      isLastResort && sweep.barrenRounds > 1 ? 'any' : 'unused',
      !isLastResort,
    );
    this.slice(
      rules,
      SLICE_US.compressionForWriter,
      () => isNeeded() && (isLastResort || !converter.isWaiting),
    );
    // Writers that are faster than this must not take the memory far past the limit.
    this.lowestBytes = Math.min(this.lowestBytes, this.knownBytes);
    return (isLastResort || this.knownBytes < OVERSHOOT * this.lowestBytes) && isNeeded();
  }

  /** Must be called after eviction, so that the memory that it has freed does not hide new data. */
  noteGrowth(): void {
    const { usedBytes } = this.parts.keyspace.meter;
    this.sweep.plainBytes += Math.max(0, usedBytes - this.knownBytes);
    this.knownBytes = usedBytes;
    if (!this.parts.keyspace.meter.isExceeded) this.lowestBytes = Number.POSITIVE_INFINITY;
  }

  /** Must be called after each piece of an RDB file or AOF has been loaded. */
  afterLoadStep(): void {
    if (!this.isOn) return;
    this.noteGrowth();
    const rules = this.rules('any', false);
    while (this.isNeeded(LAST_RESORT_PLAIN_SHARE)) this.sweep.step(rules);
    this.noteGrowth();
    if (this.isForced) this.dueRounds = this.sweep.rounds + 2;
  }

  private get isForced(): boolean {
    return this.parts.config.values['value-compression-force'];
  }

  private get isOn(): boolean {
    return this.parts.config.values['value-compression'] || this.isForced;
  }

  private isNeeded(plainShare: number): boolean {
    const { meter } = this.parts.keyspace;
    return meter.isExceeded && this.sweep.plainBytes > plainShare * meter.usedBytes;
  }

  private hasCredit(): boolean {
    const nowUs = this.parts.clock.micros();
    const earnedUs =
      ((nowUs - this.creditedAtUs) * this.parts.config.values['value-compression-cpu']) / 100;
    this.creditUs = Math.min(this.creditUs + earnedUs, CREDIT_MAX_US);
    this.creditedAtUs = nowUs;
    return this.creditUs > 0;
  }

  private rules(compresses: 'unused' | 'any', usesThreadPool: boolean): SweepRules {
    const { isOn, parts } = this;
    const beginUs = parts.clock.micros();
    const onLater = (finish: () => void) =>
      parts.clock.defer(() => {
        if (this.isStopped || !this.isOn || parts.isHeld()) return;
        this.charge(beginUs);
        finish();
        this.work();
      });
    return {
      compresses: this.isForced ? 'forced' : isOn ? compresses : 'none',
      allowsDictionary: parts.config.values['value-compression-dictionary'] || !this.isBusy,
      expands: isOn ? undefined : (bytes) => this.hasRoomFor(bytes),
      onLater: usesThreadPool ? onLater : undefined,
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
    this.charge(beginUs);
    this.noteGrowth();
  }

  private charge(beginUs: number): void {
    this.creditUs = Math.max(this.creditUs - (this.parts.clock.micros() - beginUs), -CREDIT_MAX_US);
  }

  /** One slice of background work, which schedules the next. */
  private work(): void {
    const { converter, parts } = this;
    if (this.isStopped || parts.isHeld()) return;
    this.expandHot();
    this.noteGrowth();
    const hasMore = () => this.isBusy && !converter.isWaiting && this.hasCredit();
    const isFull = parts.ignoresMemoryLimit() && this.makeRoom(true);
    if (!isFull && hasMore()) this.slice(this.rules('unused', true), SLICE_US.compression, hasMore);
    if (isFull || hasMore() || converter.hot.length > 0) this.defer();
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
      this.noteGrowth();
      const mayDisplace = isCache && this.sweep.plainBytes < 2 * PLAIN_SHARE * this.knownBytes;
      if (mayDisplace || this.hasRoomFor(db.stringLength(e))) db.expandString(e);
    }
  }

  private compressWritten(): void {
    for (const [db, key] of this.written.splice(0)) {
      const e = db.find(key, 0, key.length, 0);
      if (e !== 0) this.converter.force(db, e);
    }
  }
}
