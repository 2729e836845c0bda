/** Runs the client's tools that work on one connection, such as --scan and --pipe. */
import type { ClientOptions, Mode } from '../client-options.js';
import { addressOf, openConnection } from '../connection.js';
import type { Stdio } from '../stdio.js';
import { announceSilence } from '../transfer/silence.js';
import { findBigKeys } from './big-keys.js';
import { findHotKeys } from './hot-keys.js';
import { showKeyStatistics } from './key-stats.js';
import { measureLatency, showStatistics } from './monitoring.js';
import { pipe } from './pipe.js';
import { downloadRdb } from './rdb.js';
import { listKeys } from './scan.js';
import type { Tool } from './tool.js';

/** Loaded on demand, because it includes the RDB code. */
const transfer: Tool = async (context) =>
  (await import('../transfer/run-transfer.js')).runTransfer(context);

const TOOLS: Readonly<Record<Exclude<Mode, 'cluster'>, Tool>> = {
  scan: listKeys,
  pipe,
  rdb: downloadRdb,
  export: transfer,
  import: transfer,
  delete: transfer,
  bigkeys: findBigKeys,
  memkeys: findBigKeys,
  hotkeys: findHotKeys,
  keystats: showKeyStatistics,
  stat: showStatistics,
  latency: measureLatency,
};

/** @returns the exit status @throws UsageError, CommandError */
export async function runTool(
  name: keyof typeof TOOLS,
  options: ClientOptions,
  stdio: Stdio,
): Promise<number> {
  const opening = openConnection(options);
  if (TOOLS[name] === transfer) await announceSilence(addressOf(options), opening, stdio);
  const context = { ...(await opening), options, stdio };
  try {
    return await TOOLS[name](context);
  } finally {
    context.link.close();
  }
}
