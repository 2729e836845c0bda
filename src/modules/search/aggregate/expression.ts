/**
 * Compiles the expressions of APPLY and FILTER into closures that take a row. The parser uses
 * precedence climbing; `OPERATORS` has the precedences.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import { checkLimit } from '../limits.js';
import { QUOTED, QueryScanner, WORD } from '../scanner.js';
import { unescaped } from '../text/words.js';
import { compareValues, numberOf, type Value } from '../value.js';
import { FUNCTIONS, isTrue, needNumber } from './functions.js';

interface Properties {
  get(name: string): Value | undefined;
  matchedWords?(): string[];
}

type Evaluate = (row: Properties) => Value;
type Combine = (left: Evaluate, right: Evaluate) => Evaluate;

const arithmetic =
  (run: (a: number, b: number) => number): Combine =>
  (left, right) =>
  (row) => {
    const a = left(row);
    const b = right(row);
    return a === null || b === null ? null : run(needNumber(a), needNumber(b));
  };
/** A missing value compares as neither less than nor greater than a present one. */
const comparison =
  (holds: (order: number) => boolean): Combine =>
  (left, right) =>
  (row) => {
    const a = left(row);
    const b = right(row);
    return Number(holds((a === null) === (b === null) ? compareValues(a, b) : Number.NaN));
  };

const POWER = 6;
const OPERATORS: Record<string, [strength: number, Combine]> = {
  '||': [1, (left, right) => (row) => Number(isTrue(left(row)) || isTrue(right(row)))],
  '&&': [2, (left, right) => (row) => Number(isTrue(left(row)) && isTrue(right(row)))],
  '==': [3, comparison((order) => order === 0)],
  '!=': [3, comparison((order) => order !== 0)],
  '<': [3, comparison((order) => order < 0)],
  '<=': [3, comparison((order) => order <= 0)],
  '>': [3, comparison((order) => order > 0)],
  '>=': [3, comparison((order) => order >= 0)],
  '+': [4, arithmetic((a, b) => a + b)],
  '-': [4, arithmetic((a, b) => a - b)],
  '*': [5, arithmetic((a, b) => a * b)],
  '/': [5, arithmetic((a, b) => a / b)],
  '%': [5, arithmetic((a, b) => a % b)],
  '^': [POWER, arithmetic((a, b) => a ** b)],
};
const OPERATOR = /\|\||&&|[=!]=|[<>]=?|[-+*/%^]/y;
const NUMBER = /(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?|inf\b/iy;
const MATCHED_WORDS_MAX = 100;

export class Expression extends QueryScanner {
  readonly evaluate: Evaluate;
  /** The properties that the expression reads. */
  readonly properties = new Set<string>();
  parts = 0;

  constructor(text: string, params?: ReadonlyMap<string, string>) {
    super(text, params);
    this.evaluate = this.binary(1);
    if (this.peek() !== '') throw this.error();
  }

  private binary(weakest: number): Evaluate {
    return this.nested(() => {
      let left = this.operand();
      for (let operator = this.sees(OPERATOR); operator; operator = this.sees(OPERATOR)) {
        const [strength, combine] = OPERATORS[operator];
        if (strength < weakest) break;
        this.expect(operator);
        left = combine(left, this.binary(Math.min(strength + 1, POWER)));
      }
      return left;
    });
  }

  private operand(): Evaluate {
    checkLimit('parts in an expression', ++this.parts);
    const sign = this.match(/[-+!]/y);
    if (sign !== undefined) {
      const inner = this.binary(POWER + 1);
      return sign === '!'
        ? (row) => Number(!isTrue(inner(row)))
        : OPERATORS[sign][1](() => 0, inner);
    }
    if (this.take('(')) {
      const inner = this.binary(1);
      this.expect(')');
      return inner;
    }
    if (this.take('@')) {
      const name = unescaped(this.need(WORD));
      this.properties.add(name);
      return (row) => row.get(name) ?? null;
    }
    const constant = this.constant();
    return constant === undefined ? this.call(this.need(WORD).toLowerCase()) : () => constant;
  }

  private constant(): Value | undefined {
    if (this.take('$')) return this.param(this.need(WORD));
    if (this.sees(NUMBER)) return numberOf(this.need(NUMBER));
    if (this.sees(QUOTED)) return unescaped(this.need(QUOTED).slice(1, -1));
    return this.match(/null\b/iy) ? null : undefined;
  }

  private call(name: string): Evaluate {
    if (!this.take('(')) throw new ReplyError(`Unknown symbol '${name}'`);
    const args: Evaluate[] = [];
    while (!this.take(')')) {
      if (args.length > 0) this.expect(',');
      args.push(this.binary(1));
    }
    const taking = (fewest: number, most: number, evaluate: Evaluate) => {
      if (args.length >= fewest && args.length <= most) return evaluate;
      const wanted = fewest === most ? most : `between ${fewest} and ${most}`;
      throw new ReplyError(
        `Function '${name}' expects ${wanted} arguments, but got ${args.length}`,
      );
    };
    const [first] = args;
    if (name === 'exists') return taking(1, 1, (row) => Number(first(row) !== null));
    if (name === 'case') return taking(3, 3, (row) => args[isTrue(first(row)) ? 1 : 2](row));
    if (name === 'matched_terms')
      return taking(
        0,
        1,
        (row) => row.matchedWords?.().slice(0, numberOf(first?.(row)) || MATCHED_WORDS_MAX) ?? null,
      );
    const entry = FUNCTIONS.get(name);
    if (entry === undefined) throw new ReplyError(`Unknown function name '${name}'`);
    const [fewest, most, run] = entry;
    return taking(fewest, most, (row) => run(...args.map((arg) => arg(row))));
  }
}
