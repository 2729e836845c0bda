/**
 * Runs the commands of an append-only log: beside the executor, since they were checked when they were
 * new, are counted and timed for nobody, and their replies are dropped.
 *
 * Its commands only change the data: that is not propagated, no client waits, and nothing goes for
 * being due. What the server was about before is as it was afterwards: a log may be
 * replayed in the middle of a client's command (DEBUG LOADAOF).
 */
import type { Args } from '../../../resp/args.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../api/call.js';
import type { Client } from '../../clients/client.js';
import type { ServerClock } from '../../clock.js';
import type { RegisteredCommand } from '../../command-table/command-table.js';
import type { CommandRunner } from '../../execution/command-runner.js';

export interface AofReplayParts {
  readonly call: Call;
  readonly clock: ServerClock;
  /** Answers with what a command has thrown. */
  readonly runner: Pick<CommandRunner, 'failed'>;
  readonly reply: ReplyWriter;
}

export class AofReplay {
  constructor(private readonly parts: AofReplayParts) {}

  /**
   * Does `work`, which may run commands of a log.
   * @param tally is told how many changes they make, which count as none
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
   * Runs a command, within `within`.
   * @param resume with what it goes on, if it was left (a script)
   * @returns the reply if it is an error
   */
  run(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    resume?: (call: Call) => void,
  ): string | undefined {
    const { call, reply } = this.parts;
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
