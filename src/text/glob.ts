/**
 * Glob matching on bytes, for KEYS, SCAN MATCH, PSUBSCRIBE, CONFIG GET and ACL key patterns.
 *
 *     *       zero or more bytes             [abc]   one of these bytes
 *     ?       any one byte                   [a-z]   a range (bounds in either order)
 *     \x      the literal byte x             [^a-z]  any byte except these
 *
 * Every element except `*` consumes exactly one byte. When an element fails, it is therefore enough
 * to backtrack to the most recent star and advance it by one byte; an earlier star could match
 * nothing that this one cannot. The matcher needs only two cursors and one backtrack point, and its
 * worst case is pattern length times string length.
 *
 * Redis's corner cases (stringmatchlen in util.c) are preserved, because ACL rules and clients
 * depend on exactly what matches:
 *
 * - A `[` without `]` takes the rest of the pattern as its members.
 * - A `]` right after `[` or `[^` closes the class: `[]` matches nothing, and `[^]` any byte.
 * - `[a-]` is a range from `a` to `]`, and the class continues after it.
 * - Bytes are signed in ranges, so 0x80 to 0xff sort before 0x00 (with nocase, only 0xff does).
 * - nocase folds ASCII letters, and folds a range's bounds after ordering them. An escaped member
 *   of a class is not folded.
 * - A trailing backslash is a literal backslash.
 * - The empty string matches only the empty pattern, not even `*`.
 * - A pattern with more than 1000 separate non-trailing stars matches nothing.
 */

const STAR = 42;
const QUESTION = 63;
const OPEN = 91;
const BACKSLASH = 92;
const CLOSE = 93;
const CARET = 94;
const DASH = 45;

/** Redis's limit on nested stars, which protects its stack. */
const MAX_STARS = 1000;

/** Converts an ASCII letter to lower case. */
function lower(byte: number): number {
  return byte >= 65 && byte <= 90 ? byte + 32 : byte;
}

/**
 * Whether the pattern matches the whole string. Allocates nothing, and takes at most pattern length
 * times string length steps.
 * @param tOff the offset of the string in `text`
 * @param tLen its length in bytes
 * @param nocase whether to ignore the case of ASCII letters
 */
export function globMatch(
  pattern: Uint8Array,
  text: Uint8Array,
  tOff: number,
  tLen: number,
  nocase = false,
): boolean {
  const pEnd = pattern.length;
  const tEnd = tOff + tLen;
  if (tLen === 0) return pEnd === 0;
  let p = 0;
  let t = tOff;
  let stars = 0;
  // The backtrack point: the element after the last star, and where in the text it was last tried.
  let retryPattern = -1;
  let retryText = 0;
  while (t < tEnd) {
    if (p < pEnd && pattern[p] === STAR) {
      p = skipStars(pattern, p);
      if (p === pEnd) return true;
      if (++stars > MAX_STARS) return false;
      retryPattern = p;
      retryText = t;
      continue;
    }
    const next = p < pEnd ? matchElement(pattern, p, text[t]!, nocase) : -1;
    if (next >= 0) {
      p = next;
      t++;
    } else {
      if (retryPattern < 0) return false;
      p = retryPattern;
      t = ++retryText;
    }
  }
  return skipStars(pattern, p) === pEnd;
}

/** The first position at or after `at` that is not a star. */
function skipStars(pattern: Uint8Array, at: number): number {
  let p = at;
  while (p < pattern.length && pattern[p] === STAR) p++;
  return p;
}

/**
 * Matches one byte against the element at `p`, which is not a star.
 * @returns the position after the element, or -1 if the byte does not match
 */
function matchElement(pattern: Uint8Array, p: number, byte: number, nocase: boolean): number {
  const element = pattern[p]!;
  if (element === QUESTION) return p + 1;
  if (element === OPEN) return matchClass(pattern, p + 1, byte, nocase);
  const at = element === BACKSLASH && p + 1 < pattern.length ? p + 1 : p;
  const literal = pattern[at]!;
  if (literal === byte || (nocase && lower(literal) === lower(byte))) return at + 1;
  return -1;
}

/** Matches one byte against the class whose members begin at `start`; returns as matchElement. */
function matchClass(pattern: Uint8Array, start: number, byte: number, nocase: boolean): number {
  const end = pattern.length;
  const isNegated = start < end && pattern[start] === CARET;
  let p = isNegated ? start + 1 : start;
  let isMember = false;
  while (p < end && pattern[p] !== CLOSE) {
    const member = pattern[p]!;
    if (member === BACKSLASH && p + 1 < end) {
      if (pattern[p + 1] === byte) isMember = true;
      p += 2;
    } else if (p + 2 < end && pattern[p + 1] === DASH) {
      if (isInRange(member, pattern[p + 2]!, byte, nocase)) isMember = true;
      p += 3;
    } else {
      if (member === byte || (nocase && lower(member) === lower(byte))) isMember = true;
      p++;
    }
  }
  if (isMember === isNegated) return -1;
  return p < end ? p + 1 : end;
}

/** Whether a byte is within a range. The bounds may be in either order; all three are signed. */
function isInRange(one: number, other: number, byte: number, nocase: boolean): boolean {
  const a = (one << 24) >> 24;
  const b = (other << 24) >> 24;
  const value = (byte << 24) >> 24;
  const least = Math.min(a, b);
  const most = Math.max(a, b);
  if (!nocase) return value >= least && value <= most;
  const folded = lowerSigned(value);
  return folded >= lowerSigned(least) && folded <= lowerSigned(most);
}

/** glibc's tolower for a signed char: every value except -1 (EOF) becomes unsigned. */
function lowerSigned(value: number): number {
  return value < -1 ? value + 256 : lower(value);
}

/** Like globMatch, for latin1 strings such as the names of directives, commands and users. */
export function globMatchText(pattern: string, text: string, nocase = false): boolean {
  const bytes = Buffer.from(text, 'latin1');
  return globMatch(Buffer.from(pattern, 'latin1'), bytes, 0, bytes.length, nocase);
}

/**
 * Whether the pattern matches only itself, because it has no `*`, `?`, `[` or backslash. A lookup
 * can then replace a scan.
 */
export function isPlainPattern(pattern: Uint8Array): boolean {
  for (let i = 0; i < pattern.length; i++) {
    const byte = pattern[i]!;
    if (byte === STAR || byte === QUESTION || byte === OPEN || byte === BACKSLASH) return false;
  }
  return true;
}
