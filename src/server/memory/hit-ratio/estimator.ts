/**
 * Estimates the hit ratio that `allkeys-lru` would have with more or less memory. The lookups of sampled keys
 * (key-sample.ts) run against caches that are scaled down by the sampling rate (model-caches.ts).
 * It assumes that clients store a key after they miss it.
 *
 * Whether a very popular key is in the sample is chance. To adjust for that, only the reads in which
 * a model differs from the server are scaled up, and added to the server's exact counts. All counts
 * are halved regularly, so that the curve follows the workload.
 */
import type { Database } from '../../../keyspace/database.js';
import {
  COUNTS,
  type HitRatioCurve,
  type HitRatioEstimate,
  type LookupContext,
  TOUCHES,
} from '../../../keyspace/hit-ratio.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { ClientFlag } from '../../api/client.js';
import { CommandBit } from '../../api/command-table.js';
import { KeySample } from './key-sample.js';
import { ALL_CACHES, ModelCaches } from './model-caches.js';

export interface EstimatorParts {
  readonly keyspace: Keyspace;
  readonly clock: { now(): number; monotonicNow(): number };
  readonly config: {
    readonly values: { readonly maxmemory: number; readonly 'maxmemory-samples': number };
  };
  readonly memory: { recentClientBytes(): number };
}

/** The approximate heap size of a sampled key with a TTL. */
const KEY_BYTES = 400;
/** A key's share of the dict's tables in `Database.memoryBytes`. The rest is spare capacity. */
const ENTRY_BYTES = 20;
/** The sample's share of the reads: the least for a curve, and where the counts are halved. */
const MIN_READS = 2000;
const MAX_READS = 32_768;
/** The least number of keys in the sample, and that fit in the smallest model. */
const MIN_KEYS = 64;
/** A sample with more than both of these is reduced: it costs CPU time and adds little accuracy. */
const AMPLE_KEYS = 2048;
const AMPLE_FITTING_KEYS = 4 * MIN_KEYS;
const MAX_GUESSED_SHARE = 0.02;
/** How far the model of the server's own size may be from the server. */
const MAX_RELIABLE_ERROR = 0.025;

export class HitRatioEstimator implements HitRatioEstimate {
  private readonly sample: KeySample;
  /** The parts of the keyspace's counters that have been forgotten. */
  private pastHits = 0;
  private pastMisses = 0;
  /** The hits of keys whose previous use is unknown, scaled to all keys. */
  private guessedReads = 0;
  /** The bits of the caches that are large enough for all keys of the server. */
  private largeCaches = 0;
  private maxmemory = 0;
  /** `maxmemory`, or without one the memory in use. */
  private baseBytes = 0;
  /** `Call.dirty` and the time at the last lookup by a write command. */
  private writeDirty = 0;
  private writeMs = 0;

  constructor(private readonly parts: EstimatorParts) {
    const caches = new ModelCaches({
      samples: () => parts.config.values['maxmemory-samples'],
      now: () => parts.clock.monotonicNow(),
    });
    this.sample = new KeySample(caches);
    this.resetCounters();
    this.setLimits();
  }

  get memoryBytes(): number {
    return this.sample.size * KEY_BYTES;
  }

  lookedUp(call: LookupContext, hash: number, e: number, bits: number): void {
    if (this.sample.covers(hash)) this.record(call, hash, e, bits);
  }

  beforeEviction(db: Database, e: number): void {
    const { sample } = this;
    const hash = db.dict.hashOf(e);
    if (!sample.covers(hash)) return;
    sample.applyWrites(this.writeMs);
    const key = sample.find(db, hash);
    if (key === undefined) return;
    sample.caches.resize(key, db.memoryBytes(e));
    key.isStored = false;
  }

  cron(): void {
    const { sample } = this;
    sample.applyWrites(this.writeMs);
    sample.sweep(this.parts.clock.now());
    if (sample.widen()) this.resetCounters();
    if (sample.size > AMPLE_KEYS && this.fittingKeys > AMPLE_FITTING_KEYS)
      sample.narrow(sample.size);
    this.setLimits();
    if (this.reads * sample.rate > MAX_READS) this.forget(0.5);
  }

  resetCounters(): void {
    this.forget(1);
  }

