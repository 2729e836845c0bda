/** What a client asks, when, and what it learns from the replies. */
import type { Reply } from '../support/resp-client.js';

export type Command = readonly string[];
export type Value = string | number | null | readonly Value[];

export interface Request {
  /** A `read` runs on a replica too. The others are refused there. */
  readonly kind: 'read' | 'add' | 'remove';
  /** The number, job or lock token that it adds or removes. */
  readonly item?: string;
  /** One command, or a transaction. The last reply is the result. */
  readonly commands: readonly Command[];
}

export type Outcome =
  | { readonly status: 'replied'; readonly value: Value }
  /** It has changed nothing, and shows nothing. */
  | { readonly status: 'refused' }
  /** It may take effect at any time after its start, or never. */
  | { readonly status: 'unknown'; readonly unexpectedError?: string };

/** One operation precedes another if its end is less than the other's start. */
export interface Operation extends Request {
  readonly client: string;
  readonly start: number;
  end: number;
  outcome: Outcome;
}

const REFUSAL = /^(READONLY|LOADING|NOREPLICAS|MASTERDOWN|EXECABORT|MISCONF|OOM|BUSY) /;

/**
 * The commands to send, in one write. Only a master's reads have a promise, so a read stands between
 * two ROLEs. The first alone proves nothing: a master without a term holds the read, and runs it
 * after its demotion. The second runs directly after the read, provided that both arrive together.
 * If they arrive apart, the proof fails only when a demotion and a promotion fall between the ROLEs.
 */
export function pipelineOf({ kind, commands }: Request): readonly Command[] {
  return kind === 'read' ? [['ROLE'], ...commands, ['ROLE']] : commands;
}

/** @param replies all the replies to `pipelineOf(request)` */
export function outcomeOf({ kind }: Request, replies: readonly Reply[]): Outcome {
  if (kind === 'read' && !(saysMaster(replies[0]) && saysMaster(replies[replies.length - 1]))) {
    return { status: 'refused' };
  }
  const result = replies[replies.length - (kind === 'read' ? 2 : 1)];
  if (result.kind === 'error' && REFUSAL.test(result.text)) return { status: 'refused' };
  if (result.kind === 'error' && result.text.startsWith('UNBLOCKED ')) return { status: 'unknown' };
  const error = ('items' in result ? result.items : [result]).find((one) => one.kind === 'error');
  if (error) return { status: 'unknown', unexpectedError: error.text };
  return { status: 'replied', value: decode(result) };
}

export function saysMaster(role: Reply): boolean {
  return role.kind === 'array' && decode(role.items[0]) === 'master';
}

function decode(reply: Reply): Value {
  if ('items' in reply) return reply.items.map(decode);
  if ('bytes' in reply) return reply.bytes.toString();
  if ('text' in reply) return reply.text;
  return reply.kind === 'integer' ? Number(reply.value) : null;
}

/** The reply's value, or undefined if there was none. */
export function resultOf({ outcome }: Operation): Value | undefined {
  return outcome.status === 'replied' ? outcome.value : undefined;
}

export function transaction(commands: readonly Command[]): Command[] {
  return [['MULTI'], ...commands, ['EXEC']];
}
