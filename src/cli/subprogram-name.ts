/** Recognizes `respd cli` and `respd cluster` on the command line. */
import { createRequire } from 'node:module';

/** @returns false if a configuration file has that name: the arguments are then for a server */
export function namesSubprogram([first]: readonly string[], name: 'cli' | 'cluster'): boolean {
  if (first !== name) return false;
  // An `import` of node:fs would load its promise API and streams at every start.
  const fs: typeof import('node:fs') = createRequire(import.meta.url)('node:fs');
  return !fs.statSync(name, { throwIfNoEntry: false })?.isFile();
}
