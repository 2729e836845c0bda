/**
 * Guesses the intended value when a directive's value is written in a form that Redis rejects. A guess is
 * only shown to the user, and never applied. The caller checks that it is valid (hints.ts).
 */
import { formatMemory } from '../../text/memory-units.js';
import { quoteBytes } from '../../text/quote.js';
import { bytesFromText } from './config-text.js';
import type { Guess, TimeUnit } from './directive.js';

const KB = 1024;
const MB = KB ** 2;
const SIZE = /^([\d.,_]+)\s*(?:([kmgt]?)(i?b?)|bytes?|(%))$/i;
const NUMBER = /^([\d.,_]+)\s*([a-zµ]*)[;,]?$/i;
/** Matches `host:port`, where the host is an IPv4 address, a name, or an IPv6 address in brackets. */
const PORT_BEHIND = /^\[?([^:\]]+|[^\]]+(?=\]))\]?:\d+$/;
const THOUSANDS = /[,_](?=\d{3}(?:\D|$))/g;
const POWERS: Readonly<Record<string, number>> = { '': 0, k: 1, m: 2, g: 3, t: 4 };
const YES = new Set(['true', 'on', '1', 'y', 'enable', 'enabled']);
const NO = new Set(['false', 'off', '0', 'n', 'none', 'disable', 'disabled']);
const NONE = new Set([...NO, 'no', 'never']);

const SIZE_RULE =
  'A size is an integer directly followed by its unit: k, kb, m, mb, g or gb, or none for bytes.';
const SHARE_RULE = 'A size cannot be a percentage.';
const EMPTY_RULE = 'An empty string turns this off.';
const QUOTES_RULE = 'Quote a value that contains spaces.';
export const COMMENT_RULE = 'Put a comment on its own line.';
const NUMBER_RULE = 'The value is an integer, without a unit.';

/** Each time unit: its length in microseconds, and its spellings. */
const TIMES: readonly [micros: number, unit: TimeUnit | undefined, words: string][] = [
  [1, 'microseconds', 'us µs usec usecs microsecond microseconds'],
  [1e3, 'milliseconds', 'ms msec msecs millisecond milliseconds'],
  [1e6, 'seconds', 's sec secs second seconds'],
  [60e6, 'minutes', 'm min mins minute minutes'],
  [3600e6, undefined, 'h hour hours'],
  [86400e6, undefined, 'd day days'],
];

/**
 * Corrects sizes such as `1.5gb`, `1 gb`, `1GiB`, `2t` and `50%`.
 * @param totalBytes the amount that a percentage refers to
 */
export function guessSize(args: readonly string[], totalBytes: number): Guess | undefined {
  const match = SIZE.exec(args.join(' '));
  if (match === null) return undefined;
  const [, digits = '', letter = '', rest = '', percent] = match;
  const count = plainNumber(digits);
  if (percent !== undefined) {
    if (!Number.isFinite(totalBytes)) return undefined;
    const value = formatMemory(Math.floor((totalBytes * count) / 100 / MB) * MB);
    return { value, because: SHARE_RULE };
  }
  // A unit without "b" is a power of 1,000.
  const base = letter !== '' && rest === '' ? 1000 : KB;
  const bytes = count * base ** POWERS[letter.toLowerCase()]!;
  if (!Number.isFinite(bytes)) return undefined;
  const step = bytes > MB && !Number.isInteger(count) ? MB : 1;
  return { value: formatMemory(Math.floor(bytes / step) * step), because: SIZE_RULE };
}

/**
 * Corrects numbers such as `30s`, `5 min`, `10k`, `1,000` and `6379;`.
 * @param unit the directive's unit, if it is a duration
 */
export function guessNumber(
  args: readonly string[],
  unit: TimeUnit | undefined,
): Guess | undefined {
  const match = NUMBER.exec(args.join(' '));
  if (match === null) return undefined;
  const [, digits = '', suffix = ''] = match;
  const count = plainNumber(digits) * factorOf(suffix.toLowerCase(), unit);
  if (!Number.isFinite(count)) return undefined;
  const because =
    unit === undefined ? NUMBER_RULE : `The value is a number of ${unit}, without a unit.`;
  return { value: String(Math.ceil(count)), because };
}

