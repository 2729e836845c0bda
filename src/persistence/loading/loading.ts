/**
 * Loads data in slices, and serves connected clients in between.
 *
 *     slice ≤ 2 ms          turn               slice                turn
 *     part of the file ──> PING, INFO, … ──> part of the file ──> -LOADING … ──> … ──> loaded
 *
 * Redis serves clients after every 2 MB (`loading-process-events-interval-bytes`), which takes it
 * 50 ms. Here the clock ends a slice, and the directive can only make slices shorter. During a
 * load, a gate bit refuses commands without the `loading` flag, the cron does not run, and no key
 * expires.
 *
 * `runNow` loads without yielding, for callers that cannot block their client.
 *
 * A `LoadSource` (rdb-source.ts, aof-source.ts) does the actual work, in steps of about 0.3 ms, and
 * logs its own errors. Reading, the checksum and decompression are about 5% of that work, too
 * little to pay for a worker thread.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import { sleepSync } from '../../platform/sleep.js';
import type { Clock, TimerHandle } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';

/** How a load has ended. */
export type LoadOutcome =
  | { readonly kind: 'loaded' }
  /** There is nothing to load. */
  | { readonly kind: 'nothing' }
  /**
   * The details have been logged, and `reason` summarizes them. If the server exits as a result,
   * `lastWords` is its final log message.
   */
  | { readonly kind: 'failed'; readonly reason: string; readonly lastWords?: string };

/** Data that can be loaded in small steps. */
export interface LoadSource {
  /** Total size, or 0 if unknown. */
  readonly totalBytes: number;
  readonly bytesRead: number;
  /** Keys or commands read so far. */
  readonly itemsRead: number;
  /** Keys loaded from RDB data so far, and expired keys skipped. */
  readonly keysLoaded: number;
  readonly keysExpired: number;
  /** Memory use of the server that saved the data (AUX field `used-mem`), or 0 if unknown. */
  readonly usedMemory: number;
  /** Whether it loads into spare databases while clients are served from the old ones. */
  readonly isAsync?: boolean;
  /** For a source that is fed from a socket: whether it has no bytes at the moment. */
  readonly isWaiting?: boolean;
  /** Set by the loader; the source calls it when more bytes arrive. */
  onBytes?: () => void;
  /**
   * Does one step.
   * @param maxBytes approximately how much input to read
   * @returns undefined if there is more to do
   */
  step(maxBytes: number): LoadOutcome | undefined;
  /** Releases the source, whether or not it is complete. */
  close(): void;
}

export interface LoadingParts {
  readonly clock: Clock;
  readonly config: Config;
  /**
   * Called when a load starts or ends, to refuse or allow commands.
   * @param isAsync whether the old data is served meanwhile
   */
  onActive(isActive: boolean, isAsync: boolean): void;
  /** Called between slices, to send pending replies. */
  sendPending(): void;
  /** Called periodically, to update memory statistics. */
  sample(): void;
  /** An error message, already logged, if V8's heap is too full to continue. */
  heapFailure(): string | undefined;
  /** Called after each piece of data has been loaded. */
  onLoadStep(): void;
}

/** Input bytes per step: about a third of a millisecond of work. */
const PIECE_BYTES = 32 * 1024;
/**
 * `key-load-delay` is accumulated until it reaches this many microseconds, and then slept at once.
 */
const PAUSE_MICROS = 1000;
const SAMPLE_MICROS = 100_000;

export class Loading {
  /** Whether a load is running. */
  isActive = false;
  /** When the last load began, Unix ms. */
  startedMs = DOUBLE_FIELD;
  /** The same in monotonic time. */
  private beganMs = DOUBLE_FIELD;
  /** Reports progress, from 0 to 1. */
  onProgress: ((fraction: number) => void) | undefined = undefined;

  private source: LoadSource | undefined = undefined;
  private counts = { loaded: 0, expired: 0 };
  /** Accumulated `key-load-delay`, in microseconds. */
  private owed = DOUBLE_FIELD;
  private sampledUs = DOUBLE_FIELD;
  private isStopped = false;
  private timer: TimerHandle | undefined = undefined;
  /** Ends the wait before the next slice early. */
  private wake: () => void = () => {};

  constructor(private readonly parts: LoadingParts) {
    this.startedMs = 0;
    this.beganMs = 0;
    this.owed = 0;
    this.sampledUs = 0;
  }

  /**
   * Loads in slices. The first runs synchronously, which is enough for small data.
   * @returns the outcome or a promise of it, which resolves to undefined if the load was stopped
   */
  run(source: LoadSource): LoadOutcome | Promise<LoadOutcome | undefined> {
    this.begin(source);
    let outcome: LoadOutcome | undefined;
    try {
      outcome = this.slice(source);
    } catch (error) {
      this.end(source);
      throw error;
    }
    if (outcome === undefined) return this.resume(source);
    this.end(source);
    return outcome;
  }

