/** The predicates of ARGREP. */

import type { ByteRange } from '../../datastructs/memory/byte-store.js';
import { sameBytes } from '../../datastructs/memory/move-bytes.js';
import type { Work } from '../../datastructs/work.js';
import { onDemand } from '../../platform/on-demand.js';
import { globMatch } from '../../text/glob.js';
import { regexTest } from './regex.js';

/** From this length on, a native search repays the view that it needs. */
const NATIVE_SEARCH = 96;
/** A regular expression like this is searched for as a substring. */
const LITERAL = /^[\w :/=-]+$/;
const LITERAL_MAX = 256;
const LOWER_CASE = new Uint8Array(256).map((_, b) => (b >= 0x41 && b <= 0x5a ? b | 0x20 : b));

/** The value is valid only until the test returns. */
export type Test = (value: ByteRange) => boolean | Work<boolean>;

export const PREDICATES = Object.entries<(pattern: Buffer, nocase: boolean) => Test>({
  EXACT(pattern, nocase) {
    const { length } = pattern;
    if (!nocase)
      return ({ buf, off, len }) => len === length && sameBytes(buf, off, pattern, 0, len);
    const wanted = lowerPattern(pattern);
    return (value) => value.len === length && sameBytes(lowered(value).buf, 0, wanted, 0, length);
  },
  MATCH: substringTest,
  GLOB:
    (pattern, nocase) =>
    ({ buf, off, len }) =>
      globMatch(pattern, buf, off, len, nocase),
  RE(pattern, nocase) {
    const isLiteral = pattern.length <= LITERAL_MAX && LITERAL.test(pattern.toString('latin1'));
    return isLiteral ? substringTest(pattern, nocase) : onDemand(regexTest)(pattern, nocase);
  },
});

function substringTest(pattern: Buffer, nocase: boolean): Test {
  const wanted = nocase ? lowerPattern(pattern) : pattern;
  return (value) => includes(nocase ? lowered(value) : value, wanted);
}

function includes({ buf, off, len }: ByteRange, pattern: Buffer): boolean {
  const { length } = pattern;
  if (length === 0) return true;
  if (len >= NATIVE_SEARCH)
    return Buffer.from(buf.buffer, buf.byteOffset + off, len).includes(pattern);
  const first = pattern[0]!;
  for (let at = off, last = off + len - length; at <= last; at++)
    if (buf[at] === first && sameBytes(buf, at, pattern, 0, length)) return true;
  return false;
}

function lowerPattern(pattern: Buffer): Buffer {
  return Buffer.from(pattern.map((byte) => LOWER_CASE[byte]!));
}

const SHORT_COPY = new Uint8Array(4096);

/** A copy in lower case at offset 0, which is valid until the next call. */
function lowered({ buf, off, len }: ByteRange): ByteRange {
  const copy = len <= SHORT_COPY.length ? SHORT_COPY : new Uint8Array(len);
  for (let i = 0; i < len; i++) copy[i] = LOWER_CASE[buf[off + i]!]!;
  return { buf: copy, off: 0, len };
}
