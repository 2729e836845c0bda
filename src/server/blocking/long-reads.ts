/**
 * Runs long read-only commands in time slices (api/long-reads.ts). They are served round-robin:
 * each turn of the event loop runs one slice of one command, however many are waiting.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Work } from '../../datastructs/work.js';
import type { HeapGauge } from '../../platform/heap-gauge.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../api/call.js';
import type { BlockReason } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import type { Config } from '../api/config.js';
import type { LongReadsApi } from '../api/long-reads.js';
import type { Client } from '../clients/client.js';
import type { RegisteredCommand } from '../command-table/command-table.js';
import type { ResumedCommand, ResumedCommands } from '../execution/resumed-commands.js';
import { BudgetedWork } from './budgeted-work.js';

const POLL_MS = 5;
const TOO_LONG = new ReplyError(
  'ERR the command takes longer than busy-reply-threshold: run it outside of transactions and scripts',
);

export interface LongReadsParts {
  readonly call: Call;
  readonly clock: Clock;
  readonly config: Config;
  readonly gauge: HeapGauge;
  readonly resumed: ResumedCommands;
  /**
   * Whether reads must wait because a suspended script or a load has left the data half changed.
   */
  mustWait(): boolean;
}

/** The wait of a read in `sleep`. */
interface Sleep {
  isOver: boolean;
  read?: LongRead;
}

class LongRead implements BlockReason, ResumedCommand {
  readonly kind = 'async';
  readonly client: Client;
  readonly command: RegisteredCommand;
  readonly request: Args;
  usec = 0;
  /** Ends a sleep, so that the work of a client that has closed is cleaned up. */
  onClose = () => {};

  constructor(
    call: Call,
    readonly work: BudgetedWork,
  ) {
    this.client = call.client as Client;
    this.command = call.command as RegisteredCommand;
    this.request = call.args.copy();
  }

  charge(usec: number): void {
    this.usec += usec;
  }
}

export class LongReads implements LongReadsApi {
  /** In round-robin order. */
  private readonly waiting = new Set<LongRead>();
  private isScheduled = false;
  /** Set by work that is about to yield in order to sleep. */
  private pendingSleep: Sleep | undefined = undefined;
  /** The writer of the last `reply`. It is reused, since a new one allocates a block of 256 KB. */
  private spareWriter: WeakRef<ReplyWriter> | undefined = undefined;
  private readonly isAsleep = () => this.pendingSleep !== undefined;

  constructor(private readonly parts: LongReadsParts) {}

  run(work: Work): void {
    if (work.next().done) return;
    const { gauge } = this.parts;
    this.start(new BudgetedWork(work, Number.isFinite(gauge.limitBytes) ? gauge : undefined));
  }

  runChange(work: Work): void {
    if (!work.next().done) this.start(new BudgetedWork(work, undefined));
  }

  private start(work: BudgetedWork): void {
    const { call, clock, config } = this.parts;
    if (!call.canBlock) {
      const limitMs = config.values['busy-reply-threshold'] || Number.POSITIVE_INFINITY;
      if (!work.runFor(clock, limitMs * 1000, this.isAsleep)) work.abort(TOO_LONG);
    } else if (!this.runSlice(work)) {
      const read = new LongRead(call, work);
      call.client.block(read);
      this.suspend(read);
      this.schedule();
    }
  }

  *sleep(start: (wake: () => void) => void): Work {
    const sleep: Sleep = { isOver: false };
    start(() => this.wake(sleep));
    if (sleep.isOver) return;
    this.pendingSleep = sleep;
    yield;
  }

  private wake(sleep: Sleep): void {
    if (sleep.isOver) return;
    sleep.isOver = true;
    if (sleep.read !== undefined) this.waiting.add(sleep.read);
    this.schedule();
  }

  /** Runs work until its slice is over, or it sleeps. @returns whether it has finished */
  private runSlice(work: BudgetedWork): boolean {
    return work.runFor(this.parts.clock, SLICE_US.longRead, this.isAsleep);
  }

  /** Queues a read for its next slice, unless it sleeps. */
  private suspend(read: LongRead): void {
    const sleep = this.pendingSleep;
    this.pendingSleep = undefined;
    if (sleep === undefined || sleep.isOver) this.waiting.add(read);
    else {
      sleep.read = read;
      read.onClose = () => this.wake(sleep);
    }
  }

  *reply(write: (reply: ReplyWriter) => Work): Work {
    const { call } = this.parts;
    const spare = this.spareWriter;
    this.spareWriter = undefined;
    const reused = spare?.deref();
    const own = reused ?? new ReplyWriter();
    own.open(call.reply.resp3);
    yield* write(own);
    own.moveTo(call.reply);
    this.spareWriter = reused === undefined ? new WeakRef(own) : spare;
  }

  private schedule(): void {
    if (this.isScheduled || this.waiting.size === 0) return;
    this.isScheduled = true;
    this.parts.clock.defer(() => this.resume());
  }

  private resume(): void {
    const { clock, mustWait } = this.parts;
    const read: LongRead = this.waiting.values().next().value!;
    if (!read.client.closed && mustWait()) {
      clock.setTimer(() => this.resume(), POLL_MS, 'tick');
      return;
    }
    this.isScheduled = false;
    this.waiting.delete(read);
    if (read.client.closed) read.work.abort();
    else if (this.slice(read)) read.client.unblock();
    else this.suspend(read);
    this.schedule();
  }

  /** Runs one slice. @returns whether the command has replied */
  private slice(read: LongRead): boolean {
    const { call, clock, resumed } = this.parts;
    const begin = clock.micros();
    let isDone = true;
    resumed.resume(read, clock.now(), () => {
      const mark = call.reply.size;
      let finish = () => {};
      try {
        isDone = this.runSlice(read.work);
      } catch (error) {
        call.reply.truncate(mark);
        finish = () => {
          throw error;
        };
      }
      if (isDone) resumed.conclude(read, begin, finish);
      else read.charge(clock.micros() - begin);
    });
    return isDone;
  }
}
