/** The pure functions of APPLY and FILTER: math, strings, dates and geodistance. */
import { distance } from '../../../datastructs/geo/distance.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { checkLimit, LIMITS } from '../limits.js';
import { parsePoint } from '../shapes.js';
import { lowerCased, upperCased } from '../text/words.js';
import { numberOf, plain, textOf, type Value } from '../value.js';
import { parseTime } from './parse-time.js';
import { dayOfYear, formatTime } from './time.js';

type Entry = readonly [fewest: number, most: number, run: (...values: Value[]) => Value];

const SPLIT_MAX = 1024;

export function isTrue(value: Value | undefined): boolean {
  return Array.isArray(value) ? value.length > 0 : Boolean(plain(value ?? null));
}

export function needNumber(value: Value): number {
  const number = numberOf(value);
  if (Number.isNaN(number) && typeof value !== 'number')
    throw new ReplyError(`Error converting '${textOf(value).slice(0, 100)}' to number`);
  return number;
}

const math = (run: (n: number) => number): Entry => [1, 1, (value) => run(numberOf(value))];
const onText = (run: (text: string) => string): Entry => [
  1,
  1,
  (value) => (typeof value === 'string' ? run(value) : null),
];
/** Null would otherwise be read as its printed form, `(null)`. */
const unlessNull =
  (run: Entry[2]): Entry[2] =>
  (...values) =>
    values.includes(null) ? null : run(...values);
const roundedTo = (seconds: number) =>
  onDate((date) => Math.floor(date.getTime() / 1000 / seconds) * seconds);

function onDate(run: (date: Date) => Value): Entry {
  return [
    1,
    1,
    (value) => {
      const date = new Date(Math.floor(numberOf(value)) * 1000);
      return date.getTime() >= 0 ? run(date) : null;
    },
  ];
}

/** Unlike the other date functions, it takes times before 1970. */
function timefmt(value: Value, form: Value = '%FT%TZ'): Value {
  const date = new Date(Math.trunc(numberOf(value)) * 1000);
  if (Number.isNaN(date.getTime())) return null;
  if (typeof form !== 'string') throw new ReplyError('The format of timefmt() must be a string');
  return formatTime(date, form);
}

/** A negative offset counts from the end, and a negative length leaves out that many bytes there. */
function substr(value: Value, offset: Value, length: Value): string {
  const text = textOf(value);
  const start = Math.trunc(needNumber(offset));
  return (start < -text.length ? '' : text.slice(start)).slice(0, needNumber(length));
}

function contains(value: Value, part: Value): number {
  const text = textOf(value);
  const wanted = textOf(part);
  if (wanted === '') return text.length + 1;
  let count = 0;
  for (let at = text.indexOf(wanted); at >= 0; at = text.indexOf(wanted, at + 1)) count++;
  return count;
}

function format(...values: Value[]): string {
  const texts = values.map(textOf);
  checkLimit(
    'bytes in a computed text',
    texts.reduce((sum, { length }) => sum + length, 0),
  );
  return texts.shift()!.replace(/%.?/gs, (mark) => {
    if (mark === '%%') return '%';
    if (mark === '%') throw new ReplyError('Bad format string!');
    if (mark !== '%s') throw new ReplyError('Unknown format specifier passed');
    if (texts.length === 0) throw new ReplyError('Not enough arguments for format');
    return texts.shift()!;
  });
}

function split(value: Value, separators: Value = ',', blanks: Value = ' '): Value {
  const text = textOf(value);
  const ends = new Set(textOf(separators));
  const stripped = new Set(textOf(blanks));
  const parts: string[] = [];
  for (let at = 0; at < text.length && parts.length < SPLIT_MAX; at++) {
    let start = at;
    while (at < text.length && !ends.has(text[at])) at++;
    let end = at;
    while (start < end && stripped.has(text[start])) start++;
    while (start < end && stripped.has(text[end - 1])) end--;
    if (start < end) parts.push(text.slice(start, end));
  }
  return parts;
}

/** Each of the two points is either one string "lon,lat" or two numbers. */
function geodistance(...values: Value[]): number {
  const numbers = values.flatMap((value) => parsePoint(textOf(value)) ?? numberOf(value));
  if (numbers.length !== 4 || !numbers.every((n) => Math.abs(n) <= 180)) return Number.NaN;
  return Math.round(distance(numbers[0], numbers[1], numbers[2], numbers[3]) * 100) / 100;
}

export const FUNCTIONS: ReadonlyMap<string, Entry> = new Map(
  Object.entries<Entry>({
    log: math(Math.log),
    log2: math(Math.log2),
    exp: math(Math.exp),
    sqrt: math(Math.sqrt),
    abs: math(Math.abs),
    ceil: math(Math.ceil),
    floor: math(Math.floor),
    upper: onText(upperCased),
    lower: onText(lowerCased),
    substr: [3, 3, unlessNull(substr)],
    strlen: [1, 1, unlessNull((value) => textOf(value).length)],
    startswith: [
      2,
      2,
      unlessNull((value, start) => Number(textOf(value).startsWith(textOf(start)))),
    ],
    contains: [2, 2, unlessNull(contains)],
    format: [1, LIMITS['parts in an expression'], format],
    split: [1, 3, unlessNull(split)],
    to_number: [1, 1, needNumber],
    to_str: [1, 1, (value) => textOf(value ?? '')],
    timefmt: [1, 2, timefmt],
    parsetime: [2, 2, (text, form) => parseTime(textOf(text), textOf(form))],
    day: roundedTo(86_400),
    hour: roundedTo(3600),
    minute: roundedTo(60),
    month: onDate((date) => Date.UTC(date.getUTCFullYear(), date.getUTCMonth()) / 1000),
    dayofweek: onDate((date) => date.getUTCDay()),
    dayofmonth: onDate((date) => date.getUTCDate()),
    dayofyear: onDate(dayOfYear),
    monthofyear: onDate((date) => date.getUTCMonth()),
    year: onDate((date) => date.getUTCFullYear()),
    geodistance: [2, 4, geodistance],
  }),
);
