/**
 * Handles uncaught exceptions. A system error is logged, and the server keeps running. Any other
 * error ends the process, with a crash report in the server log and a failure exit status. So does a
 * violated invariant, even inside a command.
 *
 * An exception from inside the server has left some operation half done. But an error that Node.js
 * raises by itself has no server code on its stack, and is no reason to lose the data. Nor is a failed
 * call for a socket or a child process, which affects only that one.
 * Exceptions of commands are caught earlier, in
 * server/execution/command-runner.ts. JavaScript can catch SIGABRT, but not a segmentation fault.
 */

import type { CrashSignal } from '../app/debug.js';
import type { Server } from '../app/server.js';
import { watchInvariants } from '../platform/invariant.js';
import { LogThrottle } from '../platform/log-throttle.js';
import { stackOf } from '../platform/stack-trace.js';
import type { OpenLog } from '../server/log/log.js';

export class Failures {
  /**
   * Whether clients are being served. Before that, exiting loses nothing, so every error is fatal.
   */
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
    watchInvariants((error) => this.end(error));
    // Writes fail after the terminal was closed.
    for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  }

  /** Writes a crash report and exits. */
  end(error: Error): never {
    this.server.debug.report({ kind: 'exception', error });
    process.exit(1);
  }

  private uncaught(error: Error): void {
    if (!this.isServing || !isOfSystem(error)) this.end(error);
    if (!this.throttle.allows(error.message)) return;
    this.log.warning(`A system call failed, and the server keeps running: ${stackOf(error)}`);
  }
}

/** Ends the process by the signal's default action. */
export function endBySignal(signal: CrashSignal, log: OpenLog): void {
  log.finish();
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

const CONNECTION_CALL = /^(accept|bind|connect|getaddrinfo|kill|listen|shutdown|spawn)/;
const CONNECTION_CODE = /^E(PIPE|CONN|NOTCONN|HOST|NET|TIMEDOUT)/;

/** Whether the error concerns a socket or a child process, or has no server code on its stack. */
export function isOfSystem(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code = '', syscall = '' } = error as NodeJS.ErrnoException;
  if (CONNECTION_CALL.test(syscall) || CONNECTION_CODE.test(code)) return true;
  const frames = (error.stack ?? '').split('\n').filter((line) => line.startsWith('    at '));
  return (frames.length > 0 || syscall !== '') && frames.every((line) => /[ (]node:/.test(line));
}
