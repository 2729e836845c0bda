/**
 * Enforces `maxmemory` by evicting keys before a command runs. Corresponds to performEvictions in
 * Redis's evict.c.
 *
 * The limit covers data, tables and client buffers. It excludes the memory of Node.js itself, and
 * the AOF and replica buffers, because evicting would only make those grow.
 *
 * Eviction delays a command by at most the time limit of `maxmemory-eviction-tenacity`. Then the
 * command runs and eviction continues between turns. If nothing can be evicted, commands that need
 * memory are rejected. The gaps that evicted keys leave are compacted (keyspace/defrag/compactor.ts).
 *
 * Below the limit there is no overhead. The keyspace's meter calls back when it exceeds its limit,
 * and ServerGate.MemoryLimited is set only from then until enough is freed.
 *
 * Client buffers are not in the meter; their total is subtracted from the meter's limit. That total
 * is recomputed by the cron, when query buffers grow a lot, and before each command (at most once
 * per millisecond) while memory is over the limit. Output for a slow client may therefore be
 * noticed 100 ms late. Redis counts it immediately, but here a reply passes through the turn's
 * buffer, the client's queue and Node's stream, and accounting at each step would slow every
 * command, even without `maxmemory`.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Compactor } from '../../keyspace/defrag/compactor.js';
import { Evictor } from '../../keyspace/eviction/evictor.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Config } from '../config/config.js';
import { type Gate, type MemoryGate, ServerGate } from '../execution/gate.js';

export interface EvictionParts {
  readonly clock: { now(): number; micros(): number };
  readonly compactor: Pick<Compactor, 'charge' | 'makesRoom'>;
  readonly config: Config;
  readonly gate: Gate;
  readonly keyspace: Keyspace;
  /** The memory counted besides the keyspace: the last computed total of client buffers. */
  clientBytes(): number;
  /** Recomputes that total. */
  sample(): void;
  /** Like `sample`, unless it ran very recently. @param now monotonic ms */
  refresh(now: number, minPauseMs?: number): void;
  /** Whether eviction is paused: by a suspended script, CLIENT PAUSE or loading. */
  isHeld(): boolean;
  latency: { add(event: 'eviction-cycle', ms: number): void };
  /** Propagates the evictions so far, separately from any command. */
  propagatePending(): void;
  defer(go: () => void): void;
  /** Flushes the clients' pending output. */
  sendPending(): void;
}

/** Client buffers are recounted each time new query buffers add up to this many bytes. */
const INPUT_NOTED = 64 * 1024;
/** What evicting a key frees at least. */
const KEY_BYTES_MIN = 8;
/** The number of keys evicted between two clock reads. */
const KEYS_AT_ONCE = 16;
/** Up to this tenacity, the time limit is 50 microseconds per step. */
const LINEAR_TENACITY = 10;
const LINEAR_MICROS = 50;
/** Above that, each step adds 15 %. */
const TENACITY_FACTOR = 1.15;
const TENACITY_MAX = 100;

/** The directives that `effectivePolicy` reads. */
export const POLICY_DIRECTIVES = ['maxmemory-policy', 'import-mode'] as const;

/** In `import-mode`, a full server rejects writes instead of evicting the imported keys. */
export function effectivePolicy(values: Config['values']): Config['values']['maxmemory-policy'] {
  return values['import-mode'] ? 'noeviction' : values['maxmemory-policy'];
}

export class Eviction implements MemoryGate {
  /**
   * Whether memory is over the limit with nothing to evict, so that commands needing memory are
   * rejected.
   */
  isOutOfMemory = false;
  /** Set while `value-compression` is in use (compression.ts). */
  compression: { makeRoom(isLastResort: boolean): boolean; noteGrowth(): void } | undefined =
    undefined;
  private limitBytes = 0;
  private readonly evictor: Evictor;
  private isDeferred = false;
  /** The size of the query buffers allocated since they last triggered a recount. */
  private inputBytes = 0;
  /** When memory exceeded the limit, in microseconds; 0 while it is below. */
  private exceededSince = DOUBLE_FIELD;
  private exceededMicros = DOUBLE_FIELD;
  private readonly resume = () => {
    this.isDeferred = false;
    this.evictIfNeeded();
    // Flush the messages about evicted keys before client memory is recounted. Otherwise they would
    // cause more eviction.
    this.parts.sendPending();
  };

  constructor(private readonly parts: EvictionParts) {
    this.exceededSince = 0;
    this.exceededMicros = 0;
    const { config, keyspace } = parts;
    const { values } = config;
    this.evictor = new Evictor(keyspace, {
      lfuDecayMinutes: () => values['lfu-decay-time'],
      samples: () => values['maxmemory-samples'],
    });
    keyspace.meter.onFull = () => parts.gate.set(ServerGate.MemoryLimited, true);
    const apply = (): undefined => {
      this.evictor.policy = effectivePolicy(values);
      this.setLimit(values.maxmemory);
    };
    apply();
    config.onChange(['maxmemory', ...POLICY_DIRECTIVES], apply);
  }

  /** INFO's total_eviction_exceeded_time, in microseconds. */
  get totalExceededMicros(): number {
    return this.exceededMicros + this.currentExceededMicros;
  }

  /** INFO's current_eviction_exceeded_time, in microseconds. */
  get currentExceededMicros(): number {
    return this.exceededSince === 0 ? 0 : this.parts.clock.micros() - this.exceededSince;
  }

  resetCounters(): void {
    this.exceededMicros = 0;
    if (this.exceededSince !== 0) this.exceededSince = this.parts.clock.micros();
  }

