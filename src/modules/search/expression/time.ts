/** Formats dates for timefmt(), in UTC, as glibc's strftime does in the C locale. */

export const MONTHS =
  'January February March April May June July August September October November December'.split(
    ' ',
  );
export const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
export const SHORT_FOR: Record<string, string> = {
  F: '%Y-%m-%d',
  T: '%H:%M:%S',
  D: '%m/%d/%y',
  R: '%H:%M',
  r: '%I:%M:%S %p',
  x: '%m/%d/%y',
  X: '%H:%M:%S',
  h: '%b',
  n: '\n',
  t: '\t',
  c: '%a %b %e %H:%M:%S %Y',
};
/** The modifiers E and O select a locale's alternative forms, and the C locale has none. */
export const CONVERSION = /%([-_0^#]*)([1-9]\d*)?[EO]?(.?)/gs;
export const FORMAT_MAX = 1024;
const DAY_MS = 86_400_000;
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
  u: (date) => daysSinceMonday(date) + 1,
  U: (date) => weekOf(date, date.getUTCDay()),
  W: (date) => weekOf(date, daysSinceMonday(date)),
  V: (date) => padded(Math.floor(dayOfYear(thursdayOf(date)) / 7) + 1),
  G: (date) => thursdayOf(date).getUTCFullYear(),
  g: (date) => padded(thursdayOf(date).getUTCFullYear() % 100),
  C: (date) => Math.floor(date.getUTCFullYear() / 100),
  k: (date) => padded(date.getUTCHours(), 2, ' '),
  l: (date) => padded(date.getUTCHours() % 12 || 12, 2, ' '),
  P: (date) => (date.getUTCHours() < 12 ? 'am' : 'pm'),
  s: (date) => date.getTime() / 1000,
  z: () => '+0000',
  Z: () => 'GMT',
  '%': () => '%',
};

/** January 1 is day 0. */
export function dayOfYear(date: Date): number {
  return Math.floor((date.getTime() - new Date(0).setUTCFullYear(date.getUTCFullYear())) / DAY_MS);
}

function daysSinceMonday(date: Date): number {
  return (date.getUTCDay() + 6) % 7;
}

/** An ISO 8601 week belongs to the year of its Thursday. */
function thursdayOf(date: Date): Date {
  return new Date(date.getTime() + (3 - daysSinceMonday(date)) * DAY_MS);
}

/** The days before the first full week of the year are week 0. */
function weekOf(date: Date, dayOfWeek: number): string {
  return padded(Math.floor((dayOfYear(date) + 7 - dayOfWeek) / 7));
}

/** @returns null if the result is empty or too long */
export function formatTime(date: Date, format: string): string | null {
  if (format.length > FORMAT_MAX) return null;
  const result = format.replace(CONVERSION, (whole, flags: string, width, letter: string) => {
    const text =
      letter in SHORT_FOR ? formatTime(date, SHORT_FOR[letter]) : LETTERS[letter]?.(date);
    if (text === undefined) return whole;
    const least = Math.min(Number(width ?? 0), FORMAT_MAX);
    return withPadding(withCase(String(text), flags, letter), flags, least, letter);
  });
  return result !== '' && result.length < FORMAT_MAX ? result : null;
}

/** The flag `^` gives upper case, and `#` the opposite of a name's usual case. */
function withCase(text: string, flags: string, letter: string): string {
  const swaps = flags.includes('#');
  if (letter === 'P' || (swaps && 'pZ'.includes(letter))) return text.toLowerCase();
  return flags.includes('^') || (swaps && 'aAbBh'.includes(letter)) ? text.toUpperCase() : text;
}

/** The flag `-` removes the default padding of a number, and `_` and `0` choose the character. */
function withPadding(text: string, flags: string, width: number, letter: string): string {
  const isNumber = /^ ?\d+$/.test(text);
  const flag = flags.match(/[-_0]/g)?.at(-1) ?? (isNumber && !'ekls'.includes(letter) ? '0' : '_');
  const least = flag === '-' ? width : Math.max(width, text.length);
  return (isNumber ? String(Number(text)) : text).padStart(least, flag === '0' ? '0' : ' ');
}
