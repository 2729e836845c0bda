/**
 * Fairness: a client that pipelines many slow commands must not starve the others.
 *
 *     client 7: LRANGE LRANGE LRANGE …     its time slice ends after a few milliseconds
 *     client 8: GET                        is read and answered
 *     client 7: LRANGE LRANGE …            continues for another slice
 *
 * A command is never interrupted; only the next one is delayed. Clients whose slice has ended are
 * served round-robin, and their new input stays in the kernel meanwhile.
 *
 * Only CPU time counts. On a busy machine the process may be descheduled in the middle of a GET,
 * and yielding would not help the other clients.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { ServerClock } from '../clock/clock.js';

/** Once a turn has lasted this long, CPU time starts being measured. */
const NOTED_US = 5000;
/** Slices end once the turn has used this much more CPU time. */
const WORK_US = 5000;
/** The time per turn given to a client that sends continuously. Node.js alone would read 2 MiB. */
const FLOOD_US = 1000;

export interface TimeSlicesParts<C> {
  readonly clock: ServerClock;
  /** Gives a waiting client its next slice. */
  run(client: C): void;
  /** Schedules a callback in this turn or the next, after pending input has been read. */
  defer(go: () => void): void;
}

/** `C` is the client type. */
export class TimeSlices<C> {
  /**
   * Whether a slice has ended during this turn's reads. If so, further large reads are deferred.
   */
  isCrowded = false;
  private waiting: C[] = [];
  private isScheduled = false;
  /** The turn in which CPU time was last sampled, and that sample. */
  private notedTurnUs = DOUBLE_FIELD;
  private notedCpuUs = DOUBLE_FIELD;
  /** The client and turn of the last full read, and the time used by its consecutive full reads. */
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
   * Whether a client should yield.
   * @param since when its commands started, in monotonic microseconds like `now`
   */
  isOver(since: number, now: number): boolean {
    if (now - since < SLICE_US.pipelineMin || now - this.parts.clock.turnUs < NOTED_US)
      return false;
    return this.hasWorked();
  }

  /**
   * Records the time used by a read that filled the buffer. @returns whether the client should
   * yield
   */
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

  /** Queues the client for a slice in a later turn. */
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

  /** Runs waiting clients in order until the time is up. */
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
