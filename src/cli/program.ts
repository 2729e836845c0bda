/**
 * Chooses between an ordinary server, `respd cluster`, `respd restore` and `respd run`. The code of the
 * last three is loaded only when it runs. main.ts starts `respd cli` and `respd doctor`.
 */
import { onDemand } from '../platform/on-demand.js';
import { mapUncaughtStacks } from '../platform/stack-trace.js';
import { REDIS_VERSION, RESPD_VERSION } from '../platform/version.js';
import { HELP_TEXT, parseCommandLine } from '../server/config/command-line.js';
import { ConfigError, fatalConfigText } from '../server/config/config-error.js';
import { fileErrorText } from '../text/system-error.js';
import { bestHint } from './mistakes.js';
import { hideSecretArguments } from './process-arguments.js';
import { failWithoutLog, serve } from './serve.js';
import { namesSubprogram } from './subprogram-name.js';
import { UsageError } from './usage-error.js';

/** The first line has redis-server's format, because programs parse it. */
const VERSION_TEXT =
  `Redis server v=${REDIS_VERSION} sha=00000000:0 malloc=libc bits=64 build=0\n` +
  `respd ${RESPD_VERSION} on Node.js ${process.version}\n`;

/** Runs the program that `args` ask for. */
export async function runCommandLine(args: readonly string[], programName: string): Promise<void> {
  hideSecretArguments();
  mapUncaughtStacks();
  try {
    await runProgram(args, programName);
  } catch (error) {
    if (error instanceof ConfigError)
      failWithoutLog(
        fatalConfigText({ ...error, hint: onDemand(bestHint)(error, args) }, REDIS_VERSION),
      );
    const text = fileErrorText(error);
    if (text === undefined) throw error;
    failWithoutLog(`${text}\n`);
  }
}

async function runProgram(args: readonly string[], programName: string): Promise<void> {
  if (await runSubprogram(args)) return;
  const request = parseCommandLine(args, { workingDirectory: process.cwd(), programName });
  switch (request.mode) {
    case 'version':
      process.stdout.write(VERSION_TEXT);
      return;
    case 'help':
      process.stdout.write(HELP_TEXT);
      return;
    case 'say':
      process.stderr.write(request.text);
      process.exitCode = request.status;
      return;
    case 'run':
      await serve(request);
  }
}

/** @returns false if the arguments are for an ordinary server */
async function runSubprogram(args: readonly string[]): Promise<boolean> {
  const isRun = namesSubprogram(args, 'run');
  if (namesSubprogram(args, 'cluster')) {
    const { runCluster } = await import('./cluster/run-cluster.js');
    await finish('respd cluster', runCluster(args.slice(1)));
  } else if (namesSubprogram(args, 'restore')) {
    const { runRestore } = await import('./restore/run-restore.js');
    await finish('respd restore', runRestore(args.slice(1), process));
  } else if (isRun || args.includes('--test-controls')) {
    const { runWithServer } = await import('./run/run-with-server.js');
    const status = runWithServer(args.slice(isRun ? 1 : 0), isRun);
    await finish(isRun ? 'respd run' : 'respd --test-controls', status);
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
