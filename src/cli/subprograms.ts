/** Dispatches to `respd cli` and `respd cluster`, whose code is loaded only when they run. */
import { statSync } from 'node:fs';
import { UsageError } from './usage-error.js';

/** Each resolves to its exit status. */
const SUBPROGRAMS = new Map<string, (args: readonly string[]) => Promise<number>>([
  ['cli', async (args) => (await import('./client/run-client.js')).runClient(args)],
  ['cluster', async (args) => (await import('./cluster/run-cluster.js')).runCluster(args)],
]);

/**
 * @returns false if the arguments are for a server, as they are when a configuration file has that
 *   name
 */
export async function runSubprogram([name = '', ...args]: readonly string[]): Promise<boolean> {
  const run = SUBPROGRAMS.get(name);
  if (run === undefined || statSync(name, { throwIfNoEntry: false })?.isFile()) return false;
  try {
    process.exitCode = await run(args);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`respd ${name}: ${error.message}\n`);
    process.exitCode = 1;
  }
  return true;
}
