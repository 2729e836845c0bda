/** Helpers for module commands: look up a typed value, and signal that it has changed. */
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import { WRONG_TYPE } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';

/**
 * Returns the value of an entry as an instance of `type`.
 * @param e an entry, from `call.read` or `call.write`
 * @returns undefined for a missing key
 * @throws `wrongType` if the key holds another type
 */
export function valueAt<Value extends ModuleValue>(
  { db }: Pick<Call, 'db'>,
  e: number,
  type: abstract new (...parts: never[]) => Value,
  wrongType = WRONG_TYPE,
): Value | undefined {
  if (e === 0) return undefined;
  const value = db.kind(e) === Kind.Module ? db.objectOf(e) : undefined;
  if (value instanceof type) return value;
  throw wrongType;
}

/**
 * Signals a change to the value at argument `i`.
 * @param event the keyspace event, if there is one
 */
export function valueChanged(call: Call, i: number, value: ModuleValue, event?: string): void {
  call.db.content.updateMemory(value);
  if (event === undefined) call.changedWithoutEvent(i);
  else call.changed(i, EventClass.Module, event);
}
