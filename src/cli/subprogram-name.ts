/** Recognizes a subcommand, such as `respd cli`, on the command line. */
import { createRequire } from 'node:module';

/** @returns false if a configuration file has that name: the arguments are then for a server */
export function namesSubprogram(
  args: readonly string[],
  name: 'cli' | 'cluster' | 'doctor' | 'restore' | 'run',
): boolean {
  if (args[0] !== name) return false;
  // Many projects have a script that is called `run`.
  if (name === 'run' && args.includes('--')) return true;
  // An `import` of node:fs would load its promise API and streams at every start.
  const fs: typeof import('node:fs') = createRequire(import.meta.url)('node:fs');
  return !fs.statSync(name, { throwIfNoEntry: false })?.isFile();
}
