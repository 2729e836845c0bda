/**
 * What an index remembers of each field of a document, so that an update can skip the fields that have not
 * changed. The states of one document are one blob:
 *
 *     fingerprint length | fingerprint | number of values | number of terms | term IDs | …     numbers are varints
 */
import { hash, randomBytes } from 'node:crypto';
import { lengthBytes, readLength, writeLength } from '../../../datastructs/block-lengths.js';
import type { Arena } from '../../../datastructs/memory/arena.js';
import {
  blobLength,
  blobStart,
  bytesOfText,
  newBlob,
  segmentOf,
  temporaryBytes,
  textAt,
} from './blobs.js';

export interface FieldState {
  readonly fingerprint: string;
  /** The number of its words, tags or other values. */
  readonly size: number;
  /** The terms that belong to this field alone: its tags, or the mark of INDEXMISSING. */
  readonly terms: number[];
}

const DIGEST_BYTES = 16;
const VARINT_BYTES = 5;
let secret: Buffer | undefined;

/**
 * A short value stands for itself. A longer one gets 128 bits of SHA-256, keyed with a secret so that a client
 * cannot search for a collision.
 * @param texts a hash field, or compact JSON texts, which have no line feed
 * @param settings whatever else decides how they are indexed
 */
export function fingerprintOf(texts: readonly string[], settings: string): string {
  if (texts.length === 0) return '';
  const text = `${settings}=${texts.length === 1 ? texts[0] : texts.join('\n')}`;
  if (text.length < DIGEST_BYTES) return text;
  secret ??= randomBytes(DIGEST_BYTES);
  const bytes = bytesOfText(text, secret.length);
  bytes.set(secret);
  const input = new Uint8Array(bytes.buffer, bytes.byteOffset, secret.length + text.length);
  return hash('sha256', input, 'binary').slice(0, DIGEST_BYTES);
}

/** @returns the address of a new blob */
export function writeStates(arena: Arena, states: readonly FieldState[]): number {
  let most = 0;
  for (const { terms } of states) most += DIGEST_BYTES + (3 + terms.length) * VARINT_BYTES;
  const bytes = temporaryBytes(most);
  let at = 0;
  for (const { fingerprint, size, terms } of states) {
    at = writeLength(bytes, at, fingerprint.length);
    for (let i = 0; i < fingerprint.length; i++) bytes[at++] = fingerprint.charCodeAt(i);
    at = writeLength(bytes, writeLength(bytes, at, size), terms.length);
    for (const term of terms) at = writeLength(bytes, at, term);
  }
  return newBlob(arena, bytes, at);
}

/** @returns the states by field number, without the fields that FT.ALTER has added since */
export function readStates(arena: Arena, address: number): FieldState[] {
  const bytes = segmentOf(arena, address);
  let at = blobStart(arena, address);
  const next = (): number => {
    const number = readLength(bytes, at);
    at += lengthBytes(number);
    return number;
  };
  const states: FieldState[] = [];
  for (const end = at + blobLength(arena, address); at < end;) {
    const length = next();
    const fingerprint = textAt(bytes, at, length);
    at += length;
    const size = next();
    const terms: number[] = [];
    for (let left = next(); left > 0; left--) terms.push(next());
    states.push({ fingerprint, size, terms });
  }
  return states;
}
