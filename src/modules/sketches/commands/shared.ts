/** What the commands of all sketches share: limits, lookups, replies. */

import { valueAt, valueChanged } from '../../../commands/declare/lookup.js';
import { Kind } from '../../../keyspace/kinds.js';
import type { ModuleValue } from '../../../keyspace/module/module-value.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import { MAX_FILTER_BYTES } from '../sizes.js';

export type ClassOf<Value> = abstract new (...parts: never[]) => Value;

/** The number of counters, slots or nodes that one command may visit. */
const MAX_STEPS = 100_000_000;
const TOO_MANY_STEPS = new ReplyError(
  `ERR the command could take more than ${MAX_STEPS} steps: use fewer arguments or a smaller sketch`,
);

/**
 * Replies to one item with an error that depends only on the data. The master got the same error,
 * so in a replay it is not a sign of divergence.
 */
export function replyItemError(call: Call, error: ReplyError): void {
  if (call.isReplayed) call.reply.nil();
  else call.reply.error(error);
}

export function checkSteps(call: Call, steps: number): void {
  if (steps > MAX_STEPS && !call.isReplayed) throw TOO_MANY_STEPS;
}

/** Why an allocation failed. It is appended to Redis's error text. */
export const SIZE_RULE =
  'it must fit into free memory and maxmemory, and take less than 2 GB (4 GB with all sub-filters)';

/**
 * The bytes that a command may allocate. Like a string, a sketch may always take
 * `proto-max-bulk-len`. A larger one must fit, so that a mistyped size cannot exhaust the memory.
 * @param heldBytes the size of the filter that is to grow
 */
export function limitBytes({ isReplayed, server }: Call, heldBytes = 0): number {
  if (isReplayed) return Infinity;
  const { maxmemory, 'proto-max-bulk-len': alwaysBytes } = server.config.values;
  const freeBytes = Math.min(maxmemory || Infinity, server.memory.free());
  return Math.min(Math.max(alwaysBytes, freeBytes), MAX_FILTER_BYTES - heldBytes);
}

/** Like `valueAt`, for a key that must exist. */
export function existing<Value extends ModuleValue>(
  call: Call,
  e: number,
  type: ClassOf<Value>,
  missing: ReplyError,
): Value {
  if (e === 0) throw missing;
  return valueAt(call, e, type)!;
}

/** Stores a value under the key in argument 1, which must not exist yet. */
export function store<Value extends ModuleValue>(call: Call, value: Value): Value {
  call.addObject(1, Kind.Module, value);
  valueChanged(call, 1, value);
  return value;
}

/**
 * Propagates the first `count` arguments of the request, after whatever the command has propagated
 * so far.
 */
export function propagateWords(call: Call, count: number): void {
  if (!call.propagating) return;
  call.propagateRequest(Array.from({ length: count }, (_, i) => call.args.bytes(i)));
}

/** A map whose names are simple strings. @param more the number of pairs that the caller appends */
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
