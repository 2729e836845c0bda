/**
 * The background work on the keyspace, like Redis's databasesCron, together with memory accounting
 * and eviction.
 *
 *     MemoryTracker      used_memory and its breakdown
 *     MemoryLimit        enforces maxmemory, with Compression, Eviction and the Compactor
 *     Compression        compresses strings that are not in use
 *     HeapGuard          refuses writes or evicts near V8's heap limit
 *     ExpireCycle        active expiry of keys that no client accesses
 *     Maintenance        incremental rehashing, and returning memory to the OS
 *     Defragmenter       active defragmentation of the arenas
 */

import { Compactor } from '../keyspace/defrag/compactor.js';
import { Defragmenter, type DefragSettings } from '../keyspace/defrag/defragmenter.js';
import { ExpireCycle } from '../keyspace/expire-cycle.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { Maintenance } from '../keyspace/maintenance.js';
import { onDemand } from '../platform/on-demand.js';
import type { PausesApi } from '../server/api/pauses.js';
import type { Turn } from '../server/clients/turn.js';
import type { ServerClock } from '../server/clock/clock.js';
import type { Config } from '../server/config/config.js';
import type { Cron } from '../server/cron.js';
import type { Gate } from '../server/execution/gate.js';
import { Compression } from '../server/memory/compression.js';
import { Eviction } from '../server/memory/eviction.js';
import { HeapGuard, type HeapGuardParts } from '../server/memory/heap-guard.js';
import { HitRatioEstimator } from '../server/memory/hit-ratio/estimator.js';
import {
  type CountedClients,
  type MemoryOverheads,
  MemoryTracker,
} from '../server/memory/memory.js';
import { MemoryLimit } from '../server/memory/memory-limit.js';
import type { LatencyMonitor } from '../server/observability/latency-monitor.js';
import type { Propagation } from '../server/propagation/propagation.js';
import { SAMPLE_PERIOD_MS } from '../server/rate-sampler.js';
import { applyKeyspaceConfig } from './keyspace-config.js';

/** During a load, unused memory is released this often. */
const LOAD_RELEASE_US = 5000;

export interface DatabasesCronParts {
  readonly clients: CountedClients;
  readonly clock: ServerClock;
  readonly config: Config;
  readonly gate: Gate;
  readonly heap: Omit<
    HeapGuardParts,
    'clock' | 'config' | 'gate' | 'keyspace' | 'usedBytes' | 'isHeld' | 'propagatePending'
  >;
  readonly keyspace: Keyspace;
  readonly latency: LatencyMonitor;
  /** Memory that is neither data nor clients. */
  readonly overheads: MemoryOverheads;
  readonly pauses: PausesApi;
  readonly propagation: Propagation;
  readonly turn: Turn;
  /** False after DEBUG SET-ACTIVE-EXPIRE 0. */
  isActiveExpireOn(): boolean;
  /** True on a replica with `replica-ignore-maxmemory`, whose master does the evicting. */
  ignoresMemoryLimit(): boolean;
}

export class DatabasesCron {
  readonly memory: MemoryTracker;
  readonly memoryLimit: MemoryLimit;
  /** Exists while `value-compression` is on, or compressed strings are left. */
  compression: Compression | undefined = undefined;
  readonly heap: HeapGuard;
  readonly defragmenter: Defragmenter;
  readonly expireCycle: ExpireCycle;
  private readonly compactor: Compactor;
  readonly maintenance: Maintenance;
  private releasedAtUs = 0;

  constructor(private readonly parts: DatabasesCronParts) {
    const { clients, clock, config, keyspace, overheads } = parts;
    this.memory = new MemoryTracker(
      keyspace,
      clients,
      {
        ...overheads,
        tableBytes: () => overheads.tableBytes() + this.cacheTableBytes,
      },
      () => clock.now(),
    );
    this.maintenance = new Maintenance(keyspace, {
      micros: () => clock.micros(),
      rehashes: () => config.values.activerehashing,
      defer: (go) => clock.defer(go),
    });
    this.defragmenter = this.makeDefragmenter();
    this.compactor = this.makeCompactor();
    this.memoryLimit = this.makeMemoryLimit();
    this.heap = this.makeHeapGuard();
    this.expireCycle = this.makeExpireCycle();
  }

