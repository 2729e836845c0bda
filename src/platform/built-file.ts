/** Locates the files that the build writes next to the bundle. */
import { fileURLToPath, URL } from 'node:url';

/**
 * The path of a built file: next to the bundle or, when this module runs unbundled (tests), in dist.
 */
export function builtFile(name: string): string {
  const folder = /\/built-file\.[jt]s$/.test(import.meta.url) ? '../../dist' : '.';
  return fileURLToPath(new URL(`${folder}/${name}`, import.meta.url));
}
