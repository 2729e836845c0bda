/**
 * Copies of bytes that outlive the turn in which they are made.
 *
 * `Buffer.from`, `Buffer.concat` and `Buffer.allocUnsafe` cut a buffer of less than 32 KiB from a
 * slab of 64 KiB, which the whole process shares. A name of 10 bytes can so keep a slab alive,
 * which nothing counts. Turning the pool off would slow down every temporary buffer, and a library
 * must not do it to its host.
 */
import { copyBytes } from './move-bytes.js';

/** A copy of `len` bytes that shares its memory with no other buffer. */
export function ownBytes(bytes: Uint8Array, off = 0, len = bytes.length): Buffer {
  const copy = Buffer.allocUnsafeSlow(len);
  copyBytes(bytes, off, len, copy, 0);
  return copy;
}

/** Like `ownBytes`, for the characters of a latin1 string. */
export function ownLatin1(text: string): Buffer {
  const bytes = Buffer.allocUnsafeSlow(text.length);
  bytes.write(text, 'latin1');
  return bytes;
}

/** Like `ownBytes`, for bytes that nobody changes: it copies only what may be part of a slab. */
export function unpooled(bytes: Buffer): Buffer {
  return bytes.length < Buffer.poolSize / 2 ? ownBytes(bytes) : bytes;
}
