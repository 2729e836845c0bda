/**
 * Keeps Node's inspector closed. Any user that connects to it can run code in the server, with the
 * server's rights and data.
 *
 * SIGUSR1 opens the inspector on the loopback interface, for every user of the machine, and log
 * rotation scripts send that signal. A listener for the signal disables this. An inspector that
 * NODE_OPTIONS asks for stays open, but with a warning, because the variable may be set by
 * accident.
 */

import type Inspector from 'node:inspector';
import { createRequire } from 'node:module';
import { URL } from 'node:url';
import { isDebuggerRequested } from '../platform/runtime.js';
import { setImmediate } from '../platform/timers.js';

/** The image's entrypoint sets this flag, and the server's own messages ask for it. */
const HEAP_LIMIT = /(?:^|\s)--max[-_]old[-_]space[-_]size=\d+(?!\S)/g;

/** Makes SIGUSR1 do nothing. Call it as early as possible. */
export function keepDebuggerClosed(): void {
  process.on('SIGUSR1', () => {});
}

/**
 * Closes the inspector if a signal opened it before `keepDebuggerClosed` ran.
 * @returns warnings for the server log, about NODE_OPTIONS or a requested inspector
 */
export async function checkDebugger(): Promise<string[]> {
  const lines: string[] = [];
  const options = process.env['NODE_OPTIONS']?.replace(HEAP_LIMIT, '').trim();
  if (options) {
    lines.push(
      `NODE_OPTIONS is set in the environment, and changes how this server runs: '${options}'. ` +
        'Unset it unless it is meant for respd.',
    );
  }
  if (!process.features.inspector) return lines;
  // After the signal, Node.js opens the inspector within one turn of the event loop.
  await new Promise((resolve) => setImmediate(resolve));
  const inspector: typeof Inspector = createRequire(import.meta.url)('node:inspector');
  const url = inspector.url();
  if (url === undefined) return lines;
  if (!isDebuggerRequested()) {
    inspector.close();
    return lines;
  }
  lines.push(
    `Node.js's debugger listens on ${new URL(url).host}: anyone who can connect to it can run any code in ` +
      'this server. Start it without --inspect.',
  );
  return lines;
}
