import { fileURLToPath } from 'node:url';

/** The path of a program that the build puts beside the bundle; where the sources run (tests), in dist. */
export function builtFile(name: string): string {
  const folder = import.meta.url.endsWith('.ts') ? '../../dist' : '.';
  return fileURLToPath(new URL(`${folder}/${name}`, import.meta.url));
}
