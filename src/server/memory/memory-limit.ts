/**
 * The one place that decides whether there is room under `maxmemory`. `makeRoom` runs before each
 * command of a client, a master or a slot import, and after each piece of a load. As in Redis, a
 * script or transaction counts as one command. While memory is over the limit, the order is:
 *
 *     1. compress unused strings, within the CPU budget      compression.ts
 *     2. evict                                               eviction.ts
 *     3. with nothing to evict, compress the rest            compression.ts
 *     4. refuse commands that need memory
 *
 * The caller then pays for compacting the gaps (keyspace/defrag/compactor.ts).
 *
 * A step works for one time slice, and returns whether it has more to do. If so, the command runs,
 * and the work continues between turns. So a lowered limit or one huge value causes no long pause.
 * But memory may not grow further meanwhile: a step overruns its slice until usage is back under
 * the ceiling that it is given. A writer thus waits in proportion to what it writes.
 *
 * The limit covers data, tables and client buffers. It excludes the memory of Node.js itself, and
 * the AOF and replica buffers, because evicting would only make those grow.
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
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Compactor } from '../../keyspace/defrag/compactor.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Maintenance } from '../../keyspace/maintenance.js';
import type { Clock } from '../api/clock.js';
import type { PausesApi } from '../api/pauses.js';
import type { Config } from '../config/config.js';
import { type Gate, type MemoryGate, ServerGate } from '../execution/gate.js';
import type { Compression } from './compression.js';
import { type Eviction, POLICY_DIRECTIVES } from './eviction.js';
import type { MemoryTracker } from './memory.js';

export interface MemoryLimitParts {
  readonly clock: Clock;
  readonly compactor: Compactor;
  readonly config: Config;
  readonly eviction: Eviction;
  readonly gate: Gate;
  readonly keyspace: Keyspace;
  readonly maintenance: Pick<Maintenance, 'freeRemains'>;
  readonly memory: MemoryTracker;
  readonly pauses: PausesApi;
  /** Undefined unless `value-compression` is in use. */
  compression(): Compression | undefined;
  /** True on a replica whose master does the evicting. */
  ignoresMemoryLimit(): boolean;
  /** Flushes the clients' pending output. */
  sendPending(): void;
}

/** Client buffers are recounted each time new query buffers add up to this many bytes. */
const INPUT_NOTED = 64 * 1024;
/** A larger write could outrun the freeing of a flush, for which `makeRoom` has a limited time. */
const LARGE_REQUEST_BYTES = 128 * 1024;
/** What evicting a key frees at least. */
const KEY_BYTES_MIN = 8;
/** The growth that the ceiling allows: a share of `maxmemory`, up to a number of bytes. */
const SLACK_SHARE = 0.01;
const SLACK_MAX_BYTES = 4 * 1024 * 1024;

export class MemoryLimit implements MemoryGate {
  /** Whether the last `makeRoom` left memory over the limit, with no step left to take. */
  isFull = false;
  /** Whether commands that need memory are therefore refused. */
  isOutOfMemory = false;
  private limitBytes = 0;
  /** The lowest usage that `makeRoom` has left since memory exceeded the limit, plus the slack. */
  private ceilingBytes = Number.POSITIVE_INFINITY;
  private isDeferred = false;
  /** The size of the query buffers allocated since they last triggered a recount. */
  private inputBytes = 0;
  /** When memory exceeded the limit, in microseconds; 0 while it is below. */
  private exceededSince = DOUBLE_FIELD;
  private exceededMicros = DOUBLE_FIELD;
  private readonly resume = () => {
    this.isDeferred = false;
    this.makeRoom();
    // Flush the messages about evicted keys before client memory is recounted. Otherwise they would
    // cause more eviction.
    this.parts.sendPending();
  };

  constructor(private readonly parts: MemoryLimitParts) {
    this.exceededSince = 0;
    this.exceededMicros = 0;
    parts.keyspace.meter.onFull = () => parts.gate.set(ServerGate.MemoryLimited, true);
    parts.config.follow(['maxmemory', ...POLICY_DIRECTIVES], (now) => this.setLimit(now.maxmemory));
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
    const bytes =
      limitBytes === 0 ? Number.POSITIVE_INFINITY : limitBytes - parts.memory.recentClientBytes();
    parts.keyspace.meter.setLimit(Math.min(bytes, this.keyLimitBytes()));
  }