  /** Sets the meter's limit to `maxmemory` minus client memory. Call it after each recount. */
  follow(): void {
    const { limitBytes, parts } = this;
    const bytes = limitBytes === 0 ? Number.POSITIVE_INFINITY : limitBytes - parts.clientBytes();
    parts.keyspace.meter.setLimit(Math.min(bytes, this.keyLimitBytes()));
  }

  /** A database that has too many keys counts as memory over the limit, so that the policy applies. */
  private keyLimitBytes(): number {
    const { databases, maxKeys, meter } = this.parts.keyspace;
    let excess = 0;
    if (meter.usedBytes > maxKeys * KEY_BYTES_MIN)
      for (const { size } of databases) excess += Math.max(size - maxKeys, 0);
    return excess === 0 ? Number.POSITIVE_INFINITY : meter.usedBytes - excess * KEY_BYTES_MIN;
  }

  /** Accounts for a new query buffer, which may require evicting keys. */
  noteInput(bytes: number): void {
    if (this.limitBytes === 0) return;
    this.inputBytes += bytes;
    if (this.inputBytes < INPUT_NOTED) return;
    this.inputBytes = 0;
    // One buffer can grow several times within a millisecond.
    this.parts.refresh(this.parts.clock.micros() / 1000, 0);
    this.follow();
  }

  /**
   * Evicts keys until memory is within the limit or time runs out, and sets `isOutOfMemory`. Called
   * before each command while ServerGate.MemoryLimited is set.
   */
  evictIfNeeded(): void {
    const { compactor, keyspace } = this.parts;
    const before = keyspace.meter.usedBytes;
    if (this.compression === undefined) this.makeRoom();
    else this.compressOrEvict(this.compression);
    compactor.charge(before - keyspace.meter.usedBytes);
  }

  private compressOrEvict(compression: NonNullable<Eviction['compression']>): void {
    // Eviction is held on a replica and during a slot migration, but compression is not.
    if (!compression.makeRoom(this.evictor.isIdle || this.parts.isHeld())) {
      this.makeRoom();
      compression.noteGrowth();
      if (!this.isOutOfMemory) return;
      if (!compression.makeRoom(true) && this.parts.keyspace.meter.isExceeded) return;
    }
    this.isOutOfMemory = false;
    this.defer();
  }

  private makeRoom(): void {
    const { clock, isHeld, keyspace } = this.parts;
    const now = keyspace.meter.isExceeded || this.exceededSince !== 0 ? clock.micros() : 0;
    if (!this.isExceeded(now)) {
      this.endExceeded(now);
      return;
    }
    if (isHeld()) {
      this.isOutOfMemory = false;
      return;
    }
    if (this.exceededSince === 0) this.exceededSince = now;
    const outcome = this.evictor.isIdle ? 'failed' : this.evict(now);
    this.isOutOfMemory = outcome === 'failed';
    if (outcome === 'late') this.defer();
  }

  /** Whether memory is over the limit even after recounting clients. @param now in microseconds */
  private isExceeded(now: number): boolean {
    const { meter } = this.parts.keyspace;
    if (!meter.isExceeded) return false;
    this.parts.refresh(now / 1000);
    this.follow();
    return meter.isExceeded;
  }

  private setLimit(bytes: number): void {
    this.limitBytes = bytes;
    this.parts.sample();
    this.follow();
    if (bytes === 0) this.evictIfNeeded();
    else this.defer();
  }

  /** @param start the current time, in microseconds */
  private evict(start: number): 'enough' | 'late' | 'failed' {
    const { clock, compactor, keyspace, latency } = this.parts;
    const { evictor } = this;
    const { meter } = keyspace;
    const limitMicros = this.limitMicros();
    let outcome: 'enough' | 'late' | 'failed' = 'enough';
    for (let keys = 0; meter.isExceeded; keys++) {
      const endsBatch = keys % KEYS_AT_ONCE === 0 && keys > 0;
      if (
        endsBatch &&
        (clock.micros() - start > limitMicros || compactor.makesRoom(evictor.database!))
      ) {
        outcome = 'late';
        break;
      }
      const e = evictor.choose();
      if (e === 0) {
        outcome = 'failed';
        break;
      }
      keyspace.evict(evictor.database!, e);
    }
    this.parts.propagatePending();
    const end = clock.micros();
    latency.add('eviction-cycle', (end - start) / 1000);
    if (outcome === 'enough') this.endExceeded(end);
    return outcome;
  }

  private limitMicros(): number {
    const tenacity = this.parts.config.values['maxmemory-eviction-tenacity'];
    if (tenacity <= LINEAR_TENACITY) return LINEAR_MICROS * tenacity;
    if (tenacity === TENACITY_MAX) return Number.POSITIVE_INFINITY;
    return LINEAR_MICROS * LINEAR_TENACITY * TENACITY_FACTOR ** (tenacity - LINEAR_TENACITY);
  }

  /** Memory is within the limit again; clears the gate bit. @param now in microseconds */
  private endExceeded(now: number): void {
    this.isOutOfMemory = false;
    this.parts.gate.set(ServerGate.MemoryLimited, false);
    this.follow();
    if (this.exceededSince === 0) return;
    this.exceededMicros += now - this.exceededSince;
    this.exceededSince = 0;
  }

  /** Continues evicting after this turn. */
  private defer(): void {
    if (this.isDeferred) return;
    this.isDeferred = true;
    this.parts.defer(this.resume);
  }
}
