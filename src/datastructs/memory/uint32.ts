/** Unaligned little-endian 32-bit reads and writes. `readUint32` returns a signed value. */
import { viewOf } from './views.js';

export function readUint32(bytes: Uint8Array, at: number): number {
  const view = viewOf(bytes);
  if (view !== undefined) return view.getInt32(at, true);
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

export function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}
