/**
 * What a line of a config file may mean. First as it stands, as Redis reads it. Where that makes no
 * sense, two things are forgiven that Redis does not forgive: a comment behind a directive, and
 * blanks that only look like some (text/lookalikes.ts).
 *
 *     port 7000 # for tests        a number is never followed by a "#"
 *     logfile a.log # for tests    in a free text, a comment has a blank behind its "#":
 *     logfile my #1.log            this is a value that lacks quotes
 *     requirepass a # b            passwords and users have no comments: nothing may be cut off
 */
import { withPlainBlanks } from '../../text/lookalikes.js';
import { lineWords } from './config-lines.js';
import { findDirective } from './directives/index.js';

/** Words that must stand before a comment: a name and a value. */
const COMPLETE_WORDS = 2;
/** Lines that are no directives, and hold passwords or their digests. */
const WITH_PASSWORDS: ReadonlySet<string> = new Set(['user', 'sentinel']);
const NEVER = /$^/;
const BEFORE_BLANK = /^#(?:[ \t]|$)/;
const ANY = /^#/;

/** One way to read a line. */
export interface Reading {
  readonly text: string;
  /** The comment behind it, with the blanks before its `#`. */
  readonly comment: string;
}

/** All ways to read a line that is no comment itself, the literal one first. */
export function readingsOf(line: string): Reading[] {
  const plain = withPlainBlanks(line);
  const texts = plain === line ? [line] : [line, plain];
  return texts.flatMap((text) => {
    const whole = { text, comment: '' };
    const parts = withoutComment(text);
    return parts.comment === '' ? [whole] : [whole, parts];
  });
}

/** The line and the comment behind it. */
export function withoutComment(line: string): Reading {
  const start = commentStart(line);
  return start < 0
    ? { text: line, comment: '' }
    : { text: line.slice(0, start), comment: line.slice(start) };
}

/** Where the blanks before a comment begin, or -1. */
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

/** What a comment behind this directive begins with. */
function commentForm(name: string): RegExp {
  if (WITH_PASSWORDS.has(name)) return NEVER;
  const directive = findDirective(name)?.directive;
  if (directive === undefined) return BEFORE_BLANK;
  if (directive.sensitive) return NEVER;
  return directive.kind.isFreeText ? BEFORE_BLANK : ANY;
}

/** Where a `#` stands behind a blank and outside of quotes. */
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
