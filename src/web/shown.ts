/**
 * Bytes in JSON. Keys and values are strings if they are valid UTF-8, and `{ "hex": … }` otherwise.
 * The web UI identifies a key by its bytes in base64url.
 */
import { TextDecoder } from 'node:util';
import type { Named, Shown } from './contract/common.js';

/** Longer members are truncated to this many bytes. */
export const MEMBER_SHOWN = 512;
const UTF8 = { fatal: true, ignoreBOM: true };

export function named(key: Buffer): Named {
  return { key: key.toString('base64url'), name: shown(key) };
}

export function shownShort(bytes: Buffer): Shown {
  if (bytes.length <= MEMBER_SHOWN) return shown(bytes);
  const head = shown(bytes.subarray(0, MEMBER_SHOWN), true);
  const more = `… (${bytes.length} bytes)`;
  return typeof head === 'string' ? head + more : { hex: head.hex + more };
}

/** @param isCut whether the bytes are truncated, in which case a partial character is dropped */
export function shown(bytes: Buffer, isCut = false): Shown {
  try {
    return new TextDecoder('utf-8', UTF8).decode(bytes, {
      stream: isCut,
    });
  } catch {
    return { hex: bytes.toString('hex') };
  }
}
