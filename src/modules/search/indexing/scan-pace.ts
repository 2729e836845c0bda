/**
 * Keeps writers from taking the memory that half-built indexes still need, as after a start.
 *
 * That need is extrapolated from the keys scanned so far. While it does not fit under `maxmemory`,
 * each write owes a part of the scans, so that all writes together add only WRITERS_SHARE before
 * the indexes are complete. An estimate can be wrong, so it only ever delays: keys are evicted and
 * writes are refused by what has really been allocated.
 */
import type { MemoryMeter } from '../../../datastructs/memory/memory-meter.js';
import type { SearchIndex } from './search-index.js';

/** As a share of `maxmemory`. */
const WRITERS_SHARE = 0.01;
/** Tables grow in steps, so an extrapolation can be too low. */
const MARGIN = 1.25;

export interface ScanPaceParts {
  readonly meter: MemoryMeter;
  /** The indexes that may have a scan. */
  readonly unfinished: ReadonlySet<SearchIndex>;
  keyCount(): number;
  /** See `ModuleHost.hardLimitBytes`. */
  hardLimitBytes(): number;
}

interface Estimate {
  /** What the scans will still allocate. */
  bytes: number;
  /** The keys of all scans, visited or not. */
  keys: number;
}

export class ScanPace {
  private owedKeys = 0;
  private estimate: Estimate | undefined = undefined;

  constructor(private readonly parts: ScanPaceParts) {}

  /** Whether the next write must wait for the scans. */
  get isBehind(): boolean {
    return this.owedKeys >= 1 && this.current().keys > 0;
  }

  noteWrite(grownBytes: number): void {
    const { hardLimitBytes, meter, unfinished } = this.parts;
    if (grownBytes === 0 || unfinished.size === 0) return;
    const limitBytes = hardLimitBytes();
    if (limitBytes === 0) return;
    const { bytes, keys } = this.current();
    if (!meter.hasRoomFor(bytes))
      this.owedKeys += (keys * grownBytes) / (WRITERS_SHARE * limitBytes);
  }

  noteScanned(keys: number): void {
    this.owedKeys = Math.max(0, this.owedKeys - keys);
  }

  /** Call it when a scan begins or ends, and when the sizes of the indexes have been measured. */
  forgetEstimate(): void {
    this.estimate = undefined;
  }

  private current(): Estimate {
    if (this.estimate !== undefined) return this.estimate;
    const estimate = { bytes: 0, keys: 0 };
    for (const { bytes, scan } of this.parts.unfinished) {
      if (scan === undefined) continue;
      const keys = scan.keys?.length ?? this.parts.keyCount();
      estimate.bytes += (MARGIN * bytes * Math.max(0, keys - scan.seen)) / Math.max(1, scan.seen);
      estimate.keys += keys;
    }
    if (estimate.keys === 0) this.owedKeys = 0;
    this.estimate = estimate;
    return estimate;
  }
}
