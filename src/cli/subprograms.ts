/**
 * Dispatches to `respd cluster`, `respd run` and `respd --test-controls`, whose code is loaded only when it runs.
 * main.ts starts `respd cli`.
 */
import { namesSubprogram } from './subprogram-name.js';
import { UsageError } from './usage-error.js';

/** @returns false if the arguments are for an ordinary server */
export async function runSubprogram(args: readonly string[]): Promise<boolean> {
  if (namesSubprogram(args, 'cluster')) {
    const { runCluster } = await import('./cluster/run-cluster.js');
    await finish('respd cluster', runCluster(args.slice(1)));
  } else if (namesSubprogram(args, 'run')) {
    const { runWithServer } = await import('./with-server/run-with-server.js');
    await finish('respd run', runWithServer(args.slice(1)));
  } else if (args.includes('--test-controls')) {
    const { serveWithControls } = await import('./with-server/run-with-server.js');
    await finish('respd --test-controls', serveWithControls(args));
  } else return false;
  return true;
}

async function finish(program: string, status: Promise<number>): Promise<void> {
  try {
    process.exitCode = await status;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`${program}: ${error.message}\n`);
    process.exitCode = 1;
  }
}
