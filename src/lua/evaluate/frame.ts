/** The variables of a function call in the first tier, and the closures that work on them. */
import type { Variable } from '../syntax/tree.js';
import type { LuaValue, Results } from '../value.js';

/** Holds a variable that a nested function captures. */
export interface Box {
  value: LuaValue;
}

export interface Frame {
  /** By `Variable.register`. */
  readonly locals: (LuaValue | Box)[];
  /** In the order of `FunctionNode.upvalues`. */
  readonly upvalues: readonly Box[];
  readonly varargs: LuaValue[];
  /** Set by `return`. */
  results: Results;
}

export type Reader<T = LuaValue> = (frame: Frame) => T;

/** How a statement has ended. Undefined means that the next one follows. */
export type Exit = 'break' | 'return' | undefined;

/** Gives variables their first values. Each execution of a declaration creates new boxes. */
export function declare(
  { locals }: Frame,
  variables: readonly Variable[],
  values: readonly LuaValue[],
): void {
  for (let i = 0; i < variables.length; i++) {
    const { isCaptured, register } = variables[i];
    const value = i < values.length ? values[i] : undefined;
    locals[register] = isCaptured ? { value } : value;
  }
}