  curve(): HitRatioCurve {
    this.setLimits();
    const { reads, sample } = this;
    const sampledKeys = sample.size;
    if (reads * sample.rate < MIN_READS || this.guessedReads > reads * MAX_GUESSED_SHARE)
      return { status: 'too-few-reads', sampledKeys, points: [] };
    if (sampledKeys < MIN_KEYS || this.fittingKeys < MIN_KEYS)
      return { status: 'too-few-keys', sampledKeys, points: [] };
    const hits = this.parts.keyspace.hits - this.pastHits;
    const points = sample.caches.all.map(({ factor, extraMisses }) => ({
      factor,
      bytes: Math.round(factor * this.baseBytes),
      ratio: Math.min(Math.max((hits - extraMisses) / reads, 0), 1),
    }));
    const countedRatio = hits / reads;
    const error = Math.abs(points.find(({ factor }) => factor === 1)!.ratio - countedRatio);
    const check = { countedRatio, isReliable: error <= MAX_RELIABLE_ERROR };
    return { status: 'ok', sampledKeys, points, check };
  }

  /** How many sampled keys fit in the smallest model. */
  private get fittingKeys(): number {
    const { all, weightedKeyBytes } = this.sample.caches;
    return all[0]!.limitBytes / weightedKeyBytes;
  }

  private get reads(): number {
    const { hits, misses } = this.parts.keyspace;
    return hits - this.pastHits + misses - this.pastMisses;
  }

  private record(call: LookupContext, hash: number, e: number, bits: number): void {
    const { sample } = this;
    const isWrite = (call.command.bits & CommandBit.Write) !== 0;
    // Otherwise the last write command may still be running, and has changed nothing yet.
    if (!isWrite || call.dirty !== this.writeDirty) sample.applyWrites(this.writeMs);
    if ((bits & COUNTS) !== 0 && (call.client.flags & ClientFlag.NoTouch) === 0)
      this.read(call, hash, e, (bits & TOUCHES) !== 0);
    if (isWrite) {
      sample.noteWrite(call.db, hash);
      this.writeDirty = call.dirty;
      this.writeMs = call.now;
    }
    if (sample.narrow()) this.setLimits();
  }

  private read({ db, now }: LookupContext, hash: number, e: number, touches: boolean): void {
    const { sample } = this;
    const isHit = e !== 0 && (!db.isVolatile(e) || db.expiry(e) >= now);
    let key = sample.find(db, hash);
    const isNew = key === undefined;
    if (isNew && !isHit) return;
    key ??= sample.add(db, hash);
    // Writes and the sweep keep the size and TTL of a stored key current.
    if (!isHit) key.wasMissed = true;
    else if (!key.isStored || key.wasMissed) sample.update(key, db, e, now);
    sample.caches.expire(key, now);
    if (isNew && this.largeCaches !== ALL_CACHES) this.guessedReads += 1 / sample.rate;
    const differing = (isNew ? this.largeCaches : key.heldBy) ^ (isHit ? ALL_CACHES : 0);
    if (differing !== 0) {
      const misses = (isHit ? 1 : -1) / sample.rate;
      for (const cache of sample.caches.all) if (differing & cache.bit) cache.extraMisses += misses;
    }
    if (isHit && (touches || isNew)) sample.caches.load(key, now);
    else if (touches) sample.caches.touch(key);
  }

  /** Scales the models to what a server of each size would have left for its keys. */
  private setLimits(): void {
    const { config, keyspace, memory } = this.parts;
    if (config.values.maxmemory !== this.maxmemory) this.resetCounters();
    this.maxmemory = config.values.maxmemory;
    const otherBytes = memory.recentClientBytes();
    this.baseBytes = this.maxmemory || keyspace.meter.usedBytes + otherBytes;
    let spareBytes = 0;
    for (const { dict } of keyspace.databases)
      spareBytes += dict.tableBytes - dict.size * ENTRY_BYTES;
    this.largeCaches = 0;
    for (const cache of this.sample.caches.all) {
      const bytes = cache.factor * (this.baseBytes - spareBytes) - otherBytes;
      if (cache.factor >= 1 || bytes >= keyspace.meter.usedBytes) this.largeCaches |= cache.bit;
      const isUnlimited = this.maxmemory === 0 && cache.factor >= 1;
      cache.limitBytes = isUnlimited ? Number.POSITIVE_INFINITY : bytes * this.sample.rate;
      cache.evict();
    }
  }

  private forget(share: number): void {
    const { hits, misses } = this.parts.keyspace;
    this.pastHits += (hits - this.pastHits) * share;
    this.pastMisses += (misses - this.pastMisses) * share;
    this.guessedReads *= 1 - share;
    for (const cache of this.sample.caches.all) cache.extraMisses *= 1 - share;
  }
}
