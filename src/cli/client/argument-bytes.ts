/** Recovers the bytes of arguments that are not UTF-8, such as a binary key, pattern or password. */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';

export function textOrBytes(bytes: Buffer): string | Buffer {
  return isUtf8(bytes) ? String(bytes) : bytes;
}

/**
 * Node.js decodes the command line as UTF-8, and replaces other bytes with U+FFFD. Linux still has
 * the original bytes.
 * @param args the last arguments of the process
 */
export function originalBytes(args: readonly string[]): Buffer[] {
  const encoded = args.map((arg) => Buffer.from(arg));
  if (process.platform !== 'linux' || !args.some((arg) => arg.includes('\ufffd'))) return encoded;
  const originals = readFileSync('/proc/self/cmdline', 'latin1')
    .split('\0')
    .slice(-args.length - 1, -1)
    .map((arg) => Buffer.from(arg, 'latin1'));
  return args.every((arg, i) => String(originals[i]) === arg) ? originals : encoded;
}
