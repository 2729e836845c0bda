/**
 * The possible readings of a config line. The literal reading, which is Redis's, comes first. If it is
 * invalid, respd tolerates two things that Redis does not: a trailing comment, and Unicode characters that
 * look like spaces (text/lookalikes.ts).
 *
 *     port 7000 # for tests        after a number, "#" always starts a comment
 *     logfile a.log # for tests    after a string, a comment needs a space after its "#"
 *     logfile my #1.log            so this is a value with missing quotes
 *     requirepass a # b            passwords and users take no comment, so they are never truncated
 */
import { withPlainBlanks } from '../../text/lookalikes.js';
import { lineWords } from './config-lines.js';
import { findDirective } from './directives/index.js';

/** The minimum number of arguments before a comment: a name and a value. */
const COMPLETE_WORDS = 2;
/** Lines that are not directives, and may contain passwords or password hashes. */
const WITH_PASSWORDS: ReadonlySet<string> = new Set(['user', 'sentinel']);
const NEVER = /$^/;
const BEFORE_BLANK = /^#(?:[ \t]|$)/;
const ANY = /^#/;

/** One reading of a line. */
export interface Reading {
  readonly text: string;
  /** The trailing comment, including the whitespace before its `#`. */
  readonly comment: string;
}

/** All readings of a line that is not itself a comment, with the literal one first. */
export function readingsOf(line: string): Reading[] {
  const plain = withPlainBlanks(line);
  const texts = plain === line ? [line] : [line, plain];
  return texts.flatMap((text) => {
    const whole = { text, comment: '' };
    const parts = withoutComment(text);
    return parts.comment === '' ? [whole] : [whole, parts];
  });
}

/** Splits a line from its trailing comment. */
export function withoutComment(line: string): Reading {
  const start = commentStart(line);
  return start < 0
    ? { text: line, comment: '' }
    : { text: line.slice(0, start), comment: line.slice(start) };
}

/** The index of the whitespace before a trailing comment, or -1. */
function commentStart(line: string): number {
  const [name = ''] = line.split(/[ \t]/, 1);
  const form = commentForm(name.toLowerCase());
  for (const hash of unquotedHashes(line)) {
    if (!form.test(line.slice(hash))) continue;
    const before = line.slice(0, hash).trimEnd();
    const words = lineWords(before);
    return words !== undefined && words.length >= COMPLETE_WORDS ? before.length : -1;
  }
  return -1;
}

/** The pattern that starts a trailing comment for this directive. */
function commentForm(name: string): RegExp {
  if (WITH_PASSWORDS.has(name)) return NEVER;
  const directive = findDirective(name)?.directive;
  if (directive === undefined) return BEFORE_BLANK;
  if (directive.sensitive) return NEVER;
  return directive.kind.isFreeText ? BEFORE_BLANK : ANY;
}

/** Yields the index of each `#` that follows whitespace and is outside quotes. */
function* unquotedHashes(line: string): Iterable<number> {
  let quote = '';
  for (let at = 0; at < line.length; at++) {
    const character = line[at] as string;
    if (quote !== '') {
      if (character === '\\' && (quote === '"' || line[at + 1] === quote)) at++;
      else if (character === quote) quote = '';
    } else if (character === '"' || character === "'") {
      quote = character;
    } else if (character === '#' && /[ \t]/.test(line[at - 1] ?? '')) {
      yield at;
    }
  }
}
