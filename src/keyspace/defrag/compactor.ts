/**
 * Keeps the resident memory of the data close to `maxmemory`. Eviction limits the bytes in use, but the gaps that
 * it leaves may not fit the next values, so the arenas would keep growing.
 *
 * When data and gaps together exceed the limit by WASTE_SHARE, a pass (pass.ts) turns gaps into empty segments,
 * which wait in the pool for any database. The pass runs between turns. Writers also pay for it, in proportion to
 * the bytes that they displace. If the gaps still grow beyond SPARE_SHARE, the writer or load that
 * takes new memory pays much more, and without a time limit, so none can outrun the passes.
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
import type { Maintenance } from '../maintenance.js';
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
/** Released memory that waits for the collector, in addition to GARBAGE_MIN. */
const GARBAGE_SHARE = 0.02;

const GARBAGE_MIN = 8 * 1024 * 1024;
const SEGMENT_MIN = 2 * 1024 * 1024;
const SHARED_DIVISOR = 4;
/** The free part of one page for each size class, which each further database adds for good. */
const OPEN_PAGES_BYTES = 2 * 1024 * 1024;
/** Without `maxmemory`, gaps are compacted if they exceed this and the data. */
const GAPS_MIN = 64 * 1024 * 1024;
/** Writers pay each time they have displaced this many bytes, with one microsecond for each BYTES_PER_US. */
const PAID_FROM_BYTES = 128 * 1024;
const BYTES_PER_US = 256;
const OVERDUE_BYTES_PER_US = 8;
/** A slice between turns, relative to the time that clients took. Short ones fill idle time without delaying anyone. */
const BACKGROUND_SHARE = 0.25;
/** Spare segments are released after this many calls of `cron` without a write that needed room. */
const SPARE_CALLS = 30;

export interface CompactorParts {
  readonly keyspace: Keyspace;
  /** Only one of the two may have a pass. */
  readonly defragmenter: Pick<Defragmenter, 'effort' | 'end'>;
  readonly maintenance: Pick<Maintenance, 'releaseForWriter'>;
  /** `maxmemory`, or 0. */
  limitBytes(): number;
  micros(): number;
  /** Whether blocks and entries must stay where they are. A running pass then waits. */
  isHeld(): boolean;
  defer(go: () => void): void;
  /** Must make the next command call `charge`. */
  onDue(): void;
  onSlice(micros: number): void;
}

export class Compactor {
  private pass: Work | undefined = undefined;
  private isDeferred = false;
  /** When the last slice between turns ended. */
  private resumedUntil = 0;
  /** Whether eviction is slowed down for the running pass. */
  private isAwaited = false;
  /** What the arenas have taken, and what has been freed to make room, since the last payment. */
  private grownBytes = 0;
  private freedBytes = 0;
  /** The most by which the gaps have exceeded SPARE_SHARE, since they were last within it. */
  private overdueBytes = 0;
  /** The part of `overdueBytes` that writers have not paid for yet. */
  private owedBytes = 0;
  private quietCalls = SPARE_CALLS;
  /** The waste at the start of the last pass, and the bytes displaced since then. */
  private lastWaste = Number.POSITIVE_INFINITY;
  private displacedBytes = 0;
  private readonly discard = (array: BigArray) =>
    this.parts.keyspace.databases[0]!.discarded.add([array]);
  private readonly resume = () => {
    this.isDeferred = false;
    const share = (this.parts.micros() - this.resumedUntil) * BACKGROUND_SHARE;
    this.work(Math.min(Math.max(share, SLICE_US.compactionMin), SLICE_US.defrag));
    this.resumedUntil = this.parts.micros();
  };

  constructor(private readonly parts: CompactorParts) {
    parts.keyspace.pool.onGrowth = (bytes) => {
      if (parts.limitBytes() === 0) return;
      this.grownBytes += bytes;
      if (this.grownBytes >= PAID_FROM_BYTES) parts.onDue();
    };
  }

  get isRunning(): boolean {
    return this.pass !== undefined;
  }

  /** What a pass may move, so that it needs little memory itself. */
  get maxMovedBytes(): number {
    return MOVED_SHARE * this.budgetBytes || Number.POSITIVE_INFINITY;
  }

