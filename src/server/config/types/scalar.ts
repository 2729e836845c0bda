/**
 * The kinds of directives with a single value: boolean, enum, integer, memory size, octal mode and string.
 * Each function builds a complete declaration from a default and the directive's properties, which keeps the
 * tables of directives short.
 *
 * The error texts match those of Redis's config.c, because CONFIG SET and startup errors include them.
 */
import { untilNul } from '../../../text/c-string.js';
import { narrow } from '../../../text/int64.js';
import { parseMemory } from '../../../text/memory-units.js';
import { quoteBytes } from '../../../text/quote.js';
import { LONG_MAX, looseOctal, memoryText, strictInteger, ULONG_MAX } from '../c-numbers.js';
import { bytesFromText } from '../config-text.js';
import {
  type Directive,
  type DirectiveFacts,
  type Guess,
  type Kind,
  Refusal,
} from '../directive.js';
import { guessNumber, guessSize, guessText, guessWord, guessYesNo } from '../guesses.js';
import { machineMemory } from '../machine-memory.js';

const same = <V>(a: V, b: V): boolean => a === b;
const itself = <V>(value: V): V => value;

// ---------------------------------------------------------------------------------- yes or no

export type YesNoNatural = boolean | 'yes' | 'no';

const YES_NO: Kind<boolean, boolean, YesNoNatural> = {
  title: 'yes or no',
  domain: { type: 'bool' },
  takesMany: false,
  parse(args) {
    const word = untilNul(args[0] as string).toLowerCase();
    if (word === 'yes') return true;
    return word === 'no' ? false : new Refusal("argument must be 'yes' or 'no'");
  },
  format: yesOrNo,
  rewrite: (stored, fallback) => [{ text: yesOrNo(stored), isNeeded: stored !== fallback }],
  equal: same,
  toValue: itself,
  argumentsOf: (natural) => [typeof natural === 'boolean' ? yesOrNo(natural) : natural],
  meant: guessYesNo,
};

function yesOrNo(value: boolean): string {
  return value ? 'yes' : 'no';
}

/** Declares a boolean directive: `yes` or `no`. */
export function yesNo(
  fallback: 'yes' | 'no',
  facts: DirectiveFacts,
): Directive<boolean, boolean, YesNoNatural> {
  return { kind: YES_NO, default: fallback === 'yes', ...facts };
}

/** Declares a boolean directive, off by default, that also takes more keywords. */
export function yesNoOr<const Word extends string>(
  words: readonly Word[],
  fallback: NoInfer<Word>,
  facts: DirectiveFacts,
): Directive<string, boolean | Word, YesNoNatural | Word> {
  const { kind } = oneOf<string>(['no', 'yes', ...words], fallback, facts);
  return {
    ...facts,
    default: fallback,
    kind: {
      ...kind,
      toValue: (stored) => words.find((word) => word === stored) ?? stored === 'yes',
      argumentsOf: (natural) => [typeof natural === 'boolean' ? yesOrNo(natural) : natural],
    },
  };
}

// ------------------------------------------------------------------------------ one of a list

/**
 * Declares an enum directive, whose keywords are case-insensitive.
 * @param synonyms maps additional keywords to the ones that they stand for
 * @param order the keywords as the error text lists them, if that includes synonyms
 */
export function oneOf<const Word extends string>(
  words: readonly Word[],
  fallback: NoInfer<Word>,
  facts: DirectiveFacts,
  synonyms: Readonly<Record<string, NoInfer<Word>>> = {},
  order: readonly string[] = words,
): Directive<Word> {
  const meaning = new Map<string, Word>([
    ...words.map((word): [string, Word] => [word, word]),
    ...Object.entries(synonyms),
  ]);
  const kind: Kind<Word> = {
    title: words.join(' | '),
    domain: { type: 'enum', values: [...new Set([...order, ...meaning.keys()])] },
    takesMany: false,
    parse: (args) => meaning.get(untilNul(args[0] as string).toLowerCase()) ?? notOneOf(order),
    format: itself,
    rewrite: (stored, standard) => [{ text: stored, isNeeded: stored !== standard }],
    equal: same,
    toValue: itself,
    argumentsOf: (natural) => [natural],
    meant: (args) => guessWord(args, order),
  };
  return { kind, default: fallback, ...facts };
}

