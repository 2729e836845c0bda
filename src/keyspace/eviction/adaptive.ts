/**
 * `allkeys-adaptive` and `volatile-adaptive`: ranks keys by expected hits per byte. Loaded on demand.
 *
 *     access clock   | tick of the last access, modulo 2^16 | access count: 8 bits |
 *
 * This is LFU's layout, so OBJECT FREQ, RESTORE and RDB files carry the count. Ticks measure traffic,
 * not time, so the policy works alike at any request rate. A turnover is as many new keys as there
 * are evictable keys.
 *
 * The model (reuse-model.ts) is told of every access, and at each tick of a sample of all keys. Both
 * include the evicted keys in the history (history.ts). So it also learns what keeping a key longer
 * would have gained, and a key that returns continues its count.
 */
import { randomEntry } from '../../datastructs/dict-random.js';
import { leaveToCollector } from '../../datastructs/memory/collector-release.js';
import type { AccessRule } from '../access-clock.js';
import type { Database } from '../database.js';
import type { KeyRanking, Keyspace } from '../keyspace.js';
import { INCOMPRESSIBLE, KIND_MASK, Kind } from '../kinds.js';
import { EvictionHistory, NO_CLOCK, SLOT_BYTES } from './history.js';
import { AGE_MAX, cellOf, ReuseModel, USES_MAX } from './reuse-model.js';

const TICKS_PER_TURNOVER = 128;
/** A new key advances the clock as much as this many hits. */
const NEW_KEY_STEPS = 16;
/** Keys younger than this are evicted last, whatever their size, so that a written key can be read. */
const PROTECTED_TICKS = 4;
/** An access at a greater age halves the count first. */
const HALVING_TICKS = 2 * TICKS_PER_TURNOVER;
/** The share of the keys that is sampled at each tick, and the limit per database. */
const CENSUS_SHARE = 1 / TICKS_PER_TURNOVER;
const CENSUS_MAX = 512;
/** The size that the history aims at. It is replaced by an empty one when off by HISTORY_SLACK. */
const HISTORY_SLOTS_PER_KEY = 2;
const HISTORY_MEMORY_SHARE = 0.03;
const HISTORY_SLOTS_MAX = 2 ** 28;
const HISTORY_SLACK = 2;

/** RESTORE, an RDB file or another policy may have left any count. */
function usesOf(clock: number): number {
  return Math.min(clock & 0xff, USES_MAX) || 1;
}

/** A new string would otherwise be evicted for its size before its turn to be compressed has come. */
function expectedBytes(db: Database, e: number): number {
  const { compressed } = db.content;
  const bytes = db.memoryBytes(e);
  const kind = db.dict.meta(e) & (KIND_MASK | INCOMPRESSIBLE);
  if (!compressed?.plainBytes || (kind !== Kind.StringRaw && kind !== Kind.StringLarge))
    return bytes;
  return (bytes * compressed.storedBytes) / compressed.plainBytes;
}

function censusSize(keys: number): number {
  return Math.min(Math.ceil(keys * CENSUS_SHARE), CENSUS_MAX);
}

export class AdaptivePolicy implements AccessRule, KeyRanking {
  private readonly model = new ReuseModel();
  private history = new EvictionHistory(1);
  private hasEvicted = false;
  private tick: number;
  private steps = 0;
  private stepsPerTick = NEW_KEY_STEPS;

  constructor(
    private readonly keyspace: Keyspace,
    private readonly isVolatileOnly: () => boolean,
  ) {
    // Starting after the previous policy's clock keeps the existing keys in order of age.
    this.tick = ((keyspace.databases[0]!.clock >>> 8) + PROTECTED_TICKS) & AGE_MAX;
  }

  get bytes(): number {
    return this.model.bytes + this.history.size * SLOT_BYTES;
  }

  used(clock: number): number {
    this.advance(1);
    return this.reused(clock);
  }

  added(db: Database, hash: number): number {
    this.advance(NEW_KEY_STEPS);
    const clock = this.history.take(hash ^ db.index);
    return clock === NO_CLOCK ? db.clock : this.reused(clock);
  }

  evicted(db: Database, e: number): void {
    if (!this.hasEvicted) {
      this.hasEvicted = true;
      this.update();
    }
    this.history.add(db.dict.hashOf(e) ^ db.index, db.clockOf(e));
  }

  scoreOf(db: Database, e: number): number {
    const clock = db.clockOf(e);
    const age = this.ageOf(clock);
    if (age < PROTECTED_TICKS) return age - PROTECTED_TICKS;
    return expectedBytes(db, e) / this.model.hitsPerTick(cellOf(usesOf(clock), age));
  }

  /** Sets the databases' clock, and scales the tick and the history to the number of keys. */
  update(): void {
    const { history, keyspace } = this;
    keyspace.setClock((this.tick << 8) | 1);
    const isVolatileOnly = this.isVolatileOnly();
    let keys = 0;
    for (const db of keyspace.databases) keys += isVolatileOnly ? db.content.expires.size : db.size;
    this.stepsPerTick = Math.ceil(NEW_KEY_STEPS * Math.max(1, keys / TICKS_PER_TURNOVER));
    if (!this.hasEvicted) return;
    const affordable = Math.floor((keyspace.meter.usedBytes * HISTORY_MEMORY_SHARE) / SLOT_BYTES);
    const size = Math.min(keys * HISTORY_SLOTS_PER_KEY, affordable, HISTORY_SLOTS_MAX) || 1;
    if (size < history.size * HISTORY_SLACK && history.size < size * HISTORY_SLACK) return;
    leaveToCollector(history.size * SLOT_BYTES);
    this.history = new EvictionHistory(size);
  }

  private ageOf(clock: number): number {
    return (this.tick - (clock >>> 8)) & AGE_MAX;
  }

  /** Records an access. Those within one tick, such as SET and EXPIRE, add one to the count together. */
  private reused(clock: number): number {
    const age = this.ageOf(clock);
    if (age === 0) return clock;
    const uses = usesOf(clock);
    this.model.addHit(cellOf(uses, age));
    const kept = age > HALVING_TICKS ? (uses + 1) >>> 1 : uses;
    return (this.tick << 8) | Math.min(kept + 1, USES_MAX);
  }

  private advance(steps: number): void {
    this.steps += steps;
    if (this.steps < this.stepsPerTick) return;
    this.steps %= this.stepsPerTick;
    this.takeCensus();
    this.model.endTick();
    this.tick = (this.tick + 1) & AGE_MAX;
    this.update();
  }

  private takeCensus(): void {
    const { databases, random } = this.keyspace;
    const { history } = this;
    // Under volatile-adaptive, ticks may be short although there are many keys.
    const affordable = Math.ceil(this.stepsPerTick / NEW_KEY_STEPS);
    for (const db of databases) {
      if (db.size === 0) continue;
      const draws = Math.min(censusSize(db.size), affordable);
      for (let i = 0; i < draws; i++)
        this.count(db.clockOf(randomEntry(db.dict, random)), db.size / draws);
    }
    const draws = censusSize(history.size);
    for (let i = 0; i < draws; i++) {
      const clock = history.clockAt(Math.floor(random() * history.size));
      if (clock !== NO_CLOCK) this.count(clock, history.size / draws);
    }
  }

  private count(clock: number, keys: number): void {
    this.model.addKeys(cellOf(usesOf(clock), this.ageOf(clock)), keys);
  }
}