  /** The memory of the optional features of a cache. */
  private get cacheTableBytes(): number {
    const { hitRatio, ranking } = this.parts.keyspace;
    return (
      (this.compression?.converter.codec.memoryBytes ?? 0) +
      (hitRatio?.memoryBytes ?? 0) +
      (ranking?.bytes ?? 0)
    );
  }

  /** Registers the periodic jobs. */
  schedule(cron: Cron): void {
    cron.every(0, () => this.expireCycle.slow());
    cron.every(0, () => this.expireOwn(() => this.parts.clock.micros()));
    cron.every(0, () => this.maintenance.run());
    cron.every(100, () => this.maintenance.collectorCron());
    cron.every(0, () => this.heap.cron());
    cron.every(100, () => this.compactor.cron());
    cron.every(100, () => this.parts.keyspace.openValues.busy.cron());
    cron.every(100, () => {
      if (this.compression?.cron() === false) this.compression = undefined;
    });
    cron.every(100, () => this.parts.keyspace.hitRatio?.cron());
    cron.every(1000, () => this.defragmenter.check());
    cron.every(SAMPLE_PERIOD_MS, () => {
      this.memory.sample();
      this.memoryLimit.follow();
    });
  }

  /** Must be called after each piece of a load, which cannot rely on the cron. */
  afterLoadStep(): void {
    this.memoryLimit.makeRoom();
    const nowUs = this.parts.clock.micros();
    if (nowUs - this.releasedAtUs < LOAD_RELEASE_US) return;
    this.releasedAtUs = nowUs;
    this.maintenance.releaseForLoad();
  }

  /** Active expiry without a time limit, for a manual clock. @returns as `ExpireCycle.complete` */
  expireAll(): number {
    this.expireOwn(() => 0);
    return this.expireCycle.complete();
  }

  /**
   * Expires the keys that were written directly to a writable replica.
   * @param micros the stopwatch that limits the time slice
   */
  private expireOwn(micros: () => number): void {
    const { clock, keyspace, isActiveExpireOn, propagation } = this.parts;
    if (keyspace.ownExpiries === undefined || !isActiveExpireOn()) return;
    keyspace.ownExpiries.run(clock.now(), micros);
    propagation.propagatePending();
  }

  applyConfig(config: Config): void {
    const { heap, keyspace, pauses } = this.parts;
    applyKeyspaceConfig(config, keyspace);
    config.follow(['maxmemory'], ({ maxmemory }) =>
      keyspace.openValues.busy.setLimits(maxmemory, heap.gauge.limitBytes),
    );
    config.follow(['value-compression', 'value-compression-dictionary'], (values) => {
      if (values['value-compression'] || values['value-compression-force'])
        this.compression ??= this.makeCompression();
      this.compression?.configure();
    });
    config.follow(['import-mode'], (values) => {
      if (values['import-mode']) pauses.set('import', { waits: 'expiry' });
      else pauses.lift('import');
    });
    config.follow(['hit-ratio-estimation'], (values) => {
      if (!values['hit-ratio-estimation']) keyspace.hitRatio = undefined;
      else
        keyspace.hitRatio ??= new (onDemand(HitRatioEstimator))({
          ...this.parts,
          memory: this.memory,
        });
    });
  }

  resetStats(): void {
    this.parts.keyspace.resetCounters();
    this.parts.keyspace.hitRatio?.resetCounters();
    this.expireCycle.resetCounters();
    this.memoryLimit.resetCounters();
    if (this.compression !== undefined) this.compression.converter.reads = 0;
    this.defragmenter.resetCounters();
  }

