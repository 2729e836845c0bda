/**
 * Keeps the resident memory of the data close to `maxmemory`. Eviction limits the bytes in use, but the gaps that
 * it leaves may not fit the next values, so the arenas would keep growing.
 *
 * When data and gaps together exceed the limit by WASTE_SHARE, a pass (pass.ts) turns gaps into empty segments,
 * which wait in the pool for any database. The pass runs between turns. Writers also pay for it, in proportion to
 * the bytes that they displace, so it keeps up with any load.
 *
 * Without `maxmemory`, a pass only returns what deleted keys have left in the entry table, and the gaps of large
 * values, as a C library would. The fragmentation of small ones is then left to `activedefrag`.
 */
import { PAGE_BYTES, SEGMENT_BYTES } from '../../datastructs/memory/address.js';
import type { BigArray } from '../../datastructs/memory/release.js';
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../database.js';
import type { Keyspace } from '../keyspace.js';
import type { Defragmenter } from './defragmenter.js';
import { defragment, hasEntryGaps, isOverfull } from './pass.js';
import { GAIN_MIN } from './sparse-segments.js';

// Shares of `maxmemory`.
const SEGMENT_SHARE = 1 / 64;
const WASTE_SHARE = 0.04;
const MOVED_SHARE = 0.03;
/** Gaps and spare segments together. */
const SPARE_SHARE = 0.07;
/** After a pass that has gained nothing, the next waits until this much has changed. */
const RETRY_SHARE = 0.01;

const SEGMENT_MIN = 2 * 1024 * 1024;
/** Without `maxmemory`, gaps are compacted if they exceed this and the data. */
const GAPS_MIN = 64 * 1024 * 1024;
/** Writers pay each time they have displaced this many bytes, with one microsecond for each BYTES_PER_US. */
const PAID_FROM_BYTES = 128 * 1024;
const BYTES_PER_US = 256;
/** Spare segments are released after this many calls of `cron` without a write that needed room. */
const SPARE_CALLS = 30;

export interface CompactorParts {
  readonly keyspace: Keyspace;
  /** Only one of the two may have a pass. */
  readonly defragmenter: Pick<Defragmenter, 'effort' | 'end'>;
  /** `maxmemory`, or 0. */
  limitBytes(): number;
  micros(): number;
  /** Whether relocation is unsafe now: while loading, during a migration, or in a busy script. */
  isHeld(): boolean;
  defer(go: () => void): void;
  /** Must make the next command call `charge`. */
  onDue(): void;
  onSlice(micros: number): void;
}

export class Compactor {
  private pass: Work | undefined = undefined;
  private isDeferred = false;
  /** Whether eviction is slowed down for the running pass. */
  private isAwaited = false;
  private unpaidBytes = 0;
  private quietCalls = SPARE_CALLS;
  /** The waste at the start of the last pass, and the bytes displaced since then. */
  private lastWaste = Number.POSITIVE_INFINITY;
  private displacedBytes = 0;
  private readonly discard = (array: BigArray) =>
    this.parts.keyspace.databases[0]!.discard([array]);
  private readonly resume = () => {
    this.isDeferred = false;
    this.work(SLICE_US.defrag);
  };

  constructor(private readonly parts: CompactorParts) {
    parts.keyspace.pool.onGrowth = (bytes) => {
      if (parts.limitBytes() === 0) return;
      this.unpaidBytes += bytes;
      if (this.unpaidBytes >= PAID_FROM_BYTES) parts.onDue();
    };
  }

  get isRunning(): boolean {
    return this.pass !== undefined;
  }

  /** What a pass may move, so that it needs little memory itself. */
  get maxMovedBytes(): number {
    return MOVED_SHARE * this.budgetBytes || Number.POSITIVE_INFINITY;
  }

