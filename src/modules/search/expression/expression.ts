/**
 * Compiles the expressions of APPLY and FILTER into closures that take a row. The parser uses
 * precedence climbing; `OPERATORS` has the precedences.
 *
 * A missing property evaluates to `undefined`, which is not the value null. A comparison with it is
 * false, and so is `!=`. As the operand of anything else but `&&`, `||`, exists() and case(), it
 * makes the result missing too or, in the FILTER of FT.CREATE, rejects the document.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import { checkLimit } from '../limits.js';
import { QUOTED, QueryScanner, unescapedValue, WORD } from '../scanner.js';
import { unescaped } from '../text/words.js';
import { compareValues, numberOf, plain, type Value } from '../value.js';
import { FUNCTIONS, isTrue, needNumber } from './functions.js';

export interface Properties {
  get(name: string): Value | undefined;
  matchedWords?(): string[];
  /** What exists() reads, if `get` throws for a missing property. */
  readonly tested?: Properties;
}

type Evaluate = (row: Properties) => Value | undefined;
type Combine = (left: Evaluate, right: Evaluate) => Evaluate;

const NULL: Evaluate = () => null;
export const MISSING = new ReplyError('A property of the expression is missing');

const arithmetic =
  (run: (a: number, b: number) => number): Combine =>
  (left, right) =>
  (row) => {
    const a = left(row);
    const b = right(row);
    if (a === undefined || b === undefined) return undefined;
    return a === null || b === null ? null : run(needNumber(a), needNumber(b));
  };

/** @param orderOf returns NaN for values that are neither equal nor ordered */
function comparison(orderOf: typeof compareValues, holds: (order: number) => boolean): Combine {
  return (left, right) => {
    // `@a == NULL` is a test for a missing property.
    const missing = left === NULL || right === NULL ? null : undefined;
    const operand = (value: Value | undefined) => (value === undefined ? missing : plain(value));
    return (row) => {
      const a = operand(left(row));
      const b = operand(right(row));
      if (a === undefined || b === undefined) return 0;
      return Number(holds((a === null) === (b === null) ? orderOf(a, b) : Number.NaN));
    };
  };
}

/** @throws ReplyError if one value is a number and the other cannot be converted to one */
function strictOrder(a: Value, b: Value): number {
  if (typeof a !== 'number' && typeof b !== 'number') return compareValues(a, b);
  const x = needNumber(a);
  const y = needNumber(b);
  return x === y ? 0 : x - y;
}

/** C's pow, which unlike `**` gives 1 for `1 ^ nan` and `-1 ^ inf`. */
function power(a: number, b: number): number {
  return a === 1 || (a === -1 && Math.abs(b) === Infinity) ? 1 : a ** b;
}

const COMPARISON = 3;
const SUM = 4;
const POWER = 6;
const OPERATORS: Record<string, [strength: number, Combine]> = {
  '||': [1, (left, right) => (row) => Number(isTrue(left(row)) || isTrue(right(row)))],
  '&&': [2, (left, right) => (row) => Number(isTrue(left(row)) && isTrue(right(row)))],
  '==': [COMPARISON, comparison(compareValues, (order) => order === 0)],
  '!=': [COMPARISON, comparison(compareValues, (order) => order !== 0)],
  '<': [COMPARISON, comparison(strictOrder, (order) => order < 0)],
  '<=': [COMPARISON, comparison(strictOrder, (order) => order <= 0)],
  '>': [COMPARISON, comparison(strictOrder, (order) => order > 0)],
  '>=': [COMPARISON, comparison(strictOrder, (order) => order >= 0)],
  '+': [SUM, arithmetic((a, b) => a + b)],
  '-': [SUM, arithmetic((a, b) => a - b)],
  '*': [5, arithmetic((a, b) => a * b)],
  '/': [5, arithmetic((a, b) => a / b)],
  '%': [5, arithmetic((a, b) => a % b)],
  '^': [POWER, arithmetic(power)],
};
const OPERATOR = /\|\||&&|[=!]=|[<>]=?|[-+*/%^]/y;
const NUMBER = /(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?|inf\b/iy;
const MATCHED_WORDS_MAX = 100;

export class Expression extends QueryScanner {
  readonly evaluate: (row: Properties) => Value;
  /** The properties that the expression reads. */
  readonly properties = new Set<string>();
  readsMatchedWords = false;
  parts = 0;

  /** @param onMissing the result of computing with a missing property */
  constructor(
    text: string,
    params?: ReadonlyMap<string, string>,
    private readonly onMissing: 'error' | 'null' = 'error',
  ) {
    super(text, params);
    const root = this.binary(1);
    this.evaluate = (row) => root(row) ?? null;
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
        if (strength >= SUM) left = this.required(left);
      }
      return left;
    });
  }

  private required(inner: Evaluate): Evaluate {
    if (this.onMissing === 'null') return inner;
    return (row) => {
      const value = inner(row);
      if (value === undefined) throw MISSING;
      return value;
    };
  }

  /** Calls `run` unless an argument is missing. */
  private applied(run: (...values: Value[]) => Value, args: Evaluate[]): Evaluate {
    return this.required((row) => {
      const values = args.map((arg) => arg(row));
      return values.includes(undefined) ? undefined : run(...(values as Value[]).map(plain));
    });
  }

  private operand(): Evaluate {
    checkLimit('parts in an expression', ++this.parts);
    const sign = this.match(/[-+!]/y);
    if (sign !== undefined) {
      // `!` negates a whole comparison.
      const inner = this.binary(sign === '!' ? COMPARISON : POWER + 1);
      return sign === '!'
        ? this.applied((value) => Number(!isTrue(value)), [inner])
        : this.required(OPERATORS[sign][1](() => 0, inner));
    }
    if (this.take('(')) {
      const inner = this.binary(1);
      this.expect(')');
      return inner;
    }
    if (this.take('@')) {
      const name = unescaped(this.need(WORD));
      this.properties.add(name);
      return (row) => row.get(name);
    }
    if (this.match(/null\b/iy)) return NULL;
    const constant = this.constant();
    return constant === undefined ? this.call(this.need(WORD).toLowerCase()) : () => constant;
  }

  private constant(): Value | undefined {
    if (this.take('$')) return this.param(this.need(WORD));
    if (this.sees(NUMBER)) return numberOf(this.need(NUMBER));
    if (this.sees(QUOTED)) return unescapedValue(this.need(QUOTED).slice(1, -1));
    return undefined;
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
    if (name === 'exists')
      return taking(1, 1, (row) => Number((first(row.tested ?? row) ?? null) !== null));
    if (name === 'case') return taking(3, 3, (row) => args[isTrue(first(row)) ? 1 : 2](row));
    this.readsMatchedWords ||= name === 'matched_terms';
    if (name === 'matched_terms')
      return taking(0, 1, (row) => {
        const most = numberOf(first?.(row));
        const words = row.matchedWords?.().slice(0, most >= 1 ? most : MATCHED_WORDS_MAX);
        return words?.length ? words : null;
      });
    const entry = FUNCTIONS.get(name);
    if (entry === undefined) throw new ReplyError(`Unknown function name '${name}'`);
    const [fewest, most, run] = entry;
    return taking(fewest, most, this.applied(run, args));
  }
}
