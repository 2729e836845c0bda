/**
 * Type inference: finds the variables that can only hold numbers, so that generated code can omit
 * their type checks.
 *
 *     local s = 0                a number
 *     for i = 1, n do            i: a number
 *       s = s + i * 2            number + number * number: s stays a number
 *     end
 *
 * The analysis is an optimistic fixed-point iteration. Every initialized variable is first assumed
 * to be a number; those that may be assigned anything else are then removed until nothing changes.
 */
import type { Expression, FunctionNode, Statement, TableItem, Variable } from '../syntax/tree.js';

interface Assignment {
  readonly variable: Variable;
  readonly value: Expression;
}

/** Sets `isNumber` on all variables of a chunk. */
export function findNumbers(main: FunctionNode): void {
  const found: Assignment[] = [];
  const others = new Set<Variable>();
  new Collector(found, others).visitFunction(main);
  for (const { variable } of found) variable.isNumber = !others.has(variable);
  for (let changed = true; changed;) {
    changed = false;
    for (const { variable, value } of found) {
      if (!variable.isNumber || isNumber(value)) continue;
      variable.isNumber = false;
      changed = true;
    }
  }
}

/** Whether an expression is certain to evaluate to a number. */
export function isNumber(start: Expression): boolean {
  // Iterate down the left spine instead of recursing, because sums can be very long.
  for (let e = start; ;) {
    switch (e.kind) {
      case 'number':
        return true;
      case 'local':
      case 'upvalue':
        return e.variable.isNumber;
      case 'paren':
        e = e.inner;
        break;
      case 'unary':
        if (e.operator !== '-') return false;
        e = e.operand;
        break;
      case 'binary':
        if (!keepsNumber(e)) return false;
        e = e.left;
        break;
      default:
        return false;
    }
  }
}

/** Whether an operation gives a number if its first operand is one. */
export function keepsNumber(e: Expression): boolean {
  return e.kind === 'binary' && '+-*/%^'.includes(e.operator) && isNumber(e.right);
}

/** Whether an expression is a literal: nil, true, false, a number or a string. */
export function isConstant({ kind }: Expression): boolean {
  return (
    kind === 'nil' || kind === 'true' || kind === 'false' || kind === 'number' || kind === 'string'
  );
}

class Collector {
  constructor(
    private readonly found: Assignment[],
    /** Variables that receive a value of unknown type. */
    private readonly others: Set<Variable>,
  ) {}

  visitFunction(node: FunctionNode): void {
    for (const parameter of node.parameters) this.others.add(parameter);
    if (node.arg !== undefined) this.others.add(node.arg);
    this.visitAll(node.body);
  }

  private visitAll(body: readonly Statement[]): void {
    for (const statement of body) this.visit(statement);
  }

  private visit(statement: Statement): void {
    switch (statement.kind) {
      case 'local':
        this.assign(statement.variables, statement.values);
        break;
      case 'localfunction':
        this.others.add(statement.variable);
        this.visitFunction(statement.node);
        break;
      case 'assign': {
        const variables = statement.targets.map((target) => {
          if (target.kind === 'local' || target.kind === 'upvalue') return target.variable;
          this.expression(target);
          return undefined;
        });
        this.assign(variables, statement.values);
        break;
      }
      case 'call':
        this.expression(statement.call);
        break;
      case 'do':
        this.visitAll(statement.body);
        break;
      case 'while':
      case 'repeat':
        this.expression(statement.condition);
        this.visitAll(statement.body);
        break;
      case 'if':
        for (const { condition, body } of statement.clauses) {
          this.expression(condition);
          this.visitAll(body);
        }
        this.visitAll(statement.otherwise ?? []);
        break;
      case 'numericfor':
        for (const e of [statement.from, statement.to, statement.step]) {
          if (e !== undefined) this.expression(e);
        }
        this.found.push({
          variable: statement.variable,
          value: { kind: 'number', value: 0, line: 0 },
        });
        this.visitAll(statement.body);
        break;
      case 'genericfor':
        this.expressions(statement.values);
        for (const variable of statement.variables) this.others.add(variable);
        this.visitAll(statement.body);
        break;
      case 'return':
        this.expressions(statement.values);
        break;
      case 'break':
        break;
    }
  }

  private assign(
    variables: readonly (Variable | undefined)[],
    values: readonly Expression[],
  ): void {
    this.expressions(values);
    variables.forEach((variable, i) => {
      if (variable === undefined) return;
      if (i < values.length) this.found.push({ variable, value: values[i] });
      else this.others.add(variable);
    });
  }

  private expressions(values: readonly Expression[]): void {
    for (const value of values) this.expression(value);
  }

  /** Expressions matter only for the functions nested in them. */
  private expression(start: Expression): void {
    for (let e: Expression | undefined = start; e !== undefined;) e = this.step(e);
  }

  /** @returns the left operand, which the caller visits in a loop because it may nest deeply */
  private step(e: Expression): Expression | undefined {
    switch (e.kind) {
      case 'function':
        this.visitFunction(e.node);
        return undefined;
      case 'index':
        this.expression(e.key);
        return e.object;
      case 'call':
        this.expressions(e.args);
        return e.callee;
      case 'and':
      case 'or':
      case 'binary':
        this.expression(e.right);
        return e.left;
      case 'unary':
        return e.operand;
      case 'paren':
        return e.inner;
      case 'table':
        this.items(e.items);
        return undefined;
      default:
        return undefined;
    }
  }

  private items(items: readonly TableItem[]): void {
    for (const { key, value } of items) {
      if (key !== undefined) this.expression(key);
      this.expression(value);
    }
  }
}
