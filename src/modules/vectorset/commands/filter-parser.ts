/**
 * Parses a FILTER expression into postfix steps with Dijkstra's shunting-yard algorithm, so nesting
 * needs no recursion.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import { Scanner } from '../../../text/scanner.js';
import { OPERATORS, type Operator, type Value } from './filter-operators.js';

export type Step = Operator | { readonly field: string } | { readonly value: Value };

const MAX_EXPRESSION_BYTES = 64 * 1024;
/** The limit on values, operators and parentheses together. */
const MAX_TOKENS = 4096;
const TOO_LONG = new ReplyError(
  `ERR FILTER expression is longer than ${MAX_EXPRESSION_BYTES} bytes or ${MAX_TOKENS} tokens`,
);

const FIELD = /\.[\w-]*/y;
const NUMBER = /-?\d(?:[\d.]|[eE][-+]?)*/y;
const STRING = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/sy;
const OPERATOR = /or|and|not|in|\|\||&&|\*\*|[<>!=]=|[-+*/%<>!]/y;
/** Redis reports an unknown word or operator at its end, so it is consumed first. */
const UNKNOWN = /[a-z+\-*%/!()<>=|&]*/iy;

/** @param text latin1 @throws ReplyError */
export function parseFilter(text: string): Step[] {
  if (text.length > MAX_EXPRESSION_BYTES) throw TOO_LONG;
  return new Parser(text).parse();
}

class Parser extends Scanner {
  private readonly steps: Step[] = [];
  private readonly waiting: (Operator | '(')[] = [];
  private tokens = 0;
  /** The stack depth after the steps so far; NaN once an operand was missing. */
  private depth = 0;
  private isAfterValue = false;

  parse(): Step[] {
    while (this.peek() !== '') this.isAfterValue = this.token();
    this.release(0);
    if (this.waiting.length > 0 || this.depth !== 1) throw this.error();
    return this.steps;
  }

  /** Parses one token. @returns whether it ends a value */
  private token(): boolean {
    if (++this.tokens > MAX_TOKENS) throw TOO_LONG;
    const operand = this.operand();
    if (operand !== undefined) {
      this.steps.push(operand);
      this.depth++;
      return true;
    }
    if (this.take(')')) {
      this.release(0);
      if (this.waiting.pop() === undefined) this.depth = NaN;
      return true;
    }
    this.waiting.push(this.take('(') ? '(' : this.operator());
    return false;
  }

  private operator(): Operator {
    const sign = this.match(OPERATOR);
    if (sign === undefined) {
      this.match(UNKNOWN);
      throw this.error();
    }
    const operator = OPERATORS[sign];
    this.release(operator.isFromRight ? operator.rank + 1 : operator.rank);
    return operator;
  }

  /** Emits the pending operators of at least this rank, back to the last parenthesis. */
  private release(rank: number): void {
    for (;;) {
      const top = this.waiting.at(-1);
      if (top === undefined || top === '(' || top.rank < rank) return;
      this.waiting.pop();
      this.steps.push(top);
      if (!top.isUnary) this.depth--;
      if (this.depth < 1) this.depth = NaN;
    }
  }

  private operand(): Step | undefined {
    if (this.isAfterValue && this.text[this.at] === '-') return undefined;
    const field = this.match(FIELD);
    if (field !== undefined) return { field: field.slice(1) };
    if (this.take('null')) return { value: null };
    const value = this.take('[') ? this.tuple() : this.scalar();
    return value === undefined ? undefined : { value };
  }

  private tuple(): Value[] {
    const items: Value[] = [];
    while (!this.take(']')) {
      if (++this.tokens > MAX_TOKENS) throw TOO_LONG;
      const item = this.scalar();
      if (item === undefined) throw this.error();
      items.push(item);
      if (!this.take(',') && this.text[this.at] !== ']') throw this.error();
    }
    return items;
  }

  private scalar(): Value | undefined {
    const digits = this.match(NUMBER);
    if (digits !== undefined) {
      if (Number.isNaN(Number(digits))) throw this.error();
      return Number(digits);
    }
    if (this.text[this.at] !== '"' && this.text[this.at] !== "'") return undefined;
    const quoted = this.match(STRING);
    if (quoted === undefined) throw this.error(0);
    return quoted.slice(1, -1).replace(/\\(.)/gs, '$1');
  }

  protected isBlank(code: number): boolean {
    return code === 32 || (code >= 9 && code <= 13);
  }

  private error(at = this.at): ReplyError {
    const rest = (this.text.slice(at) || this.text).replace(/[\r\n]/g, ' ');
    return new ReplyError(`ERR syntax error in FILTER expression near: ${rest}`);
  }
}