/** The error for a value that is not one of the keywords. */
export function notOneOf(words: readonly string[]): Refusal {
  return new Refusal(`argument(s) must be one of the following: ${words.join(', ')}`);
}

// ------------------------------------------------------------------------------------ numbers

/** A numeric option of createServer: a number, or a string, which may have a unit where units are allowed. */
export type NumberNatural = number | string;
type NumberStored = number | bigint;
type NumberDirective = Directive<NumberStored, number, NumberNatural>;

interface NumberRule {
  readonly title: string;
  readonly min: NumberStored;
  readonly max: NumberStored;
  /**
   * At startup, a value beyond 63 bits becomes `max`. Up to respd 0.6.0 a size could wrap around
   * into the range, and such a file must still load.
   */
  readonly isSize?: true;
  /** A valid value outside this range is clamped to it. */
  readonly clampTo?: readonly [number, number];
  read(text: string): bigint | undefined;
  readonly unreadable: string;
  /** Formats a limit for the error text. */
  show(limit: bigint): string;
  format(stored: NumberStored): string;
  rewriteAs(stored: NumberStored): string;
  meant?(args: readonly string[]): Guess | undefined;
}

function numberKind(rule: NumberRule): Kind<NumberStored, number, NumberNatural> {
  return {
    title: rule.title,
    domain: { type: 'numeric', range: [String(rule.min), String(rule.max)] },
    takesMany: false,
    parse(args, { source }) {
      const read = rule.read(args[0] as string);
      if (read === undefined) return new Refusal(rule.unreadable);
      const refusal = outOfRange(read, rule);
      if (refusal && rule.isSize && source === 'startup' && read > LONG_MAX) return rule.max;
      return refusal ?? clamp(narrow(read), rule.clampTo);
    },
    format: rule.format,
    rewrite: (stored, fallback) => [
      { text: rule.rewriteAs(stored), isNeeded: stored !== fallback },
    ],
    equal: same,
    toValue: Number,
    argumentsOf: (natural) => [
      typeof natural === 'number' && Number.isInteger(natural)
        ? BigInt(natural).toString()
        : String(natural),
    ],
    meant: rule.meant,
  };
}

function outOfRange(value: bigint, rule: NumberRule): Refusal | undefined {
  const min = BigInt(rule.min);
  const max = BigInt(rule.max);
  if (value >= min && value <= max) return undefined;
  return new Refusal(`argument must be between ${rule.show(min)} and ${rule.show(max)} inclusive`);
}

function clamp(value: NumberStored, range: readonly [number, number] | undefined): NumberStored {
  if (range === undefined || typeof value === 'bigint') return value;
  return Math.min(Math.max(value, range[0]), range[1]);
}

const decimal = (value: NumberStored | bigint): string => `${value}`;

interface Limits {
  readonly min: NumberStored;
  readonly max: NumberStored;
  readonly clampTo?: readonly [number, number];
}

/** Declares an integer directive without a unit suffix. */
export function integer(limits: Limits, fallback: number, facts: DirectiveFacts): NumberDirective {
  const kind = numberKind({
    ...limits,
    title: 'number',
    read: strictInteger,
    unreadable: "argument couldn't be parsed into an integer",
    show: decimal,
    format: decimal,
    rewriteAs: decimal,
    meant: (args) => guessNumber(args, facts.unit),
  });
  return { kind, default: fallback, ...facts };
}

/** Like `integer`, but a value above 2^53 is a bigint instead of the nearest number. */
export function exactInteger(
  limits: Limits,
  fallback: number,
  facts: DirectiveFacts,
): Directive<NumberStored, NumberStored, NumberNatural> {
  const { kind } = integer(limits, fallback, facts);
  return { kind: { ...kind, toValue: itself }, default: fallback, ...facts };
}

/** Declares a directive that holds a size in bytes: `1000`, `64kb`, `100mb`, `1g`. */
export function memory(limits: Limits, fallback: number, facts: DirectiveFacts): NumberDirective {
  const kind = numberKind({
    ...limits,
    title: 'memory size',
    isSize: true,
    read: parseMemory,
    unreadable: 'argument must be a memory value',
    show: decimal,
    format: decimal,
    rewriteAs: memoryText,
    meant: meantSize,
  });
  return { kind, default: fallback, ...facts };
}

