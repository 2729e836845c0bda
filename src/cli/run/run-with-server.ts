/**
 * `respd run -- COMMAND`, and `respd --test-controls`, which is the same without a command. The server
 * runs in this process, so it cannot outlive it. The exception is the server of a `--dir`, which is
 * shared (testing/remote/directory.ts) unless it is private.
 */
import { isAbsolute, normalize, resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { DataFolder } from '../../library/data-folder.js';
import { setVariables } from '../../library/environment.js';
import { FORM_DEFAULTS } from '../../library/form-defaults.js';
import { keepAwake } from '../../library/keep-awake.js';
import { clearTimeout, setTimeout } from '../../platform/timers.js';
import { ConfigError } from '../../server/config/config-error.js';
import { startControlled } from '../../testing/controls/controlled-server.js';
import {
  controlUrl,
  DRAIN_MS,
  type Plan,
  type RunServer,
  testVariables,
} from '../../testing/remote/descriptor.js';
import { joinDirectory } from '../../testing/remote/directory.js';
import { forgetWarnings } from '../../testing/remote/run-warnings.js';
import { writeAddresses } from '../addresses-file.js';
import { onParentExit } from '../parent-watch.js';
import { COPY_WINDOW_MS } from '../repeated-signal.js';
import { UsageError } from '../usage-error.js';
import { exitLike, type Outcome, runChild, wasSignaled } from './child.js';
import { likelyCauses, missedText } from './missed-server.js';
import { parseRunOptions, RUN_HELP, type RunOptions } from './options.js';
import { putRedisServerOnPath } from './redis-server-path.js';
import { say } from './say.js';
import { Workers } from './workers.js';

/** A command that has not connected by then gets its warning early, if there is a likely cause. */
const FIRST_CLIENT_MS = 10_000;
const WORKERS_POLL_MS = 100;

/** @param hasCommand false for `--test-controls` @throws UsageError */
export async function runWithServer(args: readonly string[], hasCommand: boolean): Promise<number> {
  // Without options, `--` may be left out. Some package managers remove it.
  const hasOptions = !hasCommand || /^-|\.conf$/.test(args[0] ?? '');
  const end = hasOptions ? [...args, '--'].indexOf('--') : 0;
  const own = hasCommand ? args.slice(0, end) : args;
  if (own.includes('--help') || own.includes('-h')) {
    process.stdout.write(RUN_HELP);
    return 0;
  }
  const command = args.slice(args[end] === '--' ? end + 1 : end);
  if (hasCommand && !command[0])
    throw new UsageError(
      'Name a command after --, as in: respd run -- npm test\nFor a server in the background, write: respd [FILE] --daemonize yes',
    );
  const options = parseRunOptions(own);
  if (!hasCommand && options.variables.length > 0) throw new UsageError('--env needs a command.');
  if (!hasCommand && options.providesRedisServer)
    throw new UsageError('--redis-server needs a command.');
  if (options.providesRedisServer) putRedisServerOnPath();
  const stopped = hasCommand
    ? undefined
    : new Promise((done) => process.on('SIGINT', done).on('SIGTERM', done));
  const server = await start(options, hasCommand);
  const prefix = args.slice(0, -command.length);
  let outcome: Outcome = 0;
  if (stopped === undefined) outcome = await runCommand(command, server, options, prefix);
  else {
    say(`The control port is at ${controlUrl(server.descriptor)}`);
    say(`Ready to accept connections on port ${server.descriptor.port}`);
    await keepAwake(() => stopped);
  }
  await server.close().catch(({ message }) => {
    say(message);
    outcome ||= 1;
  });
  exitLike(outcome);
}

async function start(given: RunOptions, hasCommand: boolean): Promise<RunServer> {
  const options = { ...(!hasCommand && FORM_DEFAULTS.testControls), ...given.plan.options };
  const plan = { ...given.plan, options };
  const { dir, logfile, loglevel } = options;
  const writesLog = (loglevel ?? logfile ?? options['log-format']) !== undefined;
  for (const warning of given.warnings) say(warning);
  if (given.exitsWithParent) onParentExit(() => process.emit('SIGTERM') || process.exit(1));
  let server: RunServer | undefined;
  // Like the users of a shared server, that of a private one sees the warnings of its start.
  const onWarning = (message: string) => {
    if (plan.isShared === false && !writesLog && server === undefined) say(message);
  };
  try {
    server = await (plan.isShared
      ? joinDirectory(plan, say)
      : startControlled(plan, { writesLog, onWarning }));
    const { descriptor } = server;
    if (hasCommand && isatty(2))
      say(`The server is at ${descriptor.url.replace(/\w+:[^/]*@|\?.*/, '')}`);
    if (plan.isShared && writesLog)
      say(`The server log is in ${resolve(dir!, logfile ?? FORM_DEFAULTS.shared.logfile)}`);
    if (descriptor.webUrl) say(`The web UI is at ${descriptor.webUrl}`);
    if (given.addressesFile !== undefined)
      writeAddresses(given.addressesFile, { ...descriptor, controlUrl: controlUrl(descriptor) });
    return server;
  } catch (error) {
    await server?.close();
    const hint = hintFor(error as Error, plan);
    throw new UsageError((error as Error).message + (hint === undefined ? '' : `. ${hint}`));
  }
}

function hintFor(error: Error, { options }: Plan): string | undefined {
  const { dir, logfile } = options;
  if (!dir) return undefined;
  const isInSeed = error instanceof ConfigError && error.directive === 'dataFile' && error.line;
  if (isInSeed && new DataFolder(options).hasRdb)
    return `If ${dir} was saved with that file's data, add --data-file-runs once.`;
  const { message } = error;
  const isLog = logfile && message.startsWith('ENOENT') && message.includes(normalize(logfile));
  return isLog && !isAbsolute(logfile) ? 'A relative --logfile starts at --dir.' : undefined;
}

async function runCommand(
  command: readonly string[],
  server: RunServer,
  { providesRedisServer, variables }: RunOptions,
  prefix: readonly string[],
): Promise<Outcome> {
  const standard = testVariables(server.descriptor);
  const fill = (_: string, part: string) => standard[`REDIS_${part.toUpperCase()}`] ?? '';
  setVariables(standard);
  for (const [name, template] of variables)
    process.env[name!] = template!.replace(/\{(url|host|port|password)\}/g, fill);

  const { port } = server.descriptor;
  const before = await server.connections();
  const warnIfMissed = async (isLast: boolean) => {
    if (providesRedisServer || (await server.connections()) !== before) return;
    const causes = await likelyCauses(port);
    if (isLast || causes.length > 0) say(missedText(port, causes));
  };
  const timer = setTimeout(() => warnIfMissed(false), FIRST_CLIENT_MS);
  const workers = new Workers();
  const outcome = await runChild(command, workers, prefix);
  clearTimeout(timer);
  forgetWarnings(server.descriptor);
  // A shell uses these two for a command that did not start.
  if (outcome !== 126 && outcome !== 127) await warnIfMissed(true);
  if (wasSignaled() || typeof outcome === 'string') await drain(server, workers, outcome);
  return outcome;
}

/** A shell ends at a signal, while the workers that it has started are still finishing their jobs. */
async function drain(server: RunServer, workers: Workers, outcome: Outcome): Promise<void> {
  const timer = setTimeout(() => {
    say(`Serving the open connections for up to ${DRAIN_MS / 1000} seconds. Ctrl-C ends the wait.`);
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => exitLike(outcome));
  }, COPY_WINDOW_MS);
  const endMs = performance.now() + DRAIN_MS;
  // A list of processes can miss one that is being started, or that is between two connections.
  const hasWorkers = async () =>
    workers.mayBeConnected() || sleep(WORKERS_POLL_MS).then(() => workers.mayBeConnected());
  while (performance.now() < endMs && (await hasWorkers())) {
    if (await server.isDrained()) {
      // A shared server then waits for these workers itself, if its other users leave first.
      await server.drain();
      break;
    }
    await sleep(WORKERS_POLL_MS);
  }
  clearTimeout(timer);
}
