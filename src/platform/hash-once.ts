/** Hashes a short input, for which a Hash object or a Buffer would take longer than the hashing. */
import crypto from 'node:crypto';

/** @returns the digest as a latin1 string */
export function hashOnce(algorithm: 'sha1' | 'sha256', data: Uint8Array): string {
  // crypto.hash exists since Node.js 20.12.
  if (typeof crypto.hash === 'function') return crypto.hash(algorithm, data, 'binary');
  return crypto.createHash(algorithm).update(data).digest('binary');
}
