/**
 * Detects Unicode characters that look like ASCII ones, or are invisible. They get into a config
 * file or command when text is copied from a web page or word processor, and are hard to spot.
 */

/**
 * Unicode spaces that do not separate arguments, and zero-width characters. The last one is the
 * Latin-1 non-breaking space as config-text.ts represents it.
 */
const BLANKS = '\u00a0\u1680\u2000-\u200b\u2028\u2029\u202f\u205f\u2060\u3000\ufeff\udca0';
const ODD_BLANK = new RegExp(`[${BLANKS}]`, 'u');
const BLANKS_BEFORE = new RegExp(`^[ \\t${BLANKS}]+`, 'u');
/** Matches a quoted string, which is left unchanged, or an unusual space. */
const QUOTED_OR_BLANK = new RegExp(`"(?:\\\\.|[^"\\\\])*"|'(?:\\\\'|[^'])*'|[${BLANKS}]`, 'gu');
const OPENING_QUOTE = /^[\u2018-\u201f\u00ab]/;

const CONTROL = /(?![\t\n\r])\p{Cc}/u;

const KINDS: readonly [pattern: RegExp, name: string, plain: string][] = [
  [/[\u200b\u2060\ufeff]/, 'an invisible character', ''],
  [ODD_BLANK, 'a non-breaking space', 'a space'],
  [/[\u201c-\u201f\u00ab\u00bb]/, 'a typographic quote', '"'],
  [/[\u2018-\u201b]/, 'a typographic quote', "'"],
  [/[\u2010-\u2015\u2212]/, 'a typographic dash', '-'],
  [CONTROL, 'a control character', ''],
];

/** Describes a lookalike character for an error message. */
export interface Lookalike {
  /** For example `a non-breaking space (U+00A0)`. */
  readonly name: string;
  /** The suggested fix, for example `write a space there`. */
  readonly remedy: string;
}

/** Finds a lookalike character in a string. */
export function lookalikeIn(text: string): Lookalike | undefined {
  for (const [pattern, name, plain] of KINDS) {
    const found = pattern.exec(text)?.[0];
    if (found === undefined) continue;
    const code = found.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    const remedy = plain === '' ? 'delete it' : `replace it with ${plain}`;
    return { name: `${name} (U+${code})`, remedy };
  }
  return undefined;
}

/** A sentence for the error message about a rejected string, if it has a lookalike character. */
export function lookalikeAdvice(text: string): string | undefined {
  const odd = lookalikeIn(text);
  return odd && `It contains ${odd.name}, probably from copy and paste: ${odd.remedy}.`;
}

/** Whether a free-form value is probably a copy-and-paste mistake. */
export function isDoubtful(value: string): boolean {
  return ODD_BLANK.test(value) || OPENING_QUOTE.test(value);
}

/** Replaces each unusual space outside quotes with an ASCII space. */
export function withPlainBlanks(line: string): string {
  return line.replace(QUOTED_OR_BLANK, (found) => (found.length === 1 ? ' ' : found));
}

/** Removes leading spaces and tabs, including unusual spaces. */
export function withoutBlanksBefore(text: string): string {
  return text.replace(BLANKS_BEFORE, '');
}
