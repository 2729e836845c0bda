/**
 * Effect analysis: decides which functions get a plain form in addition to the generator (see
 * call.ts).
 *
 * When a plain form bails out, the generator runs the function again from the start, so the plain
 * form must have had no side effect by then. The analysis walks the function backwards: once it has
 * passed an operation that may bail out, no earlier operation may have an effect.
 *
 *     function f(t, x)
 *       local y = x + 1        may need a metamethod: may bail out
 *       t.n = y                either bails out or has an effect
 *       return y               nothing after the effect can bail out, so f gets a plain form
 *     end
 *
 * A call can both bail out and have effects. If a later operation may bail out, the plain form
 * therefore calls only pure functions. Functions that contain loops or other functions get no plain
 * form.
 */
import type { Call, Expression, FunctionNode, Statement } from '../syntax/tree.js';
import { isConstant, isNumber } from './numbers.js';

export interface PlainForm {
  /** Whether the function has no side effects at all. */
  readonly isPure: boolean;
  /** Calls whose callee must be pure, which is checked at run time. */
  readonly pureCalls: ReadonlySet<Call>;
  readonly hasCalls: boolean;
}

/** Functions with more AST nodes get no plain form, because it doubles the code. */
const MAX_NODES = 400;

/** @returns undefined if the function cannot have a plain form */
export function findPlainForm(node: FunctionNode): PlainForm | undefined {
  if (node.hasLoops || node.hasFunctions) return undefined;
  const finder = new Finder();
  finder.visitAll(node.body);
  if (finder.fails || finder.nodes > MAX_NODES) return undefined;
  const { isPure, pureCalls, hasCalls } = finder;
  return { isPure, pureCalls, hasCalls };
}

/** Whether an operation is certain not to need a metamethod. */
function isSure(e: Expression & { kind: 'binary' }): boolean {
  if (e.operator === '==' || e.operator === '~=') {
    if (isConstant(e.left) || isConstant(e.right)) return true;
  }
  return isNumber(e.left) && isNumber(e.right) && e.operator !== '..';
}

class Finder {
  fails = false;
  isPure = true;
  hasCalls = false;
  nodes = 0;
  readonly pureCalls = new Set<Call>();
  /** Whether an operation after the current point may bail out. */
  private givesUpLater = false;

  visitAll(body: readonly Statement[]): void {
    for (let i = body.length - 1; i >= 0 && !this.isTooMuch(); i--) this.visit(body[i]);
  }

  private isTooMuch(): boolean {
    return this.fails || this.nodes > MAX_NODES;
  }

  private effect(): void {
    this.isPure = false;
    if (this.givesUpLater) this.fails = true;
  }

  private visit(statement: Statement): void {
    this.nodes++;
    switch (statement.kind) {
      case 'local':
        this.expressions(statement.values);
        break;
      case 'assign':
        for (const target of statement.targets) this.store(target);
        this.expressions(statement.values);
        for (const target of statement.targets) this.targetParts(target);
        break;
      case 'call':
        this.expression(statement.call);
        break;
      case 'do':
        this.visitAll(statement.body);
        break;
      case 'if':
        this.visitIf(statement);
        break;
      case 'return':
        this.givesUpLater = false;
        this.expressions(statement.values);
        break;
      default:
        this.fails = true;
    }
  }

  private visitIf(statement: Statement & { kind: 'if' }): void {
    const after = this.givesUpLater;
    this.visitAll(statement.otherwise ?? []);
    for (let i = statement.clauses.length - 1; i >= 0; i--) {
      const orElse = this.givesUpLater;
      this.givesUpLater = after;
      this.visitAll(statement.clauses[i].body);
      this.givesUpLater ||= orElse;
      this.expression(statement.clauses[i].condition);
    }
  }

  private store(target: Expression): void {
    if (target.kind === 'local') return;
    this.effect();
    if (target.kind !== 'upvalue') this.givesUpLater = true;
  }

  private targetParts(target: Expression): void {
    if (target.kind !== 'index') return;
    this.expression(target.key);
    this.expression(target.object);
  }

  private expressions(values: readonly Expression[]): void {
    for (let i = values.length - 1; i >= 0; i--) this.expression(values[i]);
  }

  private expression(start: Expression): void {
    for (let e: Expression | undefined = start; e !== undefined && !this.isTooMuch();) {
      e = this.step(e);
    }
  }

  /** @returns the subexpression that is evaluated first, for the caller to visit next */
  private step(e: Expression): Expression | undefined {
    this.nodes++;
    switch (e.kind) {
      case 'global':
        this.givesUpLater = true;
        return undefined;
      case 'index':
        this.givesUpLater = true;
        this.expression(e.key);
        return e.object;
      case 'call':
        this.call(e);
        return e.callee;
      case 'binary':
        if (!isSure(e)) this.givesUpLater = true;
        this.expression(e.right);
        return e.left;
      case 'and':
      case 'or':
        this.expression(e.right);
        return e.left;
      case 'unary':
        if (e.operator !== 'not' && !isNumber(e.operand)) this.givesUpLater = true;
        return e.operand;
      case 'paren':
        return e.inner;
      case 'table':
        for (let i = e.items.length - 1; i >= 0; i--) {
          this.expression(e.items[i].value);
          const { key } = e.items[i];
          if (key !== undefined) this.expression(key);
        }
        return undefined;
      default:
        return undefined;
    }
  }

  private call(call: Call): void {
    this.hasCalls = true;
    if (this.givesUpLater) this.pureCalls.add(call);
    else this.isPure = false;
    this.givesUpLater = true;
    this.expressions(call.args);
  }
}
