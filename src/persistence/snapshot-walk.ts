/**
 * Schedules a snapshot's slices between client work: one per turn, about as long as the rest of
 * that turn took, from 0.2 to 1 ms.
 *
 *     turn    clients     slice   clients   slice   clients
 *           |-----------|-------|---------|-------|---------|
 *
 * While clients send commands, the next slice follows after a millisecond, in which the thread can sleep.
 * Otherwise the walk and its worker would occupy two cores. On a small machine, the operating system then
 * makes the server or its clients wait for a core, for 4 ms or more. A walk without a worker, as for a
 * diskless sync, does not rest: the replicas' buffers grow for as long as it takes.
 *
 * The walk pauses while the sink is full, until the sink's owner calls `resume`.
 * `rdb-key-save-delay` also pauses only the walk, not the server.
 */
import { DOUBLE_FIELD } from '../datastructs/double-field.js';
import { SLICE_US } from '../datastructs/slice-lengths.js';
import type { Snapshot } from '../formats/snapshot/snapshot.js';
import type { Clock, TimerHandle } from '../server/api/clock.js';

export interface SnapshotWalkParts {
  readonly clock: Clock;
  /** Sets or clears the gate bit that lets writers wait for the snapshot. */
  onWalking(isWalking: boolean): void;
  /** As in Clock. */
  defer(go: () => void, kind?: 'rest'): void;
  /** Changes whenever a command runs. */
  commandCount(): number;
  /** Reports the duration of a slice, in microseconds. */
  onSlice(micros: number): void;
}

export interface WalkSettings {
  /** The delay per entry. */
  readonly delayUs: number;
  readonly hasWorker: boolean;
}

export class SnapshotWalk {
  /** The entries already counted for `rdb-key-save-delay`, and the delay still owed. */
  private delayed = 0;
  private owedUs = 0;
  /** When the last slice has ended. */
  private sliceEndUs = DOUBLE_FIELD;
  /** `commandCount` when the last slice was scheduled. */
  private commands = DOUBLE_FIELD;
  private timer: TimerHandle | undefined = undefined;
  private isOver = false;
  private readonly slice = () => this.walk();
  private readonly afterDelay = () => {
    this.timer = undefined;
    this.walk();
  };

  /** @param onDone called when the sink has received everything; not called after `stop` */
  constructor(
    private readonly snapshot: Snapshot,
    private readonly settings: WalkSettings,
    private readonly parts: SnapshotWalkParts,
    private readonly onDone: () => void,
  ) {
    this.sliceEndUs = 0;
    this.commands = parts.commandCount();
    parts.onWalking(true);
  }

  /**
   * Starts the walk, or resumes it after the sink has drained. The slice is deferred: a fast pipe
   * could otherwise run slice after slice within one turn.
   */
  resume(): void {
    const commands = this.parts.commandCount();
    const rests = this.settings.hasWorker && commands !== this.commands;
    this.parts.defer(this.slice, rests ? 'rest' : undefined);
    this.commands = commands;
  }

  /** Ends the walk. Does nothing if it has already ended. */
  stop(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.parts.clock.clearTimer(this.timer);
    this.snapshot.abort();
    this.parts.onWalking(false);
  }

  private walk(): void {
    // Writes may have saved entries ahead of the walk, whose delay is still owed.
    if (this.isOver || this.timer !== undefined || this.isDelayed()) return;
    const { clock, onSlice } = this.parts;
    const begin = clock.micros();
    const slice = Math.min(
      Math.max(begin - this.sliceEndUs, SLICE_US.snapshotMin),
      SLICE_US.snapshotMax,
    );
    const end = this.snapshot.step(this.settings.delayUs === 0 ? begin + slice : begin);
    this.sliceEndUs = clock.micros();
    onSlice(this.sliceEndUs - begin);
    if (end === 'done') {
      this.stop();
      this.onDone();
    } else if (end === 'more' && !this.isDelayed()) this.resume();
  }

  /**
   * Applies `rdb-key-save-delay` for the entries of the last slice. @returns whether a timer will
   * resume the walk
   */
  private isDelayed(): boolean {
    if (this.settings.delayUs === 0) return false;
    const { processed } = this.snapshot;
    this.owedUs += (processed - this.delayed) * this.settings.delayUs;
    this.delayed = processed;
    const ms = Math.floor(this.owedUs / 1000);
    if (ms === 0) return false;
    this.owedUs -= ms * 1000;
    this.timer = this.parts.clock.setTimer(this.afterDelay, ms);
    return true;
  }
}
