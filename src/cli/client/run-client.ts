/**
 * The command-line client: `respd cli`, and respd under the name redis-cli. It is bundled apart from
 * the server, and loads each tool only when it runs, because health checks start it every few seconds.
 */

import { CommandError } from '../../server/network/link.js';
import { DESCRIPTOR_VARIABLE } from '../../testing/remote/descriptor.js';
import { hideSecretArguments } from '../process-arguments.js';
import { UsageError } from '../usage-error.js';
import { type ClientOptions, type Program, parseClientOptions } from './client-options.js';
import { commandWords } from './command-words.js';
import type { Dialect } from './dialect.js';
import { applyEnvironment } from './environment.js';
import { RedisDialect } from './redis-dialect.js';
import { RespdDialect } from './respd-dialect.js';
import type { Stdio } from './stdio.js';
import { usageText, versionText } from './usage.js';

/** Runs the client as this process. */
export async function runClientProcess(args: readonly string[], program: Program): Promise<void> {
  hideSecretArguments();
  // EPIPE is normal, as in `respd cli MONITOR | head`.
  process.stdout.on('error', ({ code }: NodeJS.ErrnoException) =>
    process.exit(code === 'EPIPE' ? 0 : 1),
  );
  process.exitCode = await runClient(args, program, process);
}

/** @returns the exit status */
export async function runClient(
  args: readonly string[],
  program: Program,
  stdio: Stdio,
): Promise<number> {
  try {
    const server = stdio.env[DESCRIPTOR_VARIABLE];
    const options = parseClientOptions(args, program, server && JSON.parse(server));
    if (options.wantsHelp || options.wantsVersion) {
      stdio.stdout.write(options.wantsHelp ? usageText(program) : versionText(program));
      return 0;
    }
    await applyEnvironment(options, stdio);
    return await runInDialect(options, stdio);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    stdio.stderr.write(`${program === 'respd cli' ? 'respd cli: ' : ''}${error.message}\n`);
    return 1;
  }
}

/** @throws UsageError */
async function runInDialect(options: ClientOptions, stdio: Stdio): Promise<number> {
  const dialect: Dialect =
    options.program === 'respd cli'
      ? new RespdDialect(options, stdio)
      : new RedisDialect(options, stdio);
  try {
    if (options.mode === 'cluster') {
      const { runClusterManager } = await import('./cluster-manager/run-cluster-manager.js');
      return await runClusterManager(options, stdio);
    }
    if (options.mode !== undefined)
      return await (await import('./tools/run-tool.js')).runTool(options.mode, options, stdio);
    if (options.command.length > 0 || options.scriptFile !== undefined) {
      const status = await dialect.runCommand(await commandWords(options, stdio));
      await dialect.session.readMessages();
      return status;
    }
    if (!stdio.stdin.isTTY) {
      // A subscriber that waits for more input fails when its connection ends.
      dialect.session.onSubscriptionsLost = (error) => stdio.stdin.destroy(error);
      dialect.session.isUnattended = true;
      return await dialect.runPiped();
    }
    await dialect.prepareTerminal();
    await (await import('./terminal.js')).converse(dialect, stdio);
    return 0;
  } catch (error) {
    throw error instanceof CommandError ? new UsageError(dialect.failureText(error)) : error;
  } finally {
    dialect.session.close();
  }
}
