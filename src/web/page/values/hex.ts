/** Converts values to bytes and hex digits, and formats them like `hexdump -C`. */
import type { Shown } from '../../contract/common.js';

const BYTES_PER_LINE = 16;

export function bytesOf(value: Shown): Uint8Array {
  if (typeof value === 'string') return new TextEncoder().encode(value);
  return Uint8Array.from(value.hex.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

export function hexOf(bytes: Uint8Array, separator = ''): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(separator);
}

/** @param from the offset of the first byte */
export function hexDump(bytes: Uint8Array, from: number): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += BYTES_PER_LINE) {
    const line = bytes.subarray(at, at + BYTES_PER_LINE);
    const offset = (from + at).toString(16).padStart(8, '0');
    const ascii = String.fromCharCode(...line).replace(/[^ -~]/g, '.');
    lines.push(`${offset}  ${hexOf(line, ' ').padEnd(3 * BYTES_PER_LINE)} |${ascii}|`);
  }
  return lines.join('\n');
}