  stop(): void {
    this.maintenance.stop();
    this.compression?.stop();
    this.defragmenter.end();
    this.compactor.end();
  }

  private makeMemoryLimit(): MemoryLimit {
    const { compactor, memory, parts } = this;
    const propagatePending = () => parts.propagation.propagatePending();
    return new MemoryLimit({
      ...parts,
      compactor,
      compression: () => this.compression,
      eviction: new Eviction({ ...parts, compactor, propagatePending }),
      maintenance: this.maintenance,
      memory,
      sendPending: () => parts.turn.end(),
    });
  }

  /**
   * MIGRATE and a half-copied slot keep entry numbers and positions in values from turn to turn,
   * without a snapshot's cut. A load does not: a value that has no key yet is simply not moved.
   */
  private get mustKeepBlocks(): boolean {
    const { pauses } = this.parts;
    return pauses.has('migration') || pauses.has('slot export');
  }

  private makeCompression(): Compression {
    const { clock, config, ignoresMemoryLimit, keyspace, pauses } = this.parts;
    const isHeld = () => pauses.has('migration');
    return new (onDemand(Compression))({ clock, config, ignoresMemoryLimit, isHeld, keyspace });
  }

  private makeCompactor(): Compactor {
    const { clock, config, keyspace, latency } = this.parts;
    return new Compactor({
      keyspace,
      limitBytes: () => config.values.maxmemory,
      micros: () => clock.micros(),
      isHeld: () => this.mustKeepBlocks,
      defer: (go) => clock.defer(go),
      onDue: () => keyspace.meter.onFull(),
      defragmenter: this.defragmenter,
      maintenance: this.maintenance,
      onSlice: (micros) => latency.add('active-defrag-cycle', micros / 1000),
    });
  }

  private makeHeapGuard(): HeapGuard {
    const { clock, config, gate, heap, keyspace, pauses, propagation } = this.parts;
    return new HeapGuard({
      ...heap,
      clock,
      config,
      gate,
      keyspace,
      usedBytes: () => this.memory.recentUsed(clock.micros() / 1000),
      isHeld: () => pauses.isPaused('eviction'),
      propagatePending: () => propagation.propagatePending(),
    });
  }

  private makeDefragmenter(): Defragmenter {
    const { clock, config, keyspace, latency, pauses } = this.parts;
    return new Defragmenter({
      keyspace,
      settings: () => defragSettings(config),
      micros: () => clock.micros(),
      maxMovedBytes: () => this.compactor.maxMovedBytes,
      isHeld: () =>
        this.compactor.isRunning || keyspace.isBeingSaved || pauses.isPaused('eviction'),
      later: (go, ms) => void (ms === 0 ? clock.defer(go) : clock.setTimer(go, ms)),
      onSlice: (micros) => latency.add('active-defrag-cycle', micros / 1000),
    });
  }

  private makeExpireCycle(): ExpireCycle {
    const { clock, config, keyspace, latency, isActiveExpireOn, propagation } = this.parts;
    return new ExpireCycle(keyspace, {
      now: () => clock.now(),
      micros: () => clock.micros(),
      hz: () => config.values.hz,
      effort: () => config.values['active-expire-effort'],
      isActive: () => isActiveExpireOn() && !keyspace.expiryHeld,
      defer: (go) => clock.defer(go),
      onSlice: (micros) => {
        latency.add('expire-cycle', micros / 1000);
        propagation.propagatePending();
      },
    });
  }
}

function defragSettings({ values }: Config): DefragSettings {
  return {
    isOn: values.activedefrag,
    ignoreBytes: values['active-defrag-ignore-bytes'],
    lowerPercent: values['active-defrag-threshold-lower'],
    upperPercent: values['active-defrag-threshold-upper'],
    minEffort: values['active-defrag-cycle-min'],
    maxEffort: values['active-defrag-cycle-max'],
  };
}
