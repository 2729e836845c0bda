/**
 * Waiting for keys, as commands see it: BLPOP, BZMPOP, XREAD BLOCK and their like.
 *
 * Source: https://redis.io/docs/latest/commands/blpop/
 */
import type { Database } from '../../keyspace/database.js';
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { ClientApi } from './client.js';
import type { Command } from './command-table.js';

export interface KeyWait {
  /** Numbers of the arguments that are the keys. */
  readonly keys: readonly number[];
  /** Until when, by the monotonic clock; 0: for ever. */
  readonly deadlineMs: number;
  /** The null that the deadline answers with: a string's or an array's (they differ in RESP2). */
  readonly nullReply: 'bulk' | 'array';
  /** Answers in place of that null. */
  readonly onTimeout?: (reply: ReplyWriter) => void;
  /** Whether the command is to run again also when a key goes away (XREADGROUP). */
  readonly onDeletion?: boolean;
  /** What runs again in place of the request, with the keys in the same places. */
  readonly request?: Args;
  /** The command runs again after so long, though nothing has changed. Each run says it anew. */
  readonly retryInMs?: number;
}

/** Whose command waits: what a Call says of it. */
export interface WaitingCall {
  readonly args: Args;
  readonly client: ClientApi;
  readonly command: Command;
  readonly db: Database;
}

export interface BlockingApi {
  block(call: WaitingCall, wait: KeyWait): void;
}
