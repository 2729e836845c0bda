/**
 * Commands of an earlier turn: what came of them is known only later, or they found nothing then.
 *
 *     BLPOP    nothing there, the client waits ──a key comes──> reprocess: from its beginning
 *     EVAL     runs for long, is left ──the next turn──> resume: another slice … conclude: the reply
 *     MIGRATE  what is sent is under way ──the target has answered──> resume, conclude
 *
 * Their client's connection sees no difference: the reply comes, CLIENT REPLY and messages are heeded, and
 * the time of all their parts is theirs. All of this is to be called when no client's replies are open:
 * between two commands, or in a turn of its own.
 */
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../api/call.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock.js';
import type { RegisteredCommand } from '../command-table/command-table.js';
import type { Stats } from '../stats.js';
import type { CommandProcessor } from './command-processor.js';
import type { CommandRunner } from './command-runner.js';
import type { CommandStats } from './command-stats.js';
import type { Pushes } from './pushes.js';

/** A command that has begun, was counted, and has not replied yet. */
export interface ResumedCommand {
  readonly client: Client;
  readonly command: RegisteredCommand;
  /** A copy of its arguments. */
  readonly request: Args;
  /** What it has taken so far, in microseconds. */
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
  constructor(private readonly parts: ResumedCommandsParts) {}

  /**
   * Runs the command again of a client that has waited.
   * @returns the time it took, in microseconds; -1 if it was refused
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
   * Goes on with a command that was left: `work` finds `call` as the command had it.
   * @param now its time, Unix ms
   */
  resume({ client, command, request }: ResumedCommand, now: number, work: () => void): void {
    const { call, processor, pushes, reply } = this.parts;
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
   * Ends a command that was left, within `resume`: it replies, what it has changed is passed on, and it is
   * charged with the time of all its parts.
   * @param sinceUs when the last part began, in microseconds
   * @param finish what is left to do, and the reply; may throw as a handler may
   */
  conclude(resumed: ResumedCommand, sinceUs: number, finish: () => void): void {
    const { call, commandStats, clock, runner } = this.parts;
    const { client, command, request } = resumed;
    runner.finish(client, command, call, finish);
    commandStats.done(client, command, request, resumed.usec + clock.micros() - sinceUs);
  }
}
