/** Fast conversion between bytes and latin1 strings, which have one character per byte. */

/** Up to this length, a loop over the characters is faster than a native call. */
const SHORT = 32;
/** Scratch arrays of character codes, one for each string length. */
const CODES: readonly number[][] = Array.from({ length: SHORT + 1 }, (_, length) =>
  new Array<number>(length).fill(0),
);

/** Like `buf.toString('latin1', at, at + length)`, but twice as fast for short strings. */
export function latin1Text(buf: Buffer, at: number, length: number): string {
  if (length > SHORT) return buf.toString('latin1', at, at + length);
  const codes = CODES[length]!;
  for (let i = 0; i < length; i++) codes[i] = buf[at + i]!;
  return String.fromCharCode(...codes);
}

/** Writes a latin1 string at `at`. The buffer must be large enough. */
export function writeLatin1(buf: Buffer, at: number, text: string): void {
  const { length } = text;
  if (length <= SHORT) for (let i = 0; i < length; i++) buf[at + i] = text.charCodeAt(i);
  else buf.write(text, at, length, 'latin1');
}

/** Whether Node.js or V8 has refused to create a string of more than about 512 MiB. */
export function isStringTooLong(thrown: unknown): boolean {
  const error = thrown as NodeJS.ErrnoException | undefined;
  return error?.code === 'ERR_STRING_TOO_LONG' || error?.message === 'Invalid string length';
}
