/** From a key among the arguments to a value of a module's type, and back. */
import { EventClass } from '../../keyspace/events.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import { WRONG_TYPE } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';

/**
 * @param e an entry, from `call.read` or `call.write`
 * @returns undefined for none
 * @throws `wrongType` if it holds something else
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

/** The value at argument `i` has changed. @param event the name of its notification, if it has one */
export function valueChanged(call: Call, i: number, value: ModuleValue, event?: string): void {
  call.db.updateMemory(value);
  if (event === undefined) call.changedWithoutEvent(i);
  else call.changed(i, EventClass.Module, event);
}
