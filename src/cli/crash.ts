/**
 * What nobody has caught: an error of the system's is told, and the server serves on; any other ends
 * the process, with a report in the log in the frame that tools look for, and the exit status of what
 * happened.
 *
 * An exception from the midst of the server has left something half done. But one that Node.js makes
 * by itself (a socket, a child, a disk that is full) has none of the server's work beneath it, and is
 * no reason to lose all data. A command's own exceptions are caught before: see
 * server/execution/command-runner.ts. JavaScript can catch SIGABRT, not a segmentation fault.
 */

import type { CrashSignal } from '../app/debug.js';
import type { Server } from '../app/server.js';
import { stackOf } from '../platform/stack-trace.js';
import type { OpenLog } from '../server/log.js';
import { LogThrottle } from '../server/log-throttle.js';

export class Failures {
  /** Whether clients are served: until then, nothing is lost by an end, and all is said by it. */
  isServing = false;
  private readonly throttle = new LogThrottle();

  constructor(
    private readonly server: Server,
    private readonly log: OpenLog,
  ) {
    process.on('SIGABRT', () => {
      server.debug.report({ kind: 'signal', signal: 'SIGABRT' });
      endBySignal('SIGABRT', log);
    });
    process.on('uncaughtException', (error) => this.uncaught(error));
    // A terminal that was closed.
    for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  }

  /** Ends the process for an error. */
  end(error: Error): never {
    this.server.debug.report({ kind: 'exception', error });
    process.exit(1);
  }

  private uncaught(error: Error): void {
    if (!this.isServing || !isOfSystem(error)) this.end(error);
    if (!this.throttle.allows(error.message)) return;
    this.log.warning(`The system has failed, and the server serves on: ${stackOf(error)}`);
  }
}

/** Ends the process as this signal does when nobody catches it. */
export function endBySignal(signal: CrashSignal, log: OpenLog): void {
  log.finish();
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

/** Whether a system call has failed, or Node.js has with nothing of the server's on the stack. */
export function isOfSystem(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if (typeof (error as NodeJS.ErrnoException).syscall === 'string') return true;
  const frames = (error.stack ?? '').split('\n').filter((line) => line.startsWith('    at '));
  return frames.length > 0 && frames.every((line) => /[ (]node:/.test(line));
}
