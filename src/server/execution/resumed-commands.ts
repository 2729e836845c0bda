/**
 * Continues commands that started in an earlier turn and were blocked or suspended.
 *
 *     BLPOP    no data, the client blocks ──a key is ready──> reprocess: runs again from the start
 *     EVAL     runs long, is suspended ──next turn──> resume: another slice … conclude: the reply
 *     MIGRATE  the transfer is in flight ──the target replies──> resume, conclude
 *
 * The client sees no difference: CLIENT REPLY and the order of push messages are respected, and the
 * command is charged the time of all its parts. Call these methods only while no reply is being
 * written: between two commands, or in a separate turn.
 */
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../api/call.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock/clock.js';
import type { RegisteredCommand } from '../command-table/command-table.js';
import type { Stats } from '../stats.js';
import type { CommandProcessor } from './command-processor.js';
import type { CommandRunner } from './command-runner.js';
import type { CommandStats } from './command-stats.js';
import type { Pushes } from './pushes.js';

/** A command that has started and been counted, but has not replied yet. */
export interface ResumedCommand {
  readonly client: Client;
  readonly command: RegisteredCommand;
  /** A copy of its arguments. */
  readonly request: Args;
  /** Its execution time so far, in microseconds. */
  readonly usec: number;
}

export interface ResumedCommandsParts {
  readonly call: Call;
  readonly commandStats: CommandStats;
  readonly processor: CommandProcessor;
  readonly clock: ServerClock;
  readonly runner: CommandRunner;
  readonly pushes: Pushes;
  readonly reply: ReplyWriter;
  readonly stats: Stats;
}

export class ResumedCommands {
  /** Set on the master of a synchronous group. */
  beforeResume: ((client: Client, command: RegisteredCommand) => void) | undefined = undefined;

  constructor(private readonly parts: ResumedCommandsParts) {}

  /**
   * Runs a blocked client's command again.
   * @returns its duration in microseconds, or -1 if it was rejected
   */
  reprocess({ client, command, request }: ResumedCommand): number {
    const { call, processor, clock, pushes, reply, stats } = this.parts;
    clock.tick();
    const begin = clock.us;
    const verdict = call.nested(() => {
      call.now = clock.ms;
      call.client = client;
      call.args = request;
      call.canBlock = true;
      call.isReplayed = false;
      reply.open(client.resp === 3);
      pushes.begin(client);
      const passed = processor.pass(client, command, 'again');
      command.notRun = 0;
      processor.end(client, command, 0);
      client.collect(reply);
      return passed;
    });
    const usec = clock.micros() - begin;
    stats.commandMicros += usec;
    return verdict === 'run' ? usec : -1;
  }

  /**
   * Resumes a suspended command: calls `work` with `call` restored to the command's state.
   * @param now the command's time, Unix ms
   */
  resume({ client, command, request }: ResumedCommand, now: number, work: () => void): void {
    const { call, processor, pushes, reply } = this.parts;
    this.beforeResume?.(client, command);
    call.nested(() => {
      call.client = client;
      call.now = now;
      call.args = request;
      call.command = command;
      call.db = client.db;
      reply.open(client.resp === 3);
      pushes.resume(client);
      const beginUs = processor.meterMicros();
      work();
      processor.measure(client, command, request, beginUs, 0, 'again');
      processor.end(client, undefined, 0);
      client.collect(reply);
    });
  }

  /**
   * Completes a suspended command from within `resume`: it replies, its changes are propagated, and
   * it is charged the time of all its parts.
   * @param sinceUs when the last part started, in microseconds
   * @param finish does the remaining work and writes the reply; may throw like a handler
   */
  conclude(resumed: ResumedCommand, sinceUs: number, finish: () => void): void {
    const { call, commandStats, clock, runner } = this.parts;
    const { client, command, request } = resumed;
    runner.finish(client, command, call, finish);
    commandStats.done(client, command, request, resumed.usec + clock.micros() - sinceUs);
  }
}
