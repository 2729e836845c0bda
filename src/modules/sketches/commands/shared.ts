/** What the commands of all sketches share: limits, lookups, replies. */

import { valueAt, valueChanged } from '../../../commands/declare/lookup.js';
import { Kind } from '../../../keyspace/kinds.js';
import type { ModuleValue } from '../../../keyspace/module/module-value.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import { MAX_ARRAY_BYTES } from '../sizes.js';

export type ClassOf<Value> = abstract new (...parts: never[]) => Value;

/** Counters, slots or nodes that one command may go through. */
const MAX_STEPS = 100_000_000;
const TOO_MANY_STEPS = new ReplyError(
  `ERR the command could take more than ${MAX_STEPS} steps: use fewer arguments or a smaller sketch`,
);

/** Answers one item with an error that follows from the data alone. The master had it too, so a replay has not failed. */
export function replyItemError(call: Call, error: ReplyError): void {
  if (call.isReplayed) call.reply.nil();
  else call.reply.error(error);
}

export function checkSteps(call: Call, steps: number): void {
  if (steps > MAX_STEPS && !call.isReplayed) throw TOO_MANY_STEPS;
}

/** The most that may be allocated at once. */
export function limitBytes(call: Call): number {
  if (call.isReplayed) return MAX_ARRAY_BYTES;
  return Math.min(call.server.config.values['proto-max-bulk-len'], MAX_ARRAY_BYTES);
}

/** As `valueAt`, for a key that must be there. */
export function existing<Value extends ModuleValue>(
  call: Call,
  e: number,
  type: ClassOf<Value>,
  missing: ReplyError,
): Value {
  if (e === 0) throw missing;
  return valueAt(call, e, type)!;
}

/** Stores a value under argument 1, which has no entry. */
export function store<Value extends ModuleValue>(call: Call, value: Value): Value {
  call.addObject(1, Kind.Module, value);
  valueChanged(call, 1, value);
  return value;
}

/** Propagates the request's first `count` words, after what has been propagated for it so far. */
export function propagateWords(call: Call, count: number): void {
  if (!call.propagating) return;
  call.propagateRequest(Array.from({ length: count }, (_, i) => call.args.bytes(i)));
}

/** A map whose names are statuses. @param more pairs that the caller writes behind them */
export function replyInfo(
  reply: ReplyWriter,
  fields: Readonly<Record<string, number | bigint | null>>,
  more = 0,
): void {
  reply.map(Object.keys(fields).length + more);
  for (const [name, value] of Object.entries(fields)) {
    reply.status(name);
    if (value === null) reply.nil();
    else reply.int64(BigInt(value));
  }
}
