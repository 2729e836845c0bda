/**
 * The abstract syntax tree (AST) of a chunk. Names are already resolved to variables. Each node
 * that can fail carries the line that PUC Lua's code generator would give its instruction.
 */

/** A local variable. */
export interface Variable {
  readonly name: string;
  /** Unique within the chunk. */
  readonly id: number;
  readonly owner: FunctionNode;
  /** Its index among the variables of its function that are in scope. */
  readonly register: number;
  /** Whether a nested function captures it as an upvalue. */
  isCaptured: boolean;
  /** Whether it is reassigned after its declaration. */
  isAssigned: boolean;
  /** Whether a nested function does that. */
  isAssignedAsUpvalue: boolean;
  /** Whether it is referenced at all. */
  isUsed: boolean;
  /** Whether it can only hold numbers: see generate/numbers.ts. */
  isNumber: boolean;
}

export interface FunctionNode {
  readonly parent: FunctionNode | undefined;
  readonly parameters: Variable[];
  /** The variables of enclosing functions that it, or a function nested in it, uses. */
  readonly upvalues: Set<Variable>;
  /** The line of `function`; 0 for the main chunk. */
  readonly line: number;
  /** The line of its `end`; for the main chunk, the last line. */
  endLine: number;
  /** The most variables that are in scope at one time. */
  registers: number;
  isVararg: boolean;
  /** The implicit `arg` of a vararg function. It is nil if the function uses `...`. */
  arg: Variable | undefined;
  usesVararg: boolean;
  hasFunctions: boolean;
  hasLoops: boolean;
  body: Statement[];
}

/** A constant or variable, which PUC Lua loads with an instruction when it is used as a value. */
export type Loaded = (
  | { readonly kind: 'nil' | 'true' | 'false' }
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'string'; readonly value: string }
  | { readonly kind: 'local' | 'upvalue'; readonly variable: Variable }
) & {
  /** The line of that instruction; 0 if there is none. */
  line: number;
};

export type Expression =
  | Loaded
  | { readonly kind: 'vararg' }
  | { readonly kind: 'function'; readonly node: FunctionNode }
  | Global
  | Index
  | Call
  | Binary
  | Unary
  | { readonly kind: 'and' | 'or'; readonly left: Expression; readonly right: Expression }
  | TableNode
  | { readonly kind: 'paren'; readonly inner: Expression };

export function isLoaded(e: Expression): e is Loaded {
  switch (e.kind) {
    case 'nil':
    case 'true':
    case 'false':
    case 'number':
    case 'string':
    case 'local':
    case 'upvalue':
      return true;
    default:
      return false;
  }
}

/** Whether an expression may have any number of values. */
export function isMulti(e: Expression | undefined): e is Call | (Expression & { kind: 'vararg' }) {
  return e !== undefined && (e.kind === 'call' || e.kind === 'vararg');
}

/** Whether an expression is a local that a call may change. */
export function isSharedLocal(e: Expression): boolean {
  if (e.kind === 'paren') return isSharedLocal(e.inner);
  return e.kind === 'local' && e.variable.isAssignedAsUpvalue;
}

export interface Global {
  readonly kind: 'global';
  readonly name: string;
  line: number;
}
export interface Index {
  readonly kind: 'index';
  readonly object: Expression;
  readonly key: Expression;
  line: number;
}
export interface Call {
  readonly kind: 'call';
  readonly callee: Expression;
  /** The method name in `object:method()`, in which case `callee` is the object. */
  readonly method: string | undefined;
  readonly args: Expression[];
  readonly line: number;
  /** The line of the method lookup. */
  readonly methodLine: number;
}
export interface Binary {
  readonly kind: 'binary';
  readonly operator: BinaryOperator;
  readonly left: Expression;
  readonly right: Expression;
  line: number;
}
export interface Unary {
  readonly kind: 'unary';
  readonly operator: '-' | 'not' | '#';
  readonly operand: Expression;
  readonly line: number;
}
export interface TableNode {
  readonly kind: 'table';
  readonly items: TableItem[];
  readonly line: number;
}
/** An item of a table constructor. `key` is undefined for a positional item. */
export interface TableItem {
  readonly key: Expression | undefined;
  readonly value: Expression;
  readonly line: number;
}

export type BinaryOperator =
  '+' | '-' | '*' | '/' | '%' | '^' | '..' | '==' | '~=' | '<' | '<=' | '>' | '>=';

export type Statement =
  | {
      readonly kind: 'local';
      readonly variables: Variable[];
      readonly values: Expression[];
      readonly line: number;
    }
  | { readonly kind: 'localfunction'; readonly variable: Variable; readonly node: FunctionNode }
  | {
      readonly kind: 'assign';
      readonly targets: Expression[];
      readonly values: Expression[];
      readonly line: number;
    }
  | { readonly kind: 'call'; readonly call: Call }
  | { readonly kind: 'do'; readonly body: Statement[] }
  | ConditionLoop
  | {
      readonly kind: 'if';
      readonly clauses: { readonly condition: Expression; readonly body: Statement[] }[];
      readonly otherwise: Statement[] | undefined;
    }
  | NumericFor
  | GenericFor
  | { readonly kind: 'return'; readonly values: Expression[]; readonly line: number }
  | { readonly kind: 'break' };

export interface ConditionLoop {
  readonly kind: 'while' | 'repeat';
  readonly condition: Expression;
  readonly body: Statement[];
  /** The line of the backward jump: the last token of a `while` body or `until` condition. */
  readonly lastLine: number;
}
export interface NumericFor {
  readonly kind: 'numericfor';
  readonly variable: Variable;
  readonly from: Expression;
  readonly to: Expression;
  readonly step: Expression | undefined;
  readonly body: Statement[];
  readonly line: number;
}
export interface GenericFor {
  readonly kind: 'genericfor';
  readonly variables: Variable[];
  readonly values: Expression[];
  readonly body: Statement[];
  readonly line: number;
}