  /** Called before a command. @param evictedBytes what has been evicted for it */
  charge(evictedBytes: number): void {
    const bytes = (this.unpaidBytes += evictedBytes);
    if (bytes < PAID_FROM_BYTES) return;
    this.displacedBytes += bytes;
    this.quietCalls = 0;
    this.check();
    this.work(Math.min(bytes / BYTES_PER_US, SLICE_US.compaction));
    this.unpaidBytes = 0;
  }

  /** Whether compacting a database's entry table may make evicting more keys needless. If so, that is under way. */
  makesRoom({ cut, dict }: Database): boolean {
    // The gaps close before the tables shrink, so a pass is awaited to its end.
    if (!this.isAwaited) {
      if (cut !== undefined || !hasEntryGaps(dict)) return false;
      if (!this.parts.keyspace.meter.hasRoomFor(-dict.tableBytes)) return false;
      this.check();
      this.isAwaited = this.isRunning;
    }
    this.work(SLICE_US.defrag);
    return this.isRunning;
  }

  /** Must be called ten times a second. */
  cron(): void {
    this.quietCalls++;
    this.check();
    this.work(0);
  }

  end(): void {
    this.pass?.return();
    this.pass = undefined;
    this.isAwaited = false;
  }

  /** 0 without `maxmemory`. A replica may hold more than its own. */
  private get budgetBytes(): number {
    const limit = this.parts.limitBytes();
    return limit && Math.max(limit, this.parts.keyspace.meter.usedBytes);
  }

  /** Sizes the pool, and starts a pass if one is needed. */
  private check(): void {
    if (this.isRunning) return;
    const { defragmenter, isHeld, keyspace } = this.parts;
    const { databases, meter, pool } = keyspace;
    const budget = this.budgetBytes;
    let waste = 0;
    let isUrgent = false;
    let hasGaps = false;
    for (const { arenas, cut, dict } of databases) {
      if (dict.size === 0) continue;
      waste += arenas.sum(budget > 0 ? 'wastedBytes' : 'gapBytes');
      isUrgent ||= arenas.all.some(isOverfull);
      hasGaps ||= cut === undefined && hasEntryGaps(dict);
    }
    const excess = meter.usedBytes + waste - budget;
    const segment = Math.min(Math.max(SEGMENT_SHARE * budget, SEGMENT_MIN), SEGMENT_BYTES);
    pool.segmentBytes = budget > 0 ? segment - (segment % PAGE_BYTES) : SEGMENT_BYTES;
    const spare = SPARE_SHARE * budget + 2 * segment - Math.max(excess, 0);
    const usesPool = budget > 0 && this.quietCalls < SPARE_CALLS;
    pool.setLimit(usesPool ? spare : 0, this.discard);
    const isWasteful =
      budget > 0
        ? excess > WASTE_SHARE * budget + segment
        : waste > Math.max(GAPS_MIN, meter.usedBytes);
    const changed = Math.max(this.displacedBytes, Math.abs(waste - this.lastWaste));
    const mayGain = changed > Math.max(RETRY_SHARE * budget, GAIN_MIN);
    const movesBlocks = isUrgent || (isWasteful && mayGain);
    if (isHeld() || !(movesBlocks || (hasGaps && defragmenter.effort === 0))) return;
    defragmenter.end();
    this.pass = defragment(databases, movesBlocks ? this.maxMovedBytes : 0, { hits: 0, misses: 0 });
    if (!movesBlocks) return;
    if (usesPool) pool.setLimit(SPARE_SHARE * budget + 2 * segment, this.discard);
    this.lastWaste = waste;
    this.displacedBytes = 0;
  }

  private work(forMicros: number): void {
    const { defer, isHeld, micros, onSlice } = this.parts;
    if (this.pass !== undefined && isHeld()) this.end();
    if (this.pass === undefined) return;
    const start = micros();
    while (this.pass !== undefined && micros() - start < forMicros)
      if (this.pass.next().done) this.end();
    onSlice(micros() - start);
    if (this.pass === undefined) this.check();
    if (this.pass === undefined || this.isDeferred) return;
    this.isDeferred = true;
    defer(this.resume);
  }
}
