/** The form of an argument in a recording. */
import { isUtf8 } from 'node:buffer';
import { ownBytes } from '../../datastructs/memory/own-bytes.js';

/** A binary argument is a Buffer, because text would lose its bytes. As for replies, the declared type omits that case. */
export function recordedWord(bytes: Uint8Array): string {
  const copy = ownBytes(bytes);
  return isUtf8(copy) ? String(copy) : (copy as unknown as string);
}
