/**
 * ACL key and channel patterns, prepared for matching.
 *
 * Most patterns are a literal name (`jobs`), a prefix (`cache:*`) or `*`. Those are compared byte
 * by byte, directly in the read buffer; all others go through the glob matcher.
 *
 *     ~cache:*      read and write          %R~cache:*    read only
 *     %W~cache:*    write only              &news.*       a channel
 *
 * As in all Redis globs, `*` does not match the empty name.
 */
import { ownLatin1 } from '../../datastructs/memory/own-bytes.js';
import { globMatch, isPlainPattern } from '../../text/glob.js';

/** Key permissions, as bits. */
export const Permission = { Read: 1, Write: 2, All: 3 } as const;

const STAR = 42;
// Shapes of patterns.
const PLAIN = 0;
const PREFIX = 1;
const GLOB = 2;

/** One glob pattern. */
export class Pattern {
  /** The pattern as written, in latin1. */
  readonly text: string;
  private readonly bytes: Buffer;
  private readonly shape: number;
  /** The length of the literal name or prefix, in bytes. */
  private readonly length: number;

  constructor(text: string) {
    this.text = text;
    this.bytes = ownLatin1(text);
    const { length } = this.bytes;
    const hasStarAtEnd = length > 0 && this.bytes[length - 1] === STAR;
    this.length = hasStarAtEnd ? length - 1 : length;
    if (!isPlainPattern(this.bytes.subarray(0, this.length))) this.shape = GLOB;
    else this.shape = hasStarAtEnd ? PREFIX : PLAIN;
  }

  /** Whether it matches `len` bytes of `buf`. Allocates nothing. */
  matches(buf: Uint8Array, off: number, len: number): boolean {
    const { bytes, length, shape } = this;
    if (shape === GLOB) return globMatch(bytes, buf, off, len);
    if (shape === PLAIN ? len !== length : len < length || len === 0) return false;
    for (let i = 0; i < length; i++) if (bytes[i] !== buf[off + i]) return false;
    return true;
  }

  /** Like `matches`, for a latin1 string. */
  matchesText(name: string): boolean {
    return this.matches(Buffer.from(name, 'latin1'), 0, name.length);
  }
}

/** A key pattern with the permissions that it grants. */
export class KeyPattern extends Pattern {
  /** @param permissions bits of Permission */
  constructor(
    text: string,
    readonly permissions: number,
  ) {
    super(text);
  }

  /** Whether the pattern is certain to match every key with this prefix. */
  covers(prefix: string): boolean {
    if (this.text === '*') return true;
    // The pattern must end in a `*` that is neither escaped nor in a character class.
    const isOpen = this.text.endsWith('*') && !/[[\\]/.test(this.text);
    return isOpen && this.matchesText(prefix);
  }

  /** The pattern as an ACL rule. */
  describe(): string {
    if (this.permissions === Permission.All) return `~${this.text}`;
    return this.permissions === Permission.Read ? `%R~${this.text}` : `%W~${this.text}`;
  }
}
