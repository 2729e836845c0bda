/**
 * What people mean who write a value in another way than Redis takes it. A guess is only shown, never
 * acted upon; whether it is a value that would be taken is for the caller to try (hints.ts).
 */
import { formatMemory } from '../../text/memory-units.js';
import { quoteBytes } from '../../text/quote.js';
import { bytesFromText } from './config-text.js';
import type { Guess, TimeUnit } from './directive.js';

const KB = 1024;
const MB = KB ** 2;
const SIZE = /^([\d.,_]+)\s*(?:([kmgt]?)(i?b?)|bytes?|(%))$/i;
const NUMBER = /^([\d.,_]+)\s*([a-zµ]*)[;,]?$/i;
/** Behind an IPv4 address or a name, or an IPv6 address in brackets. */
const PORT_BEHIND = /^\[?([^:\]]+|[^\]]+(?=\]))\]?:\d+$/;
const THOUSANDS = /[,_](?=\d{3}(?:\D|$))/g;
const POWERS: Readonly<Record<string, number>> = { '': 0, k: 1, m: 2, g: 3, t: 4 };
const YES = new Set(['true', 'on', '1', 'y', 'enable', 'enabled']);
const NO = new Set(['false', 'off', '0', 'n', 'none', 'disable', 'disabled']);
const NONE = new Set([...NO, 'no', 'never']);

const SIZE_RULE =
  'A size is a whole number with its unit right behind it: k, kb, m, mb, g or gb, or none for bytes.';
const SHARE_RULE = 'A size is an amount, not a share of the memory.';
const EMPTY_RULE = 'None is the empty text.';
const QUOTES_RULE = 'A value that has blanks in it stands in quotes.';
export const COMMENT_RULE = 'A comment stands in a line of its own.';
const NUMBER_RULE = 'It is a whole number, without a unit.';

/** Microseconds of each unit, and the words for it. */
const TIMES: readonly [micros: number, unit: TimeUnit | undefined, words: string][] = [
  [1, 'microseconds', 'us µs usec usecs microsecond microseconds'],
  [1e3, 'milliseconds', 'ms msec msecs millisecond milliseconds'],
  [1e6, 'seconds', 's sec secs second seconds'],
  [60e6, 'minutes', 'm min mins minute minutes'],
  [3600e6, undefined, 'h hour hours'],
  [86400e6, undefined, 'd day days'],
];

/** `1.5gb`, `1 gb`, `1GiB`, `2t`, `50%` @param totalBytes what a share is one of */
export function guessSize(args: readonly string[], totalBytes: number): Guess | undefined {
  const match = SIZE.exec(args.join(' '));
  if (match === null) return undefined;
  const [, digits = '', letter = '', rest = '', percent] = match;
  const count = plainNumber(digits);
  if (percent !== undefined) {
    const value = formatMemory(Math.floor((totalBytes * count) / 100 / MB) * MB);
    return { value, because: SHARE_RULE };
  }
  // Without its b, a unit counts in thousands.
  const base = letter !== '' && rest === '' ? 1000 : KB;
  const bytes = count * base ** POWERS[letter.toLowerCase()]!;
  if (!Number.isFinite(bytes)) return undefined;
  const step = bytes > MB && !Number.isInteger(count) ? MB : 1;
  return { value: formatMemory(Math.floor(bytes / step) * step), because: SIZE_RULE };
}

/** `30s`, `5 min`, `10k`, `1,000`, `6379;` @param unit what the number counts, if it is time */
export function guessNumber(
  args: readonly string[],
  unit: TimeUnit | undefined,
): Guess | undefined {
  const match = NUMBER.exec(args.join(' '));
  if (match === null) return undefined;
  const [, digits = '', suffix = ''] = match;
  const count = plainNumber(digits) * factorOf(suffix.toLowerCase(), unit);
  if (!Number.isFinite(count)) return undefined;
  const because = unit === undefined ? NUMBER_RULE : `It is a number of ${unit}, without a unit.`;
  return { value: String(Math.ceil(count)), because };
}

/** What a number is multiplied by for its suffix; NaN if that says nothing. */
function factorOf(suffix: string, unit: TimeUnit | undefined): number {
  if (suffix === '') return 1;
  if (unit === undefined) return { k: 1e3, m: 1e6 }[suffix] ?? Number.NaN;
  const micros = TIMES.find(([, , words]) => words.split(' ').includes(suffix))?.[0];
  const own = TIMES.find(([, name]) => name === unit)![0];
  return micros === undefined ? Number.NaN : micros / own;
}

/** `1,000` and `1_000` are a thousand, `1,5` is one and a half. */
function plainNumber(digits: string): number {
  return Number(digits.replace(THOUSANDS, '').replace(',', '.'));
}

/** `true`, `off`, `1` */
export function guessYesNo([word = '']: readonly string[]): Guess | undefined {
  if (YES.has(word.toLowerCase())) return { value: 'yes' };
  return NO.has(word.toLowerCase()) ? { value: 'no' } : undefined;
}

/** `off`, `none`: of what is a list, and empty then */
export function guessEmpty(args: readonly string[]): Guess | undefined {
  const isNone = args.length === 1 && NONE.has(args[0]!.toLowerCase());
  return isNone ? { value: '""', because: EMPTY_RULE } : undefined;
}

/** `127.0.0.1:6380`, `127.0.0.1, ::1`: addresses that hold something else as well */
export function guessAddresses(args: readonly string[]): Guess | undefined {
  const plain = args.flatMap((arg) => arg.split(',')).map((one) => one.replace(PORT_BEHIND, '$1'));
  const value = plain.filter((one) => one !== '').join(' ');
  return {
    value,
    because: 'Addresses stand there alone, with blanks between; port says the port.',
  };
}

/** Whether this is more than an address. */
export function isMoreThanAddress(text: string): boolean {
  return text.includes(',') || PORT_BEHIND.test(text);
}

/** A text with blanks in it, without its quotes; or none at all. */
export function guessText(args: readonly string[]): Guess {
  const value = quoteBytes(bytesFromText(args.join(' ')));
  if (args.length === 0) return { value, because: EMPTY_RULE };
  const mayBeComment = args.some((arg) => arg.startsWith('#'));
  return { value, because: mayBeComment ? `${QUOTES_RULE} ${COMMENT_RULE}` : QUOTES_RULE };
}

/** `allkeys_lru`, `every-sec` @param words those that are taken */
export function guessWord(args: readonly string[], words: readonly string[]): Guess | undefined {
  const value = nearest(args.join(''), words);
  return value === undefined ? undefined : { value };
}

/** The word that another one was most likely meant to be: other marks between, or a slip or two. */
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

/** A name without the marks between its words. */
export function bareLetters(word: string): string {
  return word.toLowerCase().replace(/[^a-z0-9]/g, '');
}

/** How many letters have to be put in, left out, replaced, or swapped with their neighbour. */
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