/** The multiplier for a suffix, or NaN if the suffix is unknown. */
function factorOf(suffix: string, unit: TimeUnit | undefined): number {
  if (suffix === '') return 1;
  if (unit === undefined) return { k: 1e3, m: 1e6 }[suffix] ?? Number.NaN;
  const micros = TIMES.find(([, , words]) => words.split(' ').includes(suffix))?.[0];
  const own = TIMES.find(([, name]) => name === unit)![0];
  return micros === undefined ? Number.NaN : micros / own;
}

/** Parses a number with separators: `1,000` and `1_000` are 1000, and `1,5` is 1.5. */
function plainNumber(digits: string): number {
  return Number(digits.replace(THOUSANDS, '').replace(',', '.'));
}

/** Corrects booleans such as `true`, `off` and `1`. */
export function guessYesNo([word = '']: readonly string[]): Guess | undefined {
  if (YES.has(word.toLowerCase())) return { value: 'yes' };
  return NO.has(word.toLowerCase()) ? { value: 'no' } : undefined;
}

/** Corrects `off` or `none` to `""`, for a directive that takes a list. */
export function guessEmpty(args: readonly string[]): Guess | undefined {
  const isNone = args.length === 1 && NONE.has(args[0]!.toLowerCase());
  return isNone ? { value: '""', because: EMPTY_RULE } : undefined;
}

/** Corrects addresses that have a port or commas, such as `127.0.0.1:6380` and `127.0.0.1, ::1`. */
export function guessAddresses(args: readonly string[]): Guess | undefined {
  const plain = args.flatMap((arg) => arg.split(',')).map((one) => one.replace(PORT_BEHIND, '$1'));
  const value = plain.filter((one) => one !== '').join(' ');
  return {
    value,
    because: 'Separate addresses with spaces, and set the port with the port directive.',
  };
}

/** Whether an address has a port or a comma. */
export function isMoreThanAddress(text: string): boolean {
  return text.includes(',') || PORT_BEHIND.test(text);
}

/** Adds the missing quotes to a string that contains spaces or is empty. */
export function guessText(args: readonly string[]): Guess {
  const value = quoteBytes(bytesFromText(args.join(' ')));
  if (args.length === 0) return { value, because: EMPTY_RULE };
  const mayBeComment = args.some((arg) => arg.startsWith('#'));
  return { value, because: mayBeComment ? `${QUOTES_RULE} ${COMMENT_RULE}` : QUOTES_RULE };
}

/**
 * Corrects a misspelled keyword, such as `allkeys_lru` or `every-sec`.
 * @param words the valid keywords
 */
export function guessWord(args: readonly string[], words: readonly string[]): Guess | undefined {
  const value = nearest(args.join(''), words);
  return value === undefined ? undefined : { value };
}

/** The closest of `words`: equal apart from separators, a unique completion, or at most two typos away. */
export function nearest(given: string, words: readonly string[]): string | undefined {
  const bare = bareLetters(given);
  if (bare === '') return undefined;
  const same = words.find((word) => bareLetters(word) === bare);
  if (same !== undefined) return same;
  const longer = words.filter((word) => bareLetters(word).startsWith(bare));
  if (longer.length === 1) return longer[0];
  const slips = Math.min(2, Math.floor(bare.length / 4));
  let best: string | undefined;
  let fewest = slips + 1;
  for (const word of words) {
    const distance = editDistance(bare, bareLetters(word));
    if (distance >= fewest) continue;
    fewest = distance;
    best = word;
  }
  return best;
}

/** Lower-cases a name and removes its separators. */
export function bareLetters(word: string): string {
  return word.toLowerCase().replace(/[^a-z0-9]/g, '');
}

/** The number of insertions, deletions, substitutions and adjacent transpositions between two strings. */
function editDistance(a: string, b: string): number {
  let before: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = row[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swapped = isSwap ? before[j - 2]! + 1 : replaced;
      next.push(Math.min(replaced, swapped, row[j]! + 1, next[j - 1]! + 1));
    }
    before = row;
    row = next;
  }
  return row[b.length]!;
}
