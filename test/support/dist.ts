/** Locates the built programs. RESPD_DIST overrides the dist directory. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const DIST = process.env.RESPD_DIST ?? fileURLToPath(new URL('../../dist', import.meta.url));

/** The path of a built file. */
export function distFile(name: string): string {
  return join(DIST, name);
}
