/** Dispatches to `respd cluster`, whose code is loaded only when it runs. main.ts starts `respd cli`. */
import { namesSubprogram } from './subprogram-name.js';
import { UsageError } from './usage-error.js';

/** @returns false if the arguments are for a server */
export async function runSubprogram(args: readonly string[]): Promise<boolean> {
  if (!namesSubprogram(args, 'cluster')) return false;
  try {
    const { runCluster } = await import('./cluster/run-cluster.js');
    process.exitCode = await runCluster(args.slice(1));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`respd cluster: ${error.message}\n`);
    process.exitCode = 1;
  }
  return true;
}
