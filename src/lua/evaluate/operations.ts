/** Lua's operators for the first tier: each tries operators.ts, and then runs the metamethod. */
import { BAIL } from '../call.js';
import * as meta from '../metamethods.js';
import * as operators from '../operators.js';
import type { BinaryOperator, Unary } from '../syntax/tree.js';
import type { LuaValue } from '../value.js';
import { type Evaluation, UNKNOWN } from './evaluation.js';

type Operation = (run: Evaluation, a: LuaValue, b: LuaValue) => LuaValue;

export function isTrue(value: LuaValue): boolean {
  return value !== undefined && value !== false;
}

export function field(run: Evaluation, t: LuaValue, cache: operators.FieldCache): LuaValue {
  const value = operators.field(run.rt, t, cache, UNKNOWN);
  return value === BAIL ? index(run, t, cache.key) : value;
}

export function index(run: Evaluation, t: LuaValue, key: LuaValue): LuaValue {
  const value = operators.index(run.rt, t, key, UNKNOWN);
  return value === BAIL ? run.complete(meta.indexMeta(run.rt, t, key, UNKNOWN)) : value;
}

export function setIndex(run: Evaluation, t: LuaValue, key: LuaValue, value: LuaValue): void {
  if (!operators.setIndex(run.rt, t, key, value, UNKNOWN))
    run.complete(meta.setMeta(run.rt, t, key, value, UNKNOWN));
}

/** @param op an index into ARITHMETIC */
function arithmetic(op: number): Operation {
  return (run, a, b) => {
    const value = operators.arith(run.rt, op, a, b, UNKNOWN);
    return value === BAIL ? run.complete(meta.arithMeta(run.rt, op, a, b, UNKNOWN)) : value;
  };
}

function binary(direct: typeof operators.concat, byMeta: typeof meta.concatMeta): Operation {
  return (run, a, b) => {
    const value = direct(run.rt, a, b, UNKNOWN);
    return value === BAIL ? run.complete(byMeta(run.rt, a, b, UNKNOWN)) : value;
  };
}

function unary(direct: typeof operators.negate, byMeta: typeof meta.negateMeta) {
  return (run: Evaluation, a: LuaValue): LuaValue => {
    const value = direct(run.rt, a, UNKNOWN);
    return value === BAIL ? run.complete(byMeta(run.rt, a, UNKNOWN)) : value;
  };
}

function equal(run: Evaluation, a: LuaValue, b: LuaValue): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || !operators.takesEq(a, b)) return false;
  return run.complete(meta.equalMeta(run.rt, a, b, UNKNOWN));
}

const less = binary(operators.less, meta.lessMeta);
const lessEqual = binary(operators.lessEqual, meta.lessEqualMeta);

export const BINARY: Readonly<Record<BinaryOperator, Operation>> = {
  '+': arithmetic(0),
  '-': arithmetic(1),
  '*': arithmetic(2),
  '/': arithmetic(3),
  '%': arithmetic(4),
  '^': arithmetic(5),
  '..': binary(operators.concat, meta.concatMeta),
  '==': equal,
  '~=': (run, a, b) => !equal(run, a, b),
  '<': less,
  '<=': lessEqual,
  '>': (run, a, b) => less(run, b, a),
  '>=': (run, a, b) => lessEqual(run, b, a),
};

export const UNARY: Readonly<Record<Unary['operator'], ReturnType<typeof unary>>> = {
  '-': unary(operators.negate, meta.negateMeta),
  '#': unary(operators.lengthOf, meta.lengthMeta),
  not: (_, a) => !isTrue(a),
};
