/**
 * Distinguishes an AOF that was truncated by a crash from one with a corrupt length.
 *
 *     *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$9000000\r\nv\r\n*3\r\n$3\r\nSET ...  end of file
 *                                   ^ was $1: the rest of the file looks like one truncated value
 *
 * Truncating such a file would discard valid commands. A really truncated tail contains no complete
 * commands, unless the truncated value itself holds commands. That case is refused as well, and
 * left to the operator. Redis truncates in both cases.
 */
import { AofReader, type ReadAt } from './reader.js';

/** How far to search for commands, in bytes. */
const LOOK_BYTES = 1024 * 1024;
/** Maximum number of candidate positions to try. */
const TRIES_MAX = 16;
/** This many consecutive valid commands count as proof. */
const COMMANDS = 3;
const BEGINNING = Buffer.from('\r\n*');

/** @param offset the start of the incomplete command @param size file size in bytes */
export function hidesCommands(read: ReadAt, offset: number, size: number): boolean {
  const window = Buffer.allocUnsafeSlow(Math.min(LOOK_BYTES, size - offset));
  const got = read(window, 0, window.length, offset);
  const tail = window.subarray(0, got);
  let at = 0;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const found = tail.indexOf(BEGINNING, at);
    if (found < 0) return false;
    at = found + 2;
    if (holdsCommands(new AofReader(read, offset + at, size))) return true;
  }
  return false;
}

function holdsCommands(reader: AofReader): boolean {
  for (let i = 0; i < COMMANDS; i++) if (!reader.next()) return false;
  return true;
}
