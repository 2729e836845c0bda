/** Reads a file of /proc or /sys. */
import { readFileSync } from 'node:fs';

/** @returns '' after any error, because Deno's permissions and a test's stubs have errors of their own */
export function readSystemFile(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}
