/**
 * Calls a command's handler, like Redis's call(): an exception becomes an error reply, changes are
 * propagated, and the call is counted.
 *
 * A handler may throw only before it has changed anything, and throws a ReplyError for a client's
 * mistake. Any partial reply is discarded. A Refusal means that the command should not have run at
 * all; it counts as a rejected call instead of a call.
 *
 * On every request's path: allocates nothing, guarded by `npm run bench`.
 */
import { ArenaFullError } from '../../datastructs/memory/segments.js';
import { stackOf } from '../../platform/stack-trace.js';
import { Refusal, ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { isStringTooLong } from '../../text/latin1.js';
import type { Call } from '../api/call.js';
import type { Log } from '../api/log.js';
import type { Client } from '../clients/client.js';
import type { RegisteredCommand } from '../command-table/command-table.js';
import type { Propagation } from '../propagation/propagation.js';
import type { CommandStats } from './command-stats.js';

export interface CommandRunnerParts {
  readonly commandStats: CommandStats;
  readonly log: Log;
  readonly propagation: Propagation;
}

export class CommandRunner {
  constructor(private readonly parts: CommandRunnerParts) {}

  /** Runs a command on `call.args`. @param reply must be the same writer as `call.reply` */
  run(client: Client, command: RegisteredCommand, call: Call, reply: ReplyWriter): void {
    call.db = client.db;
    call.command = command;
    const errors = reply.errors;
    const mark = reply.size;
    try {
      command.run(call);
    } catch (error) {
      reply.truncate(mark);
      this.failed(error, command, reply);
      if (error instanceof Refusal) {
        this.parts.commandStats.rejected(command);
        return;
      }
    }
    command.calls++;
    if (reply.errors !== errors) command.failed++;
    if (call.propagating) this.parts.propagation.afterCommand(call, command);
    const { openValues } = call.keyspace;
    if (openValues.excess > 0) openValues.packExcess();
  }

  /**
   * Completes a suspended command, which was counted when it started.
   * @param rest does the remaining work and writes the reply
   */
  finish(client: Client, command: RegisteredCommand, call: Call, rest: () => void): void {
    const { reply } = call;
    const errors = reply.errors;
    const mark = reply.size;
    try {
      rest();
    } catch (error) {
      reply.truncate(mark);
      this.failed(error, command, reply);
    }
    if (reply.errors !== errors) command.failed++;
    call.db = client.db;
    if (call.propagating) this.parts.propagation.afterCommand(call, command);
  }

  /** Turns an exception from a handler into an error reply. */
  failed(error: unknown, command: RegisteredCommand, reply: ReplyWriter): void {
    const { log } = this.parts;
    if (error instanceof ReplyError) {
      reply.error(error);
      return;
    }
    if (isOutOfMemory(error)) {
      log.warning(`Out of memory in command '${command.fullName}': ${(error as Error).message}`);
      reply.error('OOM the server could not allocate memory for this command');
      return;
    }
    log.warning(`Internal error in command '${command.fullName}': ${stackOf(error)}`);
    reply.error('ERR internal error, see the server log');
  }
}

/** Whether an allocation failed, in the arena or for a buffer or string. */
function isOutOfMemory(error: unknown): boolean {
  if (error instanceof ArenaFullError || isStringTooLong(error)) return true;
  if (!(error instanceof RangeError)) return false;
  // V8's error has only a message. `Buffer.allocUnsafe` throws one with a code.
  const { code, message } = error as NodeJS.ErrnoException;
  return code === 'ERR_MEMORY_ALLOCATION_FAILED' || message.includes('allocation failed');
}
