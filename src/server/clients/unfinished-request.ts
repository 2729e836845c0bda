/**
 * Computes `qbuf` and `argv-mem` in CLIENT LIST for an incomplete request.
 *
 * Redis moves each complete argument out of the query buffer (into `argv-mem`) and consumes the
 * length line of the current one, so `qbuf` is the received part of that argument. respd leaves all
 * bytes in place and runs the request from there, so it computes the split on demand.
 *
 *     *3\r\n $3\r\nSET\r\n $1\r\nk\r\n $1000000\r\n vvvvvv…
 *            |____arguments: 4 bytes_|            |______ the rest
 */

const CR = 13;
const LF = 10;
const STAR = 42;
const DOLLAR = 36;
/** A longer line cannot be a length line. */
const LINE_MAX = 32;
/** Bounds the time of CLIENT LIST, however many arguments a request has. */
const ARGUMENTS_MAX = 10_000;

export interface Unfinished {
  /** The size of the complete arguments. */
  readonly argumentBytes: number;
  /** The bytes after them, excluding the length line of the current argument. */
  readonly restBytes: number;
}

/** @param buf [start, end) must hold exactly the beginning of one request */
export function unfinishedRequest(buf: Uint8Array, start: number, end: number): Unfinished {
  let at = buf[start] === STAR ? lineEnd(buf, start, end) : -1;
  if (at < 0) return { argumentBytes: 0, restBytes: end - start };
  let argumentBytes = 0;
  for (let i = 0; i < ARGUMENTS_MAX && at < end; i++) {
    const from = buf[at] === DOLLAR ? lineEnd(buf, at, end) : -1;
    if (from < 0) break;
    const length = lengthIn(buf, at + 1, from - 2);
    at = from;
    if (from + length + 2 > end) break;
    argumentBytes += length;
    at = from + length + 2;
  }
  return { argumentBytes, restBytes: end - at };
}

/** @returns the offset after the line that starts at `at`, or -1 if it is incomplete */
function lineEnd(buf: Uint8Array, at: number, end: number): number {
  const limit = Math.min(end, at + LINE_MAX);
  for (let i = at + 1; i < limit; i++) if (buf[i] === LF && buf[i - 1] === CR) return i + 1;
  return -1;
}

function lengthIn(buf: Uint8Array, from: number, to: number): number {
  let length = 0;
  for (let i = from; i < to; i++) length = length * 10 + buf[i]! - 48;
  return length;
}