/**
 * Declares a directive that holds a memory size or a percentage of maxmemory. As in Redis, a percentage is
 * stored as a negative number: `5%` is -5.
 */
export function memoryOrPercent(
  limits: { readonly maxPercent: number; readonly max: NumberStored },
  fallback: number,
  facts: DirectiveFacts,
): NumberDirective {
  const sizes = numberKind({
    title: 'memory size or percentage',
    min: -limits.maxPercent,
    max: limits.max,
    isSize: true,
    read: readMemoryOrPercent,
    unreadable: 'argument must be a memory or percent value',
    show: decimal,
    format: (stored) => (stored < 0 ? `${-stored}%` : `${stored}`),
    rewriteAs: (stored) => (stored < 0 ? `${-stored}%` : memoryText(stored)),
    meant: meantSize,
  });
  const kind: Kind<NumberStored, number, NumberNatural> = {
    ...sizes,
    parse(args, context) {
      const read = readMemoryOrPercent(args[0] as string);
      if (read !== undefined && read < -BigInt(limits.maxPercent)) {
        return new Refusal(`percentage argument must be less or equal to ${limits.maxPercent}`);
      }
      return sizes.parse(args, context);
    },
  };
  return { kind, default: fallback, ...facts };
}

function meantSize(args: readonly string[]): Guess | undefined {
  return guessSize(args, machineMemory().usableBytes);
}

function readMemoryOrPercent(text: string): bigint | undefined {
  const bytes = parseMemory(text);
  if (bytes !== undefined) return bytes;
  const percent = text.endsWith('%') ? strictInteger(text.slice(0, -1)) : undefined;
  return percent !== undefined && percent >= 0n ? -percent : undefined;
}

/** Declares a directive that holds an octal file mode. */
export function octal(max: number, fallback: number, facts: DirectiveFacts): NumberDirective {
  const octalText = (value: NumberStored | bigint): string => value.toString(8);
  const digits = numberKind({
    title: 'octal number',
    min: 0,
    max,
    read: looseOctal,
    unreadable: "argument couldn't be parsed as an octal number",
    show: octalText,
    format: octalText,
    rewriteAs: octalText,
  });
  const kind: Kind<NumberStored, number, NumberNatural> = {
    ...digits,
    argumentsOf: (natural) => [typeof natural === 'number' ? natural.toString(8) : natural],
  };
  return { kind, default: fallback, ...facts };
}

/** The range of C's unsigned long long. */
export const ANY_SIZE: Limits = { min: 0, max: ULONG_MAX };

// --------------------------------------------------------------------------------------- text

interface TextRule {
  /** Validates a string, and returns Redis's error text if it is invalid. */
  check?(text: string, lookup: (name: string) => unknown): string | undefined;
}

/** Declares a string directive. The empty string is a valid value. */
export function text(
  fallback: string,
  facts: DirectiveFacts,
  rule: TextRule = {},
): Directive<string> {
  return { kind: textKind(rule, false), default: fallback, ...facts };
}

/** Declares an optional string directive. The empty string means unset. */
export function optionalText(facts: DirectiveFacts, rule: TextRule = {}): Directive<string> {
  return { kind: textKind(rule, true), default: '', ...facts };
}

/** Declares the directive that names the file of a secret (secret-files.ts). */
export function secretFile(secret: string): Directive<string> {
  return optionalText({
    about: `A file that holds the value of ${secret}. CONFIG REWRITE then omits that value.`,
    immutable: true,
    hidden: true,
  });
}

function textKind(rule: TextRule, emptyMeansUnset: boolean): Kind<string> {
  return {
    title: 'text',
    domain: { type: 'string' },
    takesMany: false,
    isFreeText: true,
    parse(args, context) {
      const given = args[0] as string;
      const wrong = rule.check?.(given, context.lookup);
      return wrong === undefined ? given : new Refusal(wrong);
    },
    format: itself,
    rewrite(stored, fallback) {
      if (emptyMeansUnset && stored === '') return [];
      return [{ text: quoteBytes(bytesFromText(stored)), isNeeded: stored !== fallback }];
    },
    equal: same,
    toValue: itself,
    argumentsOf: (natural) => [natural],
    meant: guessText,
  };
}
