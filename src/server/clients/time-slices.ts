/**
 * Fairness: who sends many long commands at once does not keep the others waiting.
 *
 *     LRANGE LRANGE LRANGE … of client 7     after some milliseconds its *slice* is over
 *     GET of client 8                        is read and answered
 *     LRANGE LRANGE …                        of client 7 run on, for another slice
 *
 * A command is never interrupted, only the next one waits. Clients whose slice is over take turns. What
 * they send meanwhile is left to the kernel.
 *
 * Only time in which the process worked counts: on a busy machine it may wait for the processor in the
 * middle of a GET, and letting others go first would not help them.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { ServerClock } from '../clock.js';

/** When a turn of the event loop takes longer than this, the processor's time is looked at … */
const NOTED_US = 5000;
/** … and when as much of that has passed, slices end. */
const WORK_US = 5000;
/** A client that sends without a break is read for so long in one turn. Node.js would read 2 MiB. */
const FLOOD_US = 1000;

export interface TimeSlicesParts<C> {
  readonly clock: ServerClock;
  /** Runs requests of a client whose slice was over. */
  run(client: C): void;
  /** Calls back in this turn or the next, when clients have been heard. */
  defer(go: () => void): void;
}

/** `C`: a client. */
export class TimeSlices<C> {
  /** Whether a slice has ended while this turn's reads are worked off: more long ones should wait. */
  isCrowded = false;
  private waiting: C[] = [];
  private isScheduled = false;
  /** The turn in which the processor's time was first looked at, and what it was. */
  private notedTurnUs = DOUBLE_FIELD;
  private notedCpuUs = DOUBLE_FIELD;
  /** The client and the turn of the last full read, and what such reads in a row have taken. */
  private floodId = 0;
  private floodTurnUs = DOUBLE_FIELD;
  private floodUs = DOUBLE_FIELD;
  private readonly resume = () => {
    this.isScheduled = false;
    this.runSome();
  };

  constructor(private readonly parts: TimeSlicesParts<C>) {
    this.notedTurnUs = 0;
    this.notedCpuUs = 0;
  }

  /**
   * Whether a client should let others go first.
   * @param since when its commands began, in microseconds of the monotonic clock, as `now`
   */
  isOver(since: number, now: number): boolean {
    if (now - since < SLICE_US.pipelineMin || now - this.parts.clock.turnUs < NOTED_US)
      return false;
    return this.hasWorked();
  }

  /** A read that filled the buffer has taken so long to run. @returns whether the next should wait */
  isFlooding(clientId: number, usec: number): boolean {
    const { turnUs } = this.parts.clock;
    if (clientId !== this.floodId || turnUs !== this.floodTurnUs) this.floodUs = 0;
    this.floodId = clientId;
    this.floodTurnUs = turnUs;
    this.floodUs += usec;
    if (this.floodUs < FLOOD_US) return false;
    this.floodUs = 0;
    return true;
  }

  private hasWorked(): boolean {
    const { turnUs } = this.parts.clock;
    const { system, user } = process.cpuUsage();
    const cpuUs = system + user;
    if (this.notedTurnUs !== turnUs) {
      this.notedTurnUs = turnUs;
      this.notedCpuUs = cpuUs;
      return false;
    }
    return cpuUs - this.notedCpuUs > WORK_US;
  }

  /** Has the client's next requests run in a later turn. */
  add(client: C): void {
    this.waiting.push(client);
    this.isCrowded = true;
    this.schedule();
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.parts.defer(this.resume);
  }

  /** Runs clients one after the other until the time is up. */
  private runSome(): void {
    const { clock, run } = this.parts;
    const { waiting } = this;
    this.waiting = [];
    const until = clock.micros() + SLICE_US.pipelines;
    let i = 0;
    do run(waiting[i++]!);
    while (i < waiting.length && clock.micros() < until);
    if (i < waiting.length) this.waiting = waiting.slice(i).concat(this.waiting);
    this.isCrowded = false;
    if (this.waiting.length > 0) this.schedule();
  }
}
