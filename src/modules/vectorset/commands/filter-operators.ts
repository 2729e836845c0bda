/** The values and operators of a FILTER expression. Strings are latin1. */

/** A boolean counts as 1 or 0. */
export type Value = number | boolean | string | null | readonly Value[];

export interface Operator {
  /** The precedence: a higher rank binds more tightly. */
  readonly rank: number;
  readonly isFromRight?: boolean;
  readonly isUnary?: boolean;
  apply(a: Value, b: Value): Value;
}

/** A longer string is not converted to a number. */
const MAX_NUMBER_LENGTH = 255;

export function isTrue(value: Value): boolean {
  return value !== 0 && value !== false && value !== '' && value !== null;
}

function numberIn(text: string): number {
  return text.length > MAX_NUMBER_LENGTH || !/\S$/.test(text) ? NaN : Number(text);
}

function toNumber(value: Value): number {
  if (typeof value === 'string') return numberIn(value) || 0;
  return typeof value === 'object' ? 0 : Number(value);
}

function equals(a: Value, b: Value): boolean {
  if (a === null || b === null || (typeof a === 'string' && typeof b === 'string')) return a === b;
  return toNumber(a) === toNumber(b);
}

function isIn(a: Value, b: Value): boolean {
  if (Array.isArray(b)) return b.some((item) => equals(a, item));
  return typeof a === 'string' && typeof b === 'string' && b.includes(a);
}

function isWord(value: Value): value is string {
  return typeof value === 'string' && Number.isNaN(numberIn(value));
}

function comparison(holds: (a: number | string, b: number | string) => boolean): Operator {
  return {
    rank: 3,
    apply: (a, b) => (isWord(a) && isWord(b) ? holds(a, b) : holds(toNumber(a), toNumber(b))),
  };
}

function arithmetic(rank: number, result: (a: number, b: number) => number): Operator {
  return { rank, apply: (a, b) => result(toNumber(a), toNumber(b)) };
}

const OR: Operator = { rank: 1, apply: (a, b) => isTrue(a) || isTrue(b) };
const AND: Operator = { rank: 2, apply: (a, b) => isTrue(a) && isTrue(b) };
const NOT: Operator = { rank: 7, isUnary: true, isFromRight: true, apply: (a) => !isTrue(a) };

export const OPERATORS: Readonly<Record<string, Operator>> = {
  or: OR,
  '||': OR,
  and: AND,
  '&&': AND,
  '>': comparison((a, b) => a > b),
  '>=': comparison((a, b) => a >= b),
  '<': comparison((a, b) => a < b),
  '<=': comparison((a, b) => a <= b),
  '==': { rank: 3, apply: equals },
  '!=': { rank: 3, apply: (a, b) => !equals(a, b) },
  in: { rank: 3, apply: isIn },
  '+': arithmetic(4, (a, b) => a + b),
  '-': arithmetic(4, (a, b) => a - b),
  '*': arithmetic(5, (a, b) => a * b),
  '/': arithmetic(5, (a, b) => a / b),
  '%': arithmetic(5, (a, b) => a % b),
  '**': { ...arithmetic(6, (a, b) => a ** b), isFromRight: true },
  not: NOT,
  '!': NOT,
};
