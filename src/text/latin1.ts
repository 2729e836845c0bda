/** Bytes as strings of one character each. */

/** Up to here, a loop over the characters costs less than a call of native code. */
const SHORT = 32;
/** Codes of the string that is being made, by its length. They mean nothing between calls. */
const CODES: readonly number[][] = Array.from({ length: SHORT + 1 }, (_, length) =>
  new Array<number>(length).fill(0),
);

/** The text at buf[at..at + length): as `buf.toString('latin1', …)`, in half the time if it is short. */
export function latin1Text(buf: Buffer, at: number, length: number): string {
  if (length > SHORT) return buf.toString('latin1', at, at + length);
  const codes = CODES[length]!;
  for (let i = 0; i < length; i++) codes[i] = buf[at + i]!;
  return String.fromCharCode(...codes);
}

/** Writes a text at buf[at..], where there must be room. */
export function writeLatin1(buf: Buffer, at: number, text: string): void {
  const { length } = text;
  if (length <= SHORT) for (let i = 0; i < length; i++) buf[at + i] = text.charCodeAt(i);
  else buf.write(text, at, length, 'latin1');
}
