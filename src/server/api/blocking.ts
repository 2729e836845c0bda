/**
 * The interface for commands that block on keys: BLPOP, BZMPOP, XREAD BLOCK and similar.
 *
 * Source: https://redis.io/docs/latest/commands/blpop/
 */
import type { Database } from '../../keyspace/database.js';
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { ClientApi } from './client.js';
import type { Command } from './command-table.js';

export interface KeyWait {
  /** The argument indexes of the keys. */
  readonly keys: readonly number[];
  /** When the command times out, in monotonic time; 0 for never. */
  readonly deadlineMs: number;
  /** The reply on timeout: a null bulk string or a null array (they differ in RESP2). */
  readonly nullReply: 'bulk' | 'array';
  /** Writes the reply on timeout, instead of `nullReply`. */
  readonly onTimeout?: (reply: ReplyWriter) => void;
  /** Whether deleting a key also reruns the command (XREADGROUP). */
  readonly onDeletion?: boolean;
  /** An `Args.copy` to rerun instead of the original. Its keys must be at the same indexes. */
  readonly request?: Args;
  /** Reruns the command after this delay even if no key has changed. Each run must set it again. */
  readonly retryInMs?: number;
}

/** The fields of a Call that describe the blocking command. */
export interface WaitingCall {
  readonly args: Args;
  readonly client: ClientApi;
  readonly command: Command;
  readonly db: Database;
}

export interface BlockingApi {
  block(call: WaitingCall, wait: KeyWait): void;
}
