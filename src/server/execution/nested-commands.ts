/**
 * Runs commands from inside another command: the queued commands of EXEC, and a script's
 * redis.call.
 *
 * Their arguments are not part of the batch, and they are counted and timed as commands of their
 * own. The caller must restore `call` afterwards.
 */
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Acl } from '../acl/acl.js';
import type { Call } from '../api/call.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock/clock.js';
import type { RegisteredCommand } from '../command-table/command-table.js';
import type { Stats } from '../stats.js';
import type { CommandProcessor } from './command-processor.js';
import type { CommandRunner } from './command-runner.js';
import type { CommandStats } from './command-stats.js';
import { type Gate, type GateParts, ServerGate } from './gate.js';

export interface NestedCommandsParts {
  readonly acl: Acl;
  readonly call: Call;
  readonly commandStats: CommandStats;
  readonly processor: CommandProcessor;
  readonly clock: ServerClock;
  readonly gate: Gate;
  readonly gateParts: Pick<GateParts, 'heap'>;
  readonly runner: CommandRunner;
  readonly stats: Stats;
}

export class NestedCommands {
  constructor(private readonly parts: NestedCommandsParts) {}

  /** Runs a queued command. Only EXEC calls this. */
  runQueued(client: Client, command: RegisteredCommand, args: Args): void {
    const { acl, call, commandStats, processor, clock, stats } = this.parts;
    const { reply } = call;
    // The user's ACL permissions may have changed since the command was queued.
    if ((client.gate & ClientGate.Restricted) !== 0) {
      const error = acl.refusalInExec(client, command, args);
      if (error !== undefined) {
        reply.error(error);
        return;
      }
    }
    const { errors } = reply;
    if (this.lacksHeap(client, command, reply)) {
      reply.errors = errors;
      return;
    }
    const isTimed = !commandStats.isSampled(command, args);
    const begin = isTimed ? clock.micros() : 0;
    call.args = args;
    processor.invoke(client, command, args, 'request');
    reply.errors = errors; // an inner error does not make EXEC a failed call
    stats.commandsProcessed++;
    const usec = isTimed ? clock.micros() - begin : command.sampleUsec;
    if (isTimed) commandStats.sample(command, args, usec);
    if (isTimed || command.notRun !== 0) commandStats.charge(client, command, args, usec);
    else commandStats.estimate(command);
  }

  /**
   * Runs a command for a script. The caller has already checked that the script may run it.
   * Allocates nothing; guarded by `npm run bench`.
   * @param reply must be the same writer as `call.reply`
   * @returns the duration in microseconds, or 0 for a short command that was not timed
   */
  runInScript(client: Client, command: RegisteredCommand, args: Args, reply: ReplyWriter): number {
    const { call, commandStats, processor, clock, gate, runner, stats } = this.parts;
    const isTimed = !commandStats.isSampled(command, args);
    const begin = isTimed ? clock.micros() : 0;
    call.args = args;
    if ((gate.bits | client.gate) === 0) runner.run(client, command, call, reply);
    else if (this.lacksHeap(client, command, reply)) return 0;
    else if (this.isFailed(client, command, args, reply)) return 0;
    else processor.invoke(client, command, args, 'script');
    stats.commandsProcessed++;
    client.scriptCommands++;
    if (isTimed) {
      const usec = clock.micros() - begin;
      commandStats.sample(command, args, usec);
      commandStats.done(client, command, args, usec);
      return usec;
    }
    commandStats.estimate(command);
    return 0;
  }

  /** Writes the error if a test has injected one for this command of a script. */
  private isFailed(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    reply: ReplyWriter,
  ): boolean {
    const { commandStats, processor } = this.parts;
    const error = processor.interceptor?.inScript(client, command, args);
    if (error === undefined) return false;
    reply.error(error);
    commandStats.rejected(command);
    return true;
  }

  /**
   * Rejects the command and writes the error if V8's heap is nearly full. `maxmemory` lets a
   * started script or transaction finish, but V8 would abort. Commands from the master or the AOF
   * are never rejected; the heap guard stops that load or replica instead.
   */
  private lacksHeap(client: Client, command: RegisteredCommand, reply: ReplyWriter): boolean {
    const { commandStats, gate, gateParts } = this.parts;
    if (!gate.has(ServerGate.HeapLimited) || (client.flags & ClientFlag.Master) !== 0) return false;
    const error = gateParts.heap.nestedRefusal(command);
    if (error === undefined) return false;
    reply.error(error);
    commandStats.rejected(command);
    return true;
  }
}
