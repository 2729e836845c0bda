/**
 * Lossless conversion between the bytes of a configuration value and a JavaScript string.
 *
 * Values in `config.values` are strings, but a password or file name may contain bytes that are not valid
 * UTF-8. Such a byte becomes a lone surrogate in U+DC80..U+DCFF, which valid UTF-8 never decodes to (Python's
 * "surrogateescape", PEP 383). So `bytesFromText(textFromBytes(b))` equals `b` for every `b`.
 */
import { isUtf8 } from 'node:buffer';

const ESCAPE_BASE = 0xdc00;
const LONGEST_SEQUENCE = 4;
const NOT_ASCII = /[\u0080-\uffff]/;
const HAS_ESCAPE = /[\u{dc80}-\u{dcff}]/u;

/** Decodes UTF-8, and escapes each invalid byte as a lone surrogate. */
export function textFromBytes(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (isUtf8(buffer)) return buffer.toString('utf8');
  let text = '';
  for (let at = 0; at < buffer.length;) {
    const length = sequenceLength(buffer, at);
    text +=
      length === 0
        ? String.fromCharCode(ESCAPE_BASE | (buffer[at] as number))
        : buffer.toString('utf8', at, at + length);
    at += length || 1;
  }
  return text;
}

/** The inverse of `textFromBytes`. Any other string is encoded as UTF-8. */
export function bytesFromText(text: string): Uint8Array {
  if (!HAS_ESCAPE.test(text)) return Buffer.from(text, 'utf8');
  const parts: Buffer[] = [];
  for (const character of text) {
    const code = character.codePointAt(0) as number;
    const escaped = code >= ESCAPE_BASE + 0x80 && code <= ESCAPE_BASE + 0xff;
    parts.push(escaped ? Buffer.from([code & 0xff]) : Buffer.from(character, 'utf8'));
  }
  return Buffer.concat(parts);
}

/** Decodes a Latin-1 string (one character per byte), the form in which command arguments arrive. */
export function fromLatin1(bytes: string): string {
  return NOT_ASCII.test(bytes) ? textFromBytes(Buffer.from(bytes, 'latin1')) : bytes;
}

/** Encodes a string as Latin-1 (one character per byte), the form that replies take. */
export function toLatin1(text: string): string {
  if (!NOT_ASCII.test(text)) return text;
  return Buffer.from(bytesFromText(text)).toString('latin1');
}

/** The length of the valid UTF-8 sequence at `at`, or 0 if there is none. */
function sequenceLength(buffer: Buffer, at: number): number {
  for (let length = 1; length <= LONGEST_SEQUENCE && at + length <= buffer.length; length++) {
    if (isUtf8(buffer.subarray(at, at + length))) return length;
  }
  return 0;
}
