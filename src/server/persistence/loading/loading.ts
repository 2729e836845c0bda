/**
 * Loads data while clients are connected: a slice, a turn of the event loop for the others, a slice …
 *
 *     slice ≤ 2 ms        turn                slice              turn
 *     pieces of a file -> PING, INFO, … -> pieces of a file -> -LOADING … -> …   -> the data are there
 *
 * Redis serves its clients after every 2 MB (`loading-process-events-interval-bytes`), which takes it
 * 50 ms; here the clock decides, and the directive only may ask for more. Meanwhile a bit of the gate is
 * set: commands without the flag `loading` are refused. Neither the cron runs nor does a key expire.
 *
 * `runNow` does the same at one go, while everything else waits: for a client that must not wait.
 *
 * What is loaded is the source's business (loading-rdb.ts, loading-aof.ts): it works in pieces of about
 * 0.3 ms and writes into the log what is wrong.
 */
import { DOUBLE_FIELD } from '../../../datastructs/double-field.js';
import { SLICE_US } from '../../../datastructs/slice-lengths.js';
import type { Clock, TimerHandle } from '../../api/clock.js';
import type { Config } from '../../api/config.js';

/** How a load has ended. */
export type LoadOutcome =
  | { readonly kind: 'loaded' }
  /** There is nothing to load. */
  | { readonly kind: 'nothing' }
  /**
   * It can't be loaded; what is wrong is in the log, and here in one sentence. If the server ends for
   * that, the log is to end with `lastWords`.
   */
  | { readonly kind: 'failed'; readonly reason: string; readonly lastWords?: string };

/** Something that is loaded piece by piece. */
export interface LoadSource {
  /** Bytes in all; 0: not known. */
  readonly totalBytes: number;
  readonly bytesRead: number;
  /** Keys, or commands, so far. */
  readonly itemsRead: number;
  /** What its RDB data have brought so far. */
  readonly keysLoaded: number;
  readonly keysExpired: number;
  /** Memory that the data took where they were saved, in bytes; 0: not known. */
  readonly usedMemory: number;
  /** Whether it is loaded beside data that clients go on being served from. */
  readonly isBeside?: boolean;
  /** Of a source whose bytes come by and by: whether there are none now … */
  readonly isWaiting?: boolean;
  /** … and who is to be told when there are. */
  onBytes?: () => void;
  /**
   * Does a piece of the work.
   * @param maxBytes of the file, about
   * @returns undefined: there is more to do
   */
  step(maxBytes: number): LoadOutcome | undefined;
  /** Ends it, however far it has come. */
  close(): void;
}

export interface LoadingParts {
  readonly clock: Clock;
  readonly config: Config;
  /**
   * A load begins or has ended: commands are to be refused, or no longer.
   * @param isBeside whether there are other data to serve meanwhile
   */
  onActive(isActive: boolean, isBeside: boolean): void;
  /** Called between two slices: what is due is to be sent. */
  sendPending(): void;
  /** Called now and then, for statistics of memory. */
  sample(): void;
  /** Why V8's heap can take no more, which it has logged; undefined: it can. */
  heapFailure(): string | undefined;
}

/** Of a file at a time, in bytes: a third of a millisecond's work. */
const PIECE_BYTES = 32 * 1024;
/** Pauses (`key-load-delay`) are made when they add up to so much, in microseconds. */
const PAUSE_MICROS = 1000;
const SAMPLE_MICROS = 100_000;

export class Loading {
  /** Whether a load is under way. */
  isActive = false;
  /** When the last load began, Unix ms. */
  startedMs = DOUBLE_FIELD;
  /** The same by the monotonic clock. */
  private beganMs = DOUBLE_FIELD;
  /** Told how far a load has come, from 0 to 1. */
  onProgress: ((fraction: number) => void) | undefined = undefined;

  private source: LoadSource | undefined = undefined;
  private counts = { loaded: 0, expired: 0 };
  /** Pauses that are due, in microseconds. */
  private owed = DOUBLE_FIELD;
  private sampledUs = DOUBLE_FIELD;
  private isStopped = false;
  private timer: TimerHandle | undefined = undefined;
  /** Goes on at once, where the next slice waits. */
  private wake: () => void = () => {};

  constructor(private readonly parts: LoadingParts) {
    this.startedMs = 0;
    this.beganMs = 0;
    this.owed = 0;
    this.sampledUs = 0;
  }

  /**
   * Loads in slices, the first of them at once: what is small needs no other.
   * @returns the outcome, or a promise of it; undefined if it was stopped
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

  /** Loads while everything else waits. */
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

  /** Has the load that is under way go no further: the server stops. */
  stop(): void {
    this.isStopped = true;
    this.wake();
  }

  // ---- facts for INFO

  /** Whether clients are served from other data meanwhile. */
  get isBeside(): boolean {
    return this.source?.isBeside ?? false;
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

  /** Keys that the last load of RDB data has brought, and those that were due and left out. */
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
    this.parts.onActive(true, this.isBeside);
  }

  private end(source: LoadSource): void {
    const { isBeside } = this;
    this.counts = { loaded: source.keysLoaded, expired: source.keysExpired };
    this.source = undefined;
    source.close();
    this.isActive = false;
    this.parts.sample();
    this.parts.onActive(false, isBeside);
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

  /** Lets the event loop serve others, and waits if there is nothing to load yet, or a pause is due. */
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
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, this.owed / 1000);
    this.owed = 0;
  }
}

/** Microseconds per key of `key-load-delay`: of a negative value's one in n keys, one each. */
function pauseMicros(setting: number): number {
  return setting >= 0 ? setting : -1 / setting;
}