  private async resume(source: LoadSource): Promise<LoadOutcome | undefined> {
    try {
      for (;;) {
        this.tell(source);
        await this.nextTurn(source);
        if (this.isStopped) return undefined;
        this.parts.sendPending();
        const outcome = this.slice(source);
        if (outcome !== undefined) return outcome;
      }
    } finally {
      this.end(source);
    }
  }

  /** Loads synchronously, blocking the server. */
  runNow(source: LoadSource): LoadOutcome {
    this.begin(source);
    try {
      for (;;) {
        const outcome = this.slice(source);
        if (outcome !== undefined) return outcome;
        if (this.owed >= PAUSE_MICROS) this.sleep();
      }
    } finally {
      this.end(source);
    }
  }

  /** Aborts the running load at shutdown. */
  stop(): void {
    this.isStopped = true;
    this.wake();
  }

  // ---- for INFO

  /** Whether clients are served from the old data meanwhile. */
  get isAsync(): boolean {
    return this.source?.isAsync ?? false;
  }

  get seconds(): number {
    return Math.floor((this.parts.clock.monotonicNow() - this.beganMs) / 1000);
  }

  get totalBytes(): number {
    return this.source?.totalBytes ?? 0;
  }

  get bytesRead(): number {
    return this.source?.bytesRead ?? 0;
  }

  get usedMemory(): number {
    return this.source?.usedMemory ?? 0;
  }

  /**
   * Keys loaded from RDB data by the current or last load. `keysExpired` counts the skipped expired
   * keys.
   */
  get keysLoaded(): number {
    return this.source?.keysLoaded ?? this.counts.loaded;
  }

  get keysExpired(): number {
    return this.source?.keysExpired ?? this.counts.expired;
  }

  // ---- slices

  private begin(source: LoadSource): void {
    this.source = source;
    const { clock } = this.parts;
    this.startedMs = clock.now();
    this.beganMs = clock.monotonicNow();
    this.owed = 0;
    this.isActive = true;
    this.parts.onActive(true, this.isAsync);
  }

  private end(source: LoadSource): void {
    const { isAsync } = this;
    this.counts = { loaded: source.keysLoaded, expired: source.keysExpired };
    this.source = undefined;
    source.close();
    this.isActive = false;
    this.parts.sample();
    this.parts.onActive(false, isAsync);
    this.onProgress?.(1);
  }

  private slice(source: LoadSource): LoadOutcome | undefined {
    const { clock, config } = this.parts;
    const interval = config.values['loading-process-events-interval-bytes'];
    const delay = pauseMicros(config.values['key-load-delay']);
    const until = clock.micros() + SLICE_US.loading;
    const from = source.bytesRead;
    do {
      const items = source.itemsRead;
      const outcome = source.step(Math.min(PIECE_BYTES, interval));
      this.parts.onLoadStep();
      if (outcome !== undefined) return outcome;
      const reason = this.parts.heapFailure();
      if (reason !== undefined) return { kind: 'failed', reason };
      this.owed += (source.itemsRead - items) * delay;
      if (this.owed >= PAUSE_MICROS || source.bytesRead - from >= interval) return undefined;
    } while (source.isWaiting !== true && clock.micros() < until);
    return undefined;
  }

  private tell(source: LoadSource): void {
    const { clock, sample } = this.parts;
    const now = clock.micros();
    if (now - this.sampledUs > SAMPLE_MICROS) {
      this.sampledUs = now;
      sample();
    }
    if (source.totalBytes > 0) this.onProgress?.(source.bytesRead / source.totalBytes);
  }

  /**
   * Yields to the event loop. Also waits for more input, or for an accumulated `key-load-delay`.
   */
  private nextTurn(source: LoadSource): Promise<void> {
    return new Promise((resolve) => {
      if (source.isWaiting === true) {
        this.wake = resolve;
        source.onBytes = resolve;
        return;
      }
      const { clock } = this.parts;
      if (this.owed < PAUSE_MICROS) {
        clock.defer(resolve);
        return;
      }
      const began = clock.monotonicNow();
      this.wake = () => {
        clock.clearTimer(this.timer);
        this.wake = () => {};
        this.owed -= (clock.monotonicNow() - began) * 1000;
        resolve();
      };
      this.timer = clock.setTimer(this.wake, this.owed / 1000);
    });
  }

  private sleep(): void {
    sleepSync(this.owed / 1000);
    this.owed = 0;
  }
}

/** `key-load-delay` in microseconds per key. A setting of -n means 1 µs per n keys. */
function pauseMicros(setting: number): number {
  return setting >= 0 ? setting : -1 / setting;
}
