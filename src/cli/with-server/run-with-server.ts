/**
 * `respd run -- COMMAND`, and `respd --test-controls`, which has no command. The server runs in this process, so
 * it cannot outlive it. The exception is the server of a `--dir`, which is shared (library/remote/directory.ts).
 */
import { startHost } from '../../library/controls/host.js';
import { setVariables } from '../../library/environment.js';
import { keepAwake } from '../../library/keep-awake.js';
import {
  controlUrl,
  type Hosted,
  type Plan,
  testVariables,
} from '../../library/remote/descriptor.js';
import { joinDirectory } from '../../library/remote/directory.js';
import { writeAddresses } from '../addresses-file.js';
import { onParentExit } from '../parent-watch.js';
import { UsageError } from '../usage-error.js';
import { exitLike, runChild } from './child.js';
import { parseRunOptions, RUN_HELP, type RunOptions } from './options.js';

const DEFAULT_PORT = 6379;

/** @throws UsageError */
export async function runWithServer(args: readonly string[]): Promise<number> {
  // Without options, `--` may be left out. Some package managers remove it.
  const end = args[0]?.startsWith('-') ? [...args, '--'].indexOf('--') : 0;
  const own = args.slice(0, end);
  if (own.includes('--help') || own.includes('-h')) {
    process.stdout.write(RUN_HELP);
    return 0;
  }
  const command = args.slice(args[end] === '--' ? end + 1 : end);
  if (!command[0]) throw new UsageError('Name a command after --, as in: respd run -- npm test');
  const options = parseRunOptions(own);
  const { dir, loglevel } = options.plan.options;
  if (dir !== undefined && loglevel !== undefined)
    throw new UsageError(
      'The shared server of --dir has no log. Use respd --test-controls to see one.',
    );
  const hosted = await start(options, (plan) =>
    dir === undefined ? startLogged(plan) : joinDirectory(plan, say),
  );
  setVariables(testVariables(hosted.descriptor));
  const outcome = await runChild(command);
  const status = await close(hosted);
  exitLike(outcome || status);
}

/** @throws UsageError */
export async function serveWithControls(args: readonly string[]): Promise<number> {
  const options = parseRunOptions(args);
  const stopped = new Promise((resolve) => process.on('SIGINT', resolve).on('SIGTERM', resolve));
  const hosted = await start(options, (plan) =>
    startLogged({ ...plan, options: { port: DEFAULT_PORT, loglevel: 'notice', ...plan.options } }),
  );
  say(`The control port is at ${controlUrl(hosted.descriptor)}`);
  say(`Ready to accept connections on port ${hosted.descriptor.port}`);
  await keepAwake(() => stopped);
  exitLike(await close(hosted));
}

async function start(
  { addressesFile, exitsWithParent, plan }: RunOptions,
  open: (plan: Plan) => Promise<Hosted>,
): Promise<Hosted> {
  if (exitsWithParent) onParentExit(() => process.emit('SIGTERM') || process.exit(1));
  let hosted: Hosted | undefined;
  try {
    hosted = await open(plan);
    const { descriptor } = hosted;
    if (descriptor.webUrl) say(`The web UI is at ${descriptor.webUrl}`);
    if (addressesFile !== undefined)
      writeAddresses(addressesFile, { ...descriptor, controlUrl: controlUrl(descriptor) });
    return hosted;
  } catch (error) {
    await hosted?.close();
    throw new UsageError((error as Error).message);
  }
}

function startLogged(plan: Plan): Promise<Hosted> {
  const log = plan.options.loglevel && { debug: say, notice: say, warning: say };
  return startHost({ ...plan, options: { ...plan.options, log } });
}

/** @returns an exit status */
async function close(hosted: Hosted): Promise<number> {
  try {
    await hosted.close();
    return 0;
  } catch (error) {
    say((error as Error).message);
    return 1;
  }
}

/** Standard output belongs to the command. */
function say(message: string): void {
  process.stderr.write(`respd: ${message}\n`);
}
