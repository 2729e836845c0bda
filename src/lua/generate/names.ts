/**
 * Names operands for error messages: "local 'x'", "field 'y'". PUC Lua derives the name from the
 * instruction that loaded the operand (getobjname in ldebug.c). The AST gives the same answer,
 * except where a constant decides an `and` or `or` and PUC Lua folds it away.
 */

import { untilNul } from '../../text/c-string.js';
import type { NameKind } from '../site.js';
import type { Call, Expression } from '../syntax/tree.js';

interface Name {
  kind: NameKind;
  name: string;
}

/** The kind and name that error messages use for an expression. */
function describe(start: Expression): Name {
  let e = start;
  for (let inner = sameAs(e); inner !== undefined; inner = sameAs(e)) e = inner;
  switch (e.kind) {
    case 'local':
    case 'upvalue':
      return { kind: e.kind, name: e.variable.name };
    case 'global':
      return { kind: 'global', name: e.name };
    case 'index':
      return { kind: 'field', name: constantKey(e.key) };
    default:
      return { kind: '', name: '' };
  }
}

function constantKey(key: Expression): string {
  let e = key;
  for (let inner = foldedInto(e); inner !== undefined; inner = foldedInto(e)) e = inner;
  return e.kind === 'string' ? untilNul(e.value) : '?';
}

/** What remains of an expression after constant folding; undefined if nothing folds. */
function foldedInto(e: Expression): Expression | undefined {
  if (e.kind === 'paren') return e.inner;
  if (e.kind === 'and' && isTrueConstant(e.left)) return e.right;
  const isDecided = e.kind === 'or' && (e.left.kind === 'nil' || e.left.kind === 'false');
  return isDecided ? e.right : undefined;
}

function isTrueConstant(start: Expression): boolean {
  let e = start;
  for (; e.kind === 'and'; e = e.left) if (!isTrueConstant(e.right)) return false;
  const inner = foldedInto(e);
  if (inner !== undefined) return isTrueConstant(inner);
  if (e.kind === 'unary' && e.operator === 'not') {
    return e.operand.kind === 'nil' || e.operand.kind === 'false';
  }
  return e.kind === 'string' || e.kind === 'true' || isNumeral(e);
}

/** Whether PUC Lua folds the expression to a numeric constant at compile time. */
function isNumeral(start: Expression): boolean {
  let e = start;
  for (; e.kind === 'binary'; e = e.left) {
    if (!'+-*/%^'.includes(e.operator) || !isNumeral(e.right)) return false;
    const divides = e.operator === '/' || e.operator === '%';
    if (divides && e.right.kind === 'number' && e.right.value === 0) return false;
  }
  if (e.kind === 'paren') return isNumeral(e.inner);
  if (e.kind === 'unary') return e.operator === '-' && isNumeral(e.operand);
  return e.kind === 'number';
}

/** The subexpression after which PUC Lua names the whole, if there is one: x in `1 and x`. */
function sameAs(e: Expression): Expression | undefined {
  if (e.kind === 'paren') return e.inner;
  if (e.kind === 'and') {
    if (isTrueConstant(e.left)) return e.right;
    return beginsWithJump(e.left, 'or') ? e.right : undefined;
  }
  if (e.kind === 'or') {
    if (e.left.kind === 'nil' || e.left.kind === 'false') return e.right;
    return beginsWithJump(e.left, 'and') ? e.right : undefined;
  }
  return undefined;
}

/**
 * Whether the first jump in the bytecode of `e` leads past `e`: in `p and q or r`, the jump after p
 * leads to r. PUC Lua follows jumps when it searches for the instruction that loaded a value, and
 * so finds r.
 */
function beginsWithJump(e: Expression, kind: 'and' | 'or'): boolean {
  let inner = e;
  while (inner.kind === 'paren') inner = inner.inner;
  if (inner.kind !== kind) return false;
  let first = inner.left;
  while (first.kind === 'paren') first = first.inner;
  return !WITHOUT_JUMP.has(first.kind);
}

/** Constants emit no jump here; for nested `and` or `or` operands the outcome is unknown. */
const WITHOUT_JUMP = new Set(['number', 'string', 'true', 'nil', 'false', 'and', 'or']);

/** The operand as error messages show it, such as "local 'x'"; '' if it has no name. */
export function title(e: Expression): string {
  return titleOf(describe(e));
}

/** How error messages name the function that a call refers to. */
export function describeCall({ callee, method }: Call): Name & { title: string } {
  const found: Name = method === undefined ? describe(callee) : { kind: 'method', name: method };
  return { kind: found.kind, name: found.name, title: titleOf(found) };
}

function titleOf({ kind, name }: Name): string {
  return kind === '' ? '' : `${kind} '${name}'`;
}
