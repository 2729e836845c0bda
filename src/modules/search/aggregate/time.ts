/**
 * Formats and parses dates for timefmt() and parsetime(), in UTC, with the common conversions of
 * C's strftime.
 */

const MONTHS =
  'January February March April May June July August September October November December'.split(
    ' ',
  );
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
const SHORT_FOR: Record<string, string> = {
  F: '%Y-%m-%d',
  T: '%H:%M:%S',
  D: '%m/%d/%y',
  R: '%H:%M',
  c: '%a %b %e %H:%M:%S %Y',
};
const FORMAT_MAX = 1024;
const padded = (n: number, width = 2, fill = '0') => String(n).padStart(width, fill);

const LETTERS: Record<string, (date: Date) => string | number> = {
  Y: (date) => date.getUTCFullYear(),
  y: (date) => padded(date.getUTCFullYear() % 100),
  m: (date) => padded(date.getUTCMonth() + 1),
  d: (date) => padded(date.getUTCDate()),
  e: (date) => padded(date.getUTCDate(), 2, ' '),
  j: (date) => padded(dayOfYear(date) + 1, 3),
  H: (date) => padded(date.getUTCHours()),
  I: (date) => padded(date.getUTCHours() % 12 || 12),
  M: (date) => padded(date.getUTCMinutes()),
  S: (date) => padded(date.getUTCSeconds()),
  p: (date) => (date.getUTCHours() < 12 ? 'AM' : 'PM'),
  B: (date) => MONTHS[date.getUTCMonth()],
  b: (date) => MONTHS[date.getUTCMonth()].slice(0, 3),
  A: (date) => DAYS[date.getUTCDay()],
  a: (date) => DAYS[date.getUTCDay()].slice(0, 3),
  w: (date) => date.getUTCDay(),
  s: (date) => date.getTime() / 1000,
  z: () => '+0000',
  Z: () => 'GMT',
  '%': () => '%',
};

/** January 1 is day 0. */
export function dayOfYear(date: Date): number {
  return Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear())) / 86_400_000);
}

function partsOf(format: string): string[] {
  return (
    format.replace(/%(.)/g, (whole, letter) => SHORT_FOR[letter] ?? whole).match(/%?./gs) ?? []
  );
}

export function formatTime(date: Date, format: string): string | null {
  if (format.length > FORMAT_MAX) return null;
  return partsOf(format)
    .map((part) => LETTERS[part[1]]?.(date) ?? part)
    .join('');
}

/** @returns Unix time in seconds; null if the text does not match the format */
export function parseTime(text: string, format: string): number | null {
  if (format.length > FORMAT_MAX) return null;
  const found: Record<string, number> = { Y: 1900, m: 1, d: 1, H: 0, M: 0, S: 0 };
  let rest = text;
  for (const part of partsOf(format)) {
    const [first, letter] = part;
    let read: string | undefined;
    if (letter === undefined || letter === '%') read = rest[0] === first ? first : undefined;
    else if ('aAbB'.includes(letter)) {
      read = /^[a-z]{3,9}/i.exec(rest)?.[0].toLowerCase() ?? '?';
      if ('bB'.includes(letter))
        found.m = MONTHS.findIndex((name) => name.toLowerCase().startsWith(read!)) + 1;
    } else if ('YymdeHMS'.includes(letter)) {
      read = (letter === 'Y' ? /^\d{1,4}/ : /^ ?\d\d?/).exec(rest)?.[0];
      found[letter] = Number(read);
    }
    if (read === undefined) return null;
    rest = rest.slice(read.length);
  }
  const { Y, y, m, d, e = d, H, M, S } = found;
  if (m < 1 || m > 12 || e < 1 || e > 31 || H > 23 || M > 59 || S > 61) return null;
  return Date.UTC(y === undefined ? Y : y + (y < 69 ? 2000 : 1900), m - 1, e, H, M, S) / 1000;
}
