/**
 * Commands that a client's command runs: EXEC those of its transaction, a script what it calls.
 *
 * Their arguments are not the batch's, and their time is theirs and not the outer command's. Who calls
 * has `call` as it was when they are done.
 */
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Acl } from '../acl/acl.js';
import type { Call } from '../api/call.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock.js';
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

  /** Runs a command that was queued. To be called by EXEC only. */
  runQueued(client: Client, command: RegisteredCommand, args: Args): void {
    const { acl, call, commandStats, processor, clock, stats } = this.parts;
    const { reply } = call;
    // Its user's rights may have changed since the command was queued.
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
    reply.errors = errors; // EXEC has not failed because of it
    stats.commandsProcessed++;
    const usec = isTimed ? clock.micros() - begin : command.sampleUsec;
    if (isTimed) commandStats.sample(command, args, usec);
    if (isTimed || command.notRun !== 0) commandStats.charge(client, command, args, usec);
    else commandStats.estimate(command);
  }

  /**
   * Runs a command of a client's script, which may run it.
   * Allocates nothing; guarded by `npm run bench`.
   * @param reply where it replies to; `call.reply` as well
   * @returns what it took, in microseconds, if it is not known to be short; else 0
   */
  runInScript(client: Client, command: RegisteredCommand, args: Args, reply: ReplyWriter): number {
    const { call, commandStats, processor, clock, gate, runner, stats } = this.parts;
    const isTimed = !commandStats.isSampled(command, args);
    const begin = isTimed ? clock.micros() : 0;
    call.args = args;
    if ((gate.bits | client.gate) === 0) runner.run(client, command, call, reply);
    else if (this.lacksHeap(client, command, reply)) return 0;
    else processor.invoke(client, command, args, 'script');
    stats.commandsProcessed++;
    if (isTimed) {
      const usec = clock.micros() - begin;
      commandStats.sample(command, args, usec);
      commandStats.done(client, command, args, usec);
      return usec;
    }
    commandStats.estimate(command);
    return 0;
  }

  /**
   * `maxmemory` lets a script or transaction finish once it has begun, but V8 would not. Writes the error.
   * What a master or the AOF says is not refused: the heap guard ends that load or replica instead.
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
