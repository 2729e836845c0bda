/**
 * `activedefrag`: returns to the system the memory that deleted keys have left fragmented (pass.ts).
 *
 * The work runs in short time slices between event-loop turns. Its share of CPU time (`effort`)
 * grows with the fragmentation, from `active-defrag-cycle-min` to `active-defrag-cycle-max`.
 *
 * Redis (defrag.c) asks jemalloc, for each allocation, whether it should move. Here the arena has
 * that information.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Work } from '../../datastructs/work.js';
import type { Keyspace } from '../keyspace.js';
import { defragment } from './pass.js';

export interface DefragSettings {
  /** `activedefrag` */
  readonly isOn: boolean;
  /** `active-defrag-ignore-bytes`: the minimum of wasted bytes at which a run starts. */
  readonly ignoreBytes: number;
  /** Wasted bytes, in percent of used bytes, at which a run starts and reaches full effort. */
  readonly lowerPercent: number;
  readonly upperPercent: number;
  /** The percentage of CPU time used at those two thresholds. */
  readonly minEffort: number;
  readonly maxEffort: number;
}

export interface DefragmenterParts {
  readonly keyspace: Keyspace;
  settings(): DefragSettings;
  micros(): number;
  /** What one pass may move in each arena. */
  maxMovedBytes?(): number;
  /** Whether relocation is unsafe now: during a snapshot, while loading, or in a busy script. */
  isHeld(): boolean;
  /** Schedules `go` after `ms` milliseconds; 0 means after this turn. */
  later(go: () => void, ms: number): void;
  /** Called with the duration of each time slice. */
  onSlice?(micros: number): void;
}

export class Defragmenter {
  /** Current percentage of CPU time; 0 when idle. Reported by INFO as active_defrag_running. */
  effort = 0;
  /** The number of keys that had blocks relocated, and of keys that had none. */
  hits = DOUBLE_FIELD;
  misses = DOUBLE_FIELD;
  /** Total duration of completed runs, in microseconds. */
  private workedMicros = DOUBLE_FIELD;
  private startedAt = DOUBLE_FIELD;

  private pass: Work | undefined = undefined;
  private readonly resume = () => this.slice();

  constructor(private readonly parts: DefragmenterParts) {
    this.hits = 0;
    this.misses = 0;
    this.workedMicros = 0;
    this.startedAt = 0;
  }

  /** Duration of the current run in microseconds; 0 when idle. */
  get currentMicros(): number {
    return this.effort === 0 ? 0 : this.parts.micros() - this.startedAt;
  }

  get totalMicros(): number {
    return this.workedMicros + this.currentMicros;
  }

  resetCounters(): void {
    this.hits = 0;
    this.misses = 0;
    this.workedMicros = 0;
    if (this.effort !== 0) this.startedAt = this.parts.micros();
  }

  /** Starts a run if needed, or adjusts the effort of the current one. Called by the cron. */
  check(): void {
    const { isOn } = this.parts.settings();
    if (!isOn) {
      if (this.effort !== 0) this.end();
      return;
    }
    const effort = this.effortNeeded();
    if (this.effort !== 0) {
      // A run that has started is completed, and its effort can only increase.
      this.effort = Math.max(this.effort, effort);
      return;
    }
    if (effort === 0 || this.parts.isHeld()) return;
    const { keyspace, maxMovedBytes } = this.parts;
    this.pass = defragment(keyspace.databases, maxMovedBytes?.() ?? Number.POSITIVE_INFINITY, this);
    this.effort = effort;
    this.startedAt = this.parts.micros();
    this.parts.later(this.resume, 0);
  }

  /** Stops immediately, for example on shutdown or before a snapshot. */
  end(): void {
    if (this.effort === 0) return;
    this.pass!.return();
    this.pass = undefined;
    this.workedMicros += this.currentMicros;
    this.effort = 0;
  }

  private effortNeeded(): number {
    const { keyspace, settings } = this.parts;
    const { ignoreBytes, lowerPercent, upperPercent, minEffort, maxEffort } = settings();
    let wasted = 0;
    let used = 0;
    for (const { content, dict } of keyspace.databases) {
      wasted += content.arenas.sum('wastedBytes') + dict.unusedEntryBytes;
      used += content.arenas.sum('usedBytes');
    }
    const percent = (wasted * 100) / Math.max(used, 1);
    if (wasted < ignoreBytes || percent < lowerPercent) return 0;
    const range = Math.max(upperPercent - lowerPercent, 1);
    const share = Math.min(1, (percent - lowerPercent) / range);
    return Math.round(minEffort + share * (maxEffort - minEffort));
  }

  private slice(): void {
    if (this.effort === 0) return;
    if (this.parts.isHeld()) {
      this.end();
      return;
    }
    const { micros, later, onSlice } = this.parts;
    const start = micros();
    while (micros() - start < SLICE_US.defrag) {
      if (this.pass!.next().done) {
        this.end();
        break;
      }
    }
    const took = micros() - start;
    onSlice?.(took);
    if (this.effort === 0) return;
    later(this.resume, Math.ceil((took * (100 / this.effort - 1)) / 1000));
  }
}
