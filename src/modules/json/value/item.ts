/**
 * The packed form of JSON: its compact text, with length prefixes in place of the punctuation. It
 * is about as large as the text, and a value can be skipped without reading it.
 *
 *     item = head body
 *     head = ttt lllll                type and length of the body, up to 29
 *          | ttt 11110 + 2 bytes      arrays and objects use at least this, so they can grow in place
 *          | ttt 11111 + 4 bytes
 *
 * The body of a scalar is its text as JSON.GET prints it (a string without the quotes). So numbers
 * stay exact, and equal scalars have equal bytes. The body of an array is a sequence of items, and
 * so is that of an object: name, value, name, value.
 */
import { sameBytes } from '../../../datastructs/memory/move-bytes.js';
import { readUint32, writeUint32 } from '../../../datastructs/memory/uint32.js';

export const NULL = 0;
export const BOOLEAN = 1;
export const INTEGER = 2;
export const DOUBLE = 3;
export const STRING = 4;
export const ARRAY = 5;
export const OBJECT = 6;
export const TYPE_NAMES = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object'];

const TWO_BYTES = 30;
const FOUR_BYTES = 31;

/** The bytes from `start` up to `end`. */
export interface Span {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

export function typeAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! >> 5;
}

export function bodyAt(bytes: Uint8Array, at: number): number {
  const length = bytes[at]! & 31;
  return at + (length < TWO_BYTES ? 1 : length === TWO_BYTES ? 3 : 5);
}

export function endAt(bytes: Uint8Array, at: number): number {
  const length = bytes[at]! & 31;
  if (length < TWO_BYTES) return at + 1 + length;
  if (length === TWO_BYTES) return at + 3 + (bytes[at + 1]! | (bytes[at + 2]! << 8));
  return at + 5 + readUint32(bytes, at + 1);
}

/** @returns the offset after `count` items */
export function skipItems(bytes: Uint8Array, from: number, count: number): number {
  let at = from;
  for (let i = 0; i < count; i++) at = endAt(bytes, at);
  return at;
}

export function headBytes(type: number, length: number): number {
  if (length < TWO_BYTES && type < ARRAY) return 1;
  return length <= 0xffff ? 3 : 5;
}

/** @returns where the body begins */
export function writeHead(bytes: Uint8Array, at: number, type: number, length: number): number {
  const size = headBytes(type, length);
  if (size === 1) bytes[at] = (type << 5) | length;
  else if (size === 3) {
    bytes[at] = (type << 5) | TWO_BYTES;
    bytes[at + 1] = length;
    bytes[at + 2] = length >> 8;
  } else {
    bytes[at] = (type << 5) | FOUR_BYTES;
    writeUint32(bytes, at + 1, length);
  }
  return at + size;
}

/** Whether the item from `at` to `end` has this body. */
export function hasBody(bytes: Uint8Array, at: number, end: number, body: Span): boolean {
  const length = body.end - body.start;
  return (
    bytes[end - 1] === (length === 0 ? bytes[at] : body.bytes[body.end - 1]) &&
    end - length === bodyAt(bytes, at) &&
    sameBytes(bytes, end - length, body.bytes, body.start, length)
  );
}

/**
 * The length of the escape sequence or byte at `at` in a string's body: 1, 2 for `\n`, or 6 for
 * `\u0001`.
 */
export function escapedBytes(bytes: Uint8Array, at: number): number {
  if (bytes[at] !== 0x5c) return 1;
  return bytes[at + 1] === 0x75 ? 6 : 2;
}

/**
 * FNV-1a with a final mix. It is not keyed, so use it only where a collision costs no more than not
 * hashing.
 */
export function quickHash(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
  return hash ^ (hash >>> 13);
}

export function viewOf({ bytes, start, end }: Span): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start);
}
