/**
 * Parses dates for parsetime(), with the conversions of glibc's strptime in the C locale. Each conversion
 * records a number under its letter, and the time is computed at the end. Text after the format is ignored.
 */
import { Scanner } from '../../../text/scanner.js';
import { CONVERSION, DAYS, FORMAT_MAX, MONTHS, SHORT_FOR } from './time.js';

const PART = new RegExp(`${CONVERSION.source}|.`, 'gs');
const SAME_AS: Record<string, string> = { e: 'd', k: 'H', l: 'I', A: 'a', B: 'b', P: 'p' };
const RANGES: Record<string, [min: number, max: number]> = {
  Y: [0, 9999],
  C: [0, 99],
  y: [0, 99],
  m: [1, 12],
  d: [1, 31],
  j: [1, 366],
  H: [0, 23],
  I: [1, 12],
  M: [0, 59],
  S: [0, 61],
  w: [0, 6],
  u: [1, 7],
  U: [0, 53],
  W: [0, 53],
  V: [0, 53],
  G: [0, 9999],
  g: [0, 99],
};
const NAMES: Record<string, RegExp[]> = {
  a: DAYS.map(namePattern),
  b: MONTHS.map(namePattern),
  p: ['AM', 'PM'].map(namePattern),
};

/** Matches a name or its first three letters. */
function namePattern(name: string): RegExp {
  return new RegExp(`${name}|${name.slice(0, 3)}`, 'iy');
}

class TimeScanner extends Scanner {
  readonly found: Partial<Record<string, number>> = {};

  /** @returns whether the text matches */
  read(format: string): boolean {
    for (const { 0: part, 3: letter } of format.matchAll(PART)) {
      if (this.isBlank(part.charCodeAt(0))) this.peek();
      else if (letter === undefined || letter === '%') {
        if (this.text[this.at++] !== part[0]) return false;
      } else if (!this.conversion(SAME_AS[letter] ?? letter)) return false;
    }
    return true;
  }

  protected isBlank(code: number): boolean {
    return code === 32 || (code >= 9 && code <= 13);
  }

  private conversion(letter: string): boolean {
    if (letter in SHORT_FOR) return this.read(SHORT_FOR[letter]);
    // The name of a time zone is ambiguous, so it is skipped.
    if (letter === 'Z') return this.match(/\S*/y) !== undefined;
    this.found[letter] = this.value(letter);
    return !Number.isNaN(this.found[letter]);
  }

  /** @returns NaN if the text does not match */
  private value(letter: string): number {
    if (letter in RANGES) return this.number(...RANGES[letter]);
    if (letter === 's') return Number(this.match(/\d+/y));
    if (letter === 'z') return this.offsetMinutes();
    const index = NAMES[letter]?.findIndex((name) => this.match(name));
    return index >= 0 ? index : Number.NaN;
  }

  /** Stops where any further digit would exceed `max`, so `%m%d` reads `41` as April 1. */
  private number(min: number, max: number): number {
    let n = Number.NaN;
    for (const digit of this.sees(/\d{1,4}/y)?.slice(0, String(max).length) ?? '') {
      if (n * 10 > max) break;
      n = (n || 0) * 10 + Number(digit);
      this.at++;
    }
    return n >= min && n <= max ? n : Number.NaN;
  }

  private offsetMinutes(): number {
    if (this.take('Z')) return 0;
    const text = this.match(/[-+]\d\d(?::?[0-5]\d|(?!:?\d))/y);
    const hhmm = Number(text?.replace(':', '').padEnd(5, '0'));
    return Math.trunc(hhmm / 100) * 60 + (hhmm % 100);
  }
}

/** The day of the year, from 1, that a week number and a weekday stand for. */
function dayInWeek(year: number, { U, W, V, a, u, w }: TimeScanner['found']): number | undefined {
  const week = U ?? W ?? V;
  if (week === undefined) return undefined;
  const startsOn = U === undefined ? 1 : 0;
  const newYear = new Date(new Date(0).setUTCFullYear(year)).getUTCDay();
  let daysBefore = (7 + startsOn - newYear) % 7;
  // The first ISO 8601 week is the one with January 4.
  if ((U ?? W) === undefined && daysBefore > 3) daysBefore -= 7;
  return daysBefore + (week - 1) * 7 + (((a ?? u ?? w ?? startsOn) + 7 - startsOn) % 7) + 1;
}

/** @returns Unix time in seconds; null if the text does not match the format */
export function parseTime(text: string, format: string): number | null {
  const scanner = new TimeScanner(text);
  if (format.length > FORMAT_MAX || !scanner.read(format)) return null;
  const { found } = scanner;
  if (found.s !== undefined) return found.s;
  const {
    C,
    g,
    y = g,
    b,
    m,
    d,
    j,
    I = 0,
    p = 0,
    H = (I % 12) + 12 * p,
    M = 0,
    S = 0,
    z = 0,
  } = found;
  const century = C ?? (y !== undefined && y < 69 ? 20 : 19);
  const year = found.Y ?? found.G ?? century * 100 + (y ?? 0);
  const yearDay = d === undefined ? (j ?? dayInWeek(year, found)) : undefined;
  const month = yearDay === undefined ? (b ?? (m ?? 1) - 1) : 0;
  const midnight = new Date(0).setUTCFullYear(year, month, yearDay ?? d ?? 1) / 1000;
  return midnight + H * 3600 + (M - z) * 60 + S;
}
