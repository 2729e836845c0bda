/**
 * The form of an argument in a recording. Recordings are typed as strings, but text would lose the bytes
 * of a binary argument. So that is a Buffer, which also has the methods that only strings have.
 */

import { isUtf8 } from 'node:buffer';
import { ownBytes } from '../../datastructs/memory/own-bytes.js';

/** These convert `this` to a string. They are not enumerable, so the Buffer still equals a plain one. */
const STRING_METHODS: PropertyDescriptorMap = Object.fromEntries(
  Object.entries(Object.getOwnPropertyDescriptors(String.prototype)).filter(
    ([name]) => !(name in Buffer.prototype),
  ),
);

export function recordedWord(bytes: Uint8Array): string {
  const copy = ownBytes(bytes);
  const word: unknown = isUtf8(copy) ? String(copy) : Object.defineProperties(copy, STRING_METHODS);
  return word as string;
}
