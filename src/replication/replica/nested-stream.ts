/**
 * Runs the master's commands inside another client's command, such as REPLICAOF NO ONE. That
 * command is using the shared batch and reply writer, so the stream gets its own.
 */
import { ReplyWriter } from '../../resp/reply-writer.js';
import { RequestReader } from '../../resp/request-reader.js';
import { PropagateTo } from '../../server/api/propagation.js';
import { Batch } from '../../server/execution/batch.js';
import { CommandStats } from '../../server/execution/command-stats.js';
import { StreamCommands, type StreamCommandsParts } from './stream-commands.js';

/** Blocked clients are served after the outer command. */
const NONE_READY = { hasReady: false, serve() {} };

export function runNested(
  parts: StreamCommandsParts,
  work: (commands: StreamCommands) => void,
): void {
  const { call, clock, propagation, stats } = parts;
  const batch = new Batch(parts.commands, new RequestReader());
  batch.reader.maxBulkLength = Number.POSITIVE_INFINITY;
  const commandStats = new CommandStats({ batch, clock, stats, onSlow() {} });
  const execution = { ...parts.execution, batch, commandStats };
  const { targets } = propagation;
  // Sub-replicas get the master's bytes. An outer transaction is propagated after the promotion,
  // and would send them these commands a second time.
  propagation.targets = PropagateTo.Aof;
  try {
    call.nested(() => {
      call.args = batch.args;
      call.reply = new ReplyWriter((code) => stats.countError(code));
      work(new StreamCommands({ ...parts, execution, waiting: () => NONE_READY }));
    });
  } finally {
    propagation.targets = targets;
  }
}
