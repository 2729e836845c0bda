/** The parsed replacement string of string.gsub: %0 is the match, %1 to %9 are its captures. */
import type { Matcher } from './pattern-matcher.js';

const ZERO = 48;
const NINE = 57;

/** The template part for %0, the whole match. */
const WHOLE = -1;

export class Template {
  /** Literal text, or the index of a capture. */
  private readonly parts: (string | number)[] = [];

  constructor(text: string) {
    let literal = '';
    let from = 0;
    for (let at = text.indexOf('%'); at >= 0; at = text.indexOf('%', from)) {
      literal += text.slice(from, at);
      const byte = text.charCodeAt(at + 1);
      if (byte >= ZERO && byte <= NINE) {
        if (literal !== '') this.parts.push(literal);
        literal = '';
        this.parts.push(byte - ZERO - 1);
      } else {
        // After a trailing %, PUC Lua reads the C string's terminating NUL as the escaped
        // character.
        literal += text[at + 1] ?? '\0';
      }
      from = at + 2;
    }
    literal += text.slice(from);
    if (literal !== '') this.parts.push(literal);
  }

  /** Expands the template for the matcher's current match. */
  fill(matcher: Matcher): string {
    let text = '';
    for (const part of this.parts) {
      if (typeof part === 'string') text += part;
      else text += part === WHOLE ? matcher.whole() : matcher.capture(part);
    }
    return text;
  }
}
