/** Locates the files that the build writes next to the bundle. */
import { fileURLToPath, URL } from 'node:url';

/**
 * The path of a built file: next to the bundle or, when the sources run directly (tests), in dist.
 */
export function builtFile(name: string): string {
  const folder = import.meta.url.endsWith('.ts') ? '../../dist' : '.';
  return fileURLToPath(new URL(`${folder}/${name}`, import.meta.url));
}
