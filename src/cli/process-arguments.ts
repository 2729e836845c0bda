/**
 * The arguments of this process as the operating system has them. They are the only source of bytes
 * that are not UTF-8, such as a binary key, and `ps` shows them to every user of the machine.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { withoutSecrets } from '../text/secrets.js';
import { programName, setName } from './process-name.js';

/** Kept, because a process title overwrites it. */
let commandLine: string | undefined;

/** Replaces what `ps` shows, if the arguments have a password. */
export function hideSecretArguments(): void {
  const args = process.argv.slice(1);
  const whole = args.join(' ');
  const shown = withoutSecrets(whole);
  if (shown === whole) return;
  originalBytes(args);
  process.title = shown;
  setName(programName(args[0]!));
}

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
  commandLine ??= readFileSync('/proc/self/cmdline', 'latin1');
  const originals = commandLine
    .split('\0')
    .slice(-args.length - 1, -1)
    .map((arg) => Buffer.from(arg, 'latin1'));
  return args.every((arg, i) => String(originals[i]) === arg) ? originals : encoded;
}
