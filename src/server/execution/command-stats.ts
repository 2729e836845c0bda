/**
 * Per-command call counts and durations, for INFO commandstats and latencystats.
 *
 * Two clock reads cost as much as a GET, so constant-time commands (flag `fast`, and SET with a
 * short value) are not timed individually. In a batch, each consecutive run of them is timed as a
 * whole and the time is split evenly. Of small ones that arrive alone, one in SAMPLE_EVERY is timed
 * and the following ones are charged the same. Every other command is timed by itself:
 *
 *     batch     GET GET SET | KEYS | GET INCR
 *     clock   ^             ^      ^          ^       four clock reads for six commands
 *
 * Call counts are always exact, and a rejected or queued command is charged no time.
 *
 * A command that takes `slowerThanUsec` or longer is reported to `onSlow` (slow log, latency
 * monitor). The commands of a run are reported only if their mean reaches the threshold, because
 * the slow one cannot be identified. That suits the usual thresholds of several milliseconds, which
 * constant-time commands do not reach. Setting `timesEach` times every command individually
 * (slow-commands.ts).
 *
 * On every request's path: allocates nothing, guarded by `npm run bench`.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Args } from '../../resp/args.js';
import { CommandBit } from '../api/command-table.js';
import { Trait } from '../api/traits.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock/clock.js';
import type { RegisteredCommand } from '../command-table/command-table.js';
import type { Stats } from '../stats.js';
import type { Batch } from './batch.js';

/** A command is timed as part of a run if Fast is the only one of these bits that it has. */
const TIMING_BITS = CommandBit.Fast | CommandBit.Blocking;
/** The sampling interval for constant-time commands that arrive alone. */
const SAMPLE_EVERY = 16;
/** A request longer than this many bytes is neither sampled nor treated as a short SET. */
const SAMPLE_MAX_BYTES = 4096;

/** Called for each command that took `slowerThanUsec` or longer. */
export type SlowListener = (
  client: Client,
  command: RegisteredCommand,
  args: Args,
  usec: number,
) => void;

export interface ChargesParts {
  readonly batch: Batch;
  readonly clock: ServerClock;
  readonly stats: Stats;
  readonly onSlow: SlowListener;
}

export class CommandStats {
  /** Whether `latency-tracking` is on. */
  trackLatency = true;
  /** The threshold for `onSlow`, in microseconds. */
  slowerThanUsec = Number.POSITIVE_INFINITY;
  /** Whether constant-time commands are also timed individually. */
  timesEach = false;
  /** Optional listener for the duration of each run of batched commands. */
  onRun: ((args: Args, usec: number) => void) | undefined = undefined;

  /** Microseconds spent on other clients since the batch was last timed. */
  private othersUsec = DOUBLE_FIELD;

  constructor(private readonly parts: ChargesParts) {
    this.othersUsec = 0;
  }

  isTimedAlone(command: RegisteredCommand, args: Args): boolean {
    if (this.timesEach) return true;
    if ((command.bits & TIMING_BITS) === CommandBit.Fast) return false;
    return !command.has(Trait.FastIfShort) || args.span > SAMPLE_MAX_BYTES;
  }

  // ---- sampled commands

  /**
   * Whether this standalone request is a small constant-time command that can skip timing this
   * time. If so, the caller charges it with `estimate`.
   */
  isSampled(command: RegisteredCommand, args: Args): boolean {
    if (command.sampleUsec < 0 || !this.canSample(command, args)) return false;
    if (--command.untilSample > 0) return true;
    command.untilSample = SAMPLE_EVERY;
    return false;
  }

  private canSample(command: RegisteredCommand, args: Args): boolean {
    if (command.subcommands !== undefined || args.span > SAMPLE_MAX_BYTES) return false;
    return !this.isTimedAlone(command, args);
  }

  /** Charges a command the duration of its last sample. */
  estimate(command: RegisteredCommand): void {
    command.usec += command.sampleUsec;
    if (this.trackLatency) command.unrecorded++;
  }

  /** Stores a measured duration as the estimate for later untimed calls. */
  sample(command: RegisteredCommand, args: Args, usec: number): void {
    if (this.canSample(command, args)) command.setSample(usec);
  }

  // ---- commands of a batch

  /** Called before a batch runs. */
  begin(): void {
    this.othersUsec = 0;
  }

  /** Excludes time spent on other work from the batch's time. */
  exclude(usec: number): void {
    this.othersUsec += usec;
  }

  /** Splits the time since `since` evenly among requests [from, to). @returns the current time */
  run(client: Client, from: number, to: number, since: number): number {
    const { batch, clock } = this.parts;
    const now = clock.micros();
    const own = this.ownTime(now - since);
    if (this.onRun !== undefined) this.onRun(batch.args, own);
    const each = own / (to - from);
    if (each >= this.slowerThanUsec) this.reportSlowRun(client, from, to, each);
    const { commands } = batch;
    for (let i = from; i < to;) {
      const command = commands[i++];
      let times = 1;
      for (; i < to && commands[i] === command; i++) times++;
      if (command === undefined) continue;
      if (command.notRun !== 0) {
        const notRun = Math.min(command.notRun, times);
        command.notRun -= notRun;
        times -= notRun;
        if (times === 0) continue;
      }
      command.usec += each * times;
      command.setSample(each);
      if (this.trackLatency) command.recordLatency(each, times);
    }
    return now;
  }

  /** Charges the batch's latest command the time since `since`. @returns the current time */
  single(client: Client, command: RegisteredCommand, since: number): number {
    const { batch, clock } = this.parts;
    const now = clock.micros();
    this.charge(client, command, batch.args, this.ownTime(now - since));
    return now;
  }

  /**
   * Reports requests [from, to) to `onSlow`, with `usec` each. It is no longer known which calls of
   * a command were rejected, so if any was, all its calls in the run are omitted.
   */
  private reportSlowRun(client: Client, from: number, to: number, usec: number): void {
    const { batch, onSlow } = this.parts;
    const { args, commands, reader } = batch;
    const { base, count } = args;
    for (let i = from; i < to; i++) {
      const command = commands[i];
      if (command === undefined || command.notRun > 0) continue;
      args.base = reader.first[i]!;
      args.count = reader.argc[i]!;
      onSlow(client, command, args, usec);
    }
    args.base = base;
    args.count = count;
  }

  /** The part of the elapsed time that belongs to the batch's own commands. */
  private ownTime(passedUsec: number): number {
    const usec = passedUsec - this.othersUsec;
    this.othersUsec = 0;
    this.parts.stats.commandMicros += usec;
    return usec;
  }

  // ---- any command

  /**
   * Charges a command its duration, unless it did not run. A blocked command accumulates it
   * instead.
   */
  charge(client: Client, command: RegisteredCommand, args: Args, usec: number): void {
    const waiting = client.blockedBy;
    if (command.notRun !== 0) command.notRun = 0;
    else if (waiting?.charge !== undefined) waiting.charge(usec);
    else this.done(client, command, args, usec);
  }

  /** Charges a completed command its duration. */
  done(client: Client, command: RegisteredCommand, args: Args, usec: number): void {
    command.usec += usec;
    if (this.trackLatency) command.recordLatency(usec, 1);
    if (usec >= this.slowerThanUsec) this.parts.onSlow(client, command, args, usec);
  }

  /** Counts a rejected call. */
  rejected(command: RegisteredCommand): void {
    command.rejected++;
    this.skipped(command);
  }

  /** Records that a command did not run, so it is neither counted nor charged time. */
  skipped(command: RegisteredCommand): void {
    command.notRun++;
    this.parts.stats.commandsProcessed--;
  }
}