  /** The last step of making room. @param freedBytes what the other steps have freed */
  charge(freedBytes: number): void {
    this.freedBytes += freedBytes;
    const bytes = this.grownBytes + this.freedBytes;
    if (bytes < PAID_FROM_BYTES) return;
    this.displacedBytes += bytes;
    this.quietCalls = 0;
    this.check();
    this.work(Math.min(bytes / BYTES_PER_US, SLICE_US.compaction) + this.overdueMicros());
    this.parts.maintenance.releaseForWriter(
      2 * bytes,
      GARBAGE_MIN + GARBAGE_SHARE * this.budgetBytes,
    );
    this.grownBytes = 0;
    this.freedBytes = 0;
  }

  /** Whether compacting a database's entry table may make evicting more keys needless. If so, that is under way. */
  shrinksTables({ cut, dict }: Database): boolean {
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

  /** The gaps that a pass may close. */
  private get wastedBytes(): number {
    const hasLimit = this.parts.limitBytes() > 0;
    let waste = 0;
    let ignoredBytes = 0;
    for (const { content, hasBlocks } of this.parts.keyspace.withSpares) {
      if (!hasBlocks) continue;
      const gaps = content.arenas.sum('gapBytes');
      waste += hasLimit ? Math.max(content.arenas.sum('wastedBytes') - ignoredBytes, gaps) : gaps;
      ignoredBytes = OPEN_PAGES_BYTES;
    }
    return waste;
  }

  /** Each database has a partly filled segment, so they are smaller if several share the memory. */
  private get segmentBytes(): number {
    const { databases, meter } = this.parts.keyspace;
    let largestBytes = SEGMENT_MIN;
    for (const db of databases)
      if (db.hasBlocks) largestBytes = Math.max(largestBytes, db.content.usedBytes);
    const divisor = meter.usedBytes > SHARED_DIVISOR * largestBytes ? SHARED_DIVISOR : 1;
    return Math.min(
      Math.max(SEGMENT_SHARE * this.budgetBytes, SEGMENT_MIN) / divisor,
      SEGMENT_BYTES,
    );
  }

  /** The extra payment. Only a new peak costs, so gaps that no pass can close slow nobody. */
  private overdueMicros(): number {
    const { meter, pool } = this.parts.keyspace;
    const allowed = (1 + SPARE_SHARE) * this.budgetBytes + pool.segmentBytes;
    const overdue = meter.usedBytes + this.wastedBytes - allowed;
    const rise = Math.max(overdue - this.overdueBytes, 0);
    this.overdueBytes = overdue > 0 ? this.overdueBytes + rise : 0;
    const owed = overdue > 0 ? this.owedBytes + Math.min(rise, this.grownBytes) : 0;
    // A reused segment counts at once. The writers that fill it share its cost, which avoids one long pause.
    const later = this.freedBytes > 0 ? Math.max(owed - this.freedBytes, 0) : 0;
    this.owedBytes = Math.min(later, pool.segmentBytes);
    return (owed - this.owedBytes) / OVERDUE_BYTES_PER_US;
  }

  /** Sizes the pool, and starts a pass if one is needed. */
  private check(): void {
    if (this.isRunning) return;
    const { defragmenter, isHeld, keyspace } = this.parts;
    const { meter, pool, withSpares: databases } = keyspace;
    const budget = this.budgetBytes;
    const waste = this.wastedBytes;
    let isUrgent = false;
    let hasGaps = false;
    for (const { content, cut, dict } of databases) {
      if (dict.size === 0) continue;
      isUrgent ||= content.arenas.all.some(isOverfull);
      hasGaps ||= cut === undefined && hasEntryGaps(dict);
    }
    const excess = meter.usedBytes + waste - budget;
    const segment = this.segmentBytes;
    pool.segmentBytes = budget > 0 ? segment - (segment % PAGE_BYTES) : SEGMENT_BYTES;
    const spare = 2 * segment + Math.max(SPARE_SHARE * budget - Math.max(excess, 0), 0);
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
    if (this.pass === undefined || isHeld()) return;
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
