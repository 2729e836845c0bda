/**
 * Executes commands from the AOF. It bypasses the executor: the commands were checked when they
 * first ran, they are not counted or timed, and their replies are discarded.
 *
 * Replayed commands only change the data. They are not propagated, never block, and see no key as
 * expired. The state of the shared Call is restored afterwards, because the AOF may be replayed in
 * the middle of a client's command (DEBUG LOADAOF).
 */

import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { ModulePart } from '../../server/api/module.js';
import type { Client } from '../../server/clients/client.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { RegisteredCommand } from '../../server/command-table/command-table.js';
import type { CommandRunner } from '../../server/execution/command-runner.js';
import { type Gate, ServerGate } from '../../server/execution/gate.js';

export interface AofReplayParts {
  readonly call: Call;
  readonly clock: ServerClock;
  readonly gate: Gate;
  readonly modules: Pick<ModulePart, 'reduceBacklog'>;
  /** Turns an exception from a command into an error reply. */
  readonly runner: Pick<CommandRunner, 'failed'>;
  readonly reply: ReplyWriter;
}

export class AofReplay {
  constructor(private readonly parts: AofReplayParts) {}

  /** Inside `within`, a counter that each change of the data increases. */
  get changes(): number {
    return this.parts.call.dirty;
  }

  /**
   * Runs `work` in replay mode.
   * @param tally receives the number of changes, which are not added to `dirty`
   */
  within<T>(tally: { changes: number }, work: () => T): T {
    const { call, clock } = this.parts;
    const { dirty, propagating } = call;
    try {
      return call.nested(() => {
        clock.tick();
        call.now = clock.ms;
        call.canBlock = false;
        call.isReplayed = true;
        call.propagating = false;
        return work();
      });
    } finally {
      tally.changes += call.dirty - dirty;
      call.dirty = dirty;
      call.propagating = propagating;
    }
  }

  /**
   * Runs a command. Must be called inside `within`.
   * @param resume continues a suspended script instead of starting the command
   * @returns the error reply, if any
   */
  run(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    resume?: (call: Call) => void,
  ): string | undefined {
    const { call, gate, modules, reply } = this.parts;
    if (gate.has(ServerGate.Backlogged)) modules.reduceBacklog(Number.POSITIVE_INFINITY);
    call.client = client;
    call.args = args;
    call.db = client.db;
    call.command = command;
    const { errors, size } = reply;
    let error: string | undefined;
    try {
      if (resume === undefined) command.run(call);
      else resume(call);
    } catch (thrown) {
      reply.truncate(size);
      this.parts.runner.failed(thrown, command, reply);
    }
    if (reply.errors !== errors) error = reply.firstErrorFrom(size);
    reply.truncate(size);
    return error;
  }
}
