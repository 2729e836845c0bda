/**
 * Node.js's debugger: who reaches it can run any code in the server, with its rights and its data.
 *
 * SIGUSR1 opens it on the loopback, for every user of the machine, and scripts that rotate logs send
 * that signal. Whoever listens for the signal takes it away from Node.js. What the environment asks
 * for in NODE_OPTIONS is done, but not without a word: it may be there by accident.
 */
import { setImmediate } from '../platform/timers.js';

/** Has SIGUSR1 do nothing; to be called as early as can be. */
export function keepDebuggerClosed(): void {
  process.on('SIGUSR1', () => {});
}

/**
 * Closes the debugger if it was a signal that opened it, before `keepDebuggerClosed`.
 * @returns what the log should say of what was asked for
 */
export async function checkDebugger(): Promise<string[]> {
  const lines: string[] = [];
  const options = process.env['NODE_OPTIONS'];
  if (options) {
    lines.push(
      `NODE_OPTIONS is set in the environment, and changes how this server runs: '${options}'. ` +
        'Unset it unless it is meant for respd.',
    );
  }
  if (!process.features.inspector) return lines;
  // Node.js opens it within a turn of the event loop.
  await new Promise((resolve) => setImmediate(resolve));
  const inspector = await import('node:inspector');
  const url = inspector.url();
  if (url === undefined) return lines;
  if (!isDebuggerRequested()) {
    inspector.close();
    return lines;
  }
  lines.push(
    `Node.js's debugger listens on ${new URL(url).host}: who can connect to it can run any code in ` +
      'this server. Start it without --inspect.',
  );
  return lines;
}

/** Whether Node.js was started with --inspect or one of its variants. */
export function isDebuggerRequested(): boolean {
  const options = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''];
  return options.some((option) => option.includes('--inspect'));
}