  /** A database with too many keys counts as memory over the limit, so that the policy applies. */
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
    this.parts.gate.set(ServerGate.FreeingFlush, this.parts.keyspace.hasRemains);
    // One buffer can grow several times within a millisecond.
    this.parts.memory.refresh(this.parts.clock.micros() / 1000, 0);
    this.follow();
  }

  waitsForFlush(requestBytes: number): boolean {
    const { gate, keyspace, maintenance } = this.parts;
    const lacksRoom =
      requestBytes >= LARGE_REQUEST_BYTES &&
      this.limitBytes > 0 &&
      keyspace.arenaBytes + requestBytes > this.limitBytes;
    const hasMore = maintenance.freeRemains(lacksRoom ? SLICE_US.flushForRequest : 0);
    gate.set(ServerGate.FreeingFlush, hasMore);
    return hasMore && lacksRoom;
  }

  /** Sets `isFull` and `isOutOfMemory`. It is needed only while ServerGate.MemoryLimited is set. */
  makeRoom(): void {
    const { compactor, compression, keyspace, pauses } = this.parts;
    const { meter } = keyspace;
    keyspace.openValues.packExcess();
    compression()?.compressIfForced(pauses.has('loading'));
    const before = meter.usedBytes;
    if (meter.isExceeded) this.free();
    if (!meter.isExceeded) this.endExceeded();
    compactor.charge(before - meter.usedBytes);
  }

  private free(): void {
    const { clock, eviction, ignoresMemoryLimit, keyspace, memory, pauses } = this.parts;
    const { meter } = keyspace;
    const nowUs = clock.micros();
    memory.refresh(nowUs / 1000);
    this.follow();
    if (!meter.isExceeded) return;

    const isLoading = pauses.has('loading');
    const takesAll = isLoading || ignoresMemoryLimit();
    const isHeld = takesAll || pauses.isPaused('eviction');
    if (!isHeld && this.exceededSince === 0) this.exceededSince = nowUs;
    // What a load left undone would cost keys as soon as it ends.
    const hasMore = this.runSteps(!isHeld && eviction.isOn, isLoading ? 0 : this.ceilingBytes);
    if (hasMore) this.defer();

    this.isFull = !hasMore && meter.isExceeded;
    // Of the pauses, only a slot export leaves writers unchecked: an import ends when `isFull`.
    this.isOutOfMemory = this.isFull && (!isHeld || (!eviction.isOn && pauses.has('slot export')));
    const slackBytes = Math.min(SLACK_SHARE * this.limitBytes, SLACK_MAX_BYTES);
    // Data that had to be accepted is no writer's debt.
    if (this.isFull && takesAll) this.ceilingBytes = Number.POSITIVE_INFINITY;
    else this.ceilingBytes = Math.min(this.ceilingBytes, meter.usedBytes + slackBytes);
  }

  /** @returns whether a step has more to do, so that the later ones must wait */
  private runSteps(mayEvict: boolean, ceilingBytes: number): boolean {
    const compression = this.parts.compression();
    if (mayEvict && compression?.compressUnused(ceilingBytes)) return true;
    if (mayEvict && this.parts.eviction.evict(ceilingBytes)) return true;
    return compression?.compressRest(ceilingBytes) ?? false;
  }

  private setLimit(bytes: number): void {
    this.limitBytes = bytes;
    this.ceilingBytes = Number.POSITIVE_INFINITY;
    this.parts.memory.sample();
    this.follow();
    if (bytes === 0) this.makeRoom();
    else this.defer();
  }

  /** Memory is within the limit again; clears the gate bit. */
  private endExceeded(): void {
    this.ceilingBytes = Number.POSITIVE_INFINITY;
    this.isFull = false;
    this.isOutOfMemory = false;
    this.parts.gate.set(ServerGate.MemoryLimited, false);
    this.follow();
    this.exceededMicros += this.currentExceededMicros;
    this.exceededSince = 0;
  }

  /** Continues after this turn. */
  private defer(): void {
    if (this.isDeferred) return;
    this.isDeferred = true;
    this.parts.clock.defer(this.resume);
  }
}
