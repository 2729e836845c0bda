/**
 * `daemonize yes`: runs the server as a background process without a terminal.
 *
 * Node.js cannot fork, so the program starts itself again, detached. The parent waits until the
 * child is ready or has failed, and exits with that result. So a daemon that cannot start prints
 * the reason on the terminal, and the server is listening once the command returns.
 *
 * The child starts in the parent's original working directory, so relative paths resolve alike. It
 * gets the configuration that the parent has read through their private IPC channel, because
 * standard input and pipes can be read only once, and may hold passwords.
 */
import { spawn } from 'node:child_process';
import { childEnvironment } from '../platform/processes.js';
import { heapFlags } from './heap-size.js';

/** The environment variable that marks the child. */
const CHILD_MARK = 'RESPD_DAEMON_CHILD';

/** The contents of the configuration files, by path. */
export type FilesRead = ReadonlyMap<string, Uint8Array>;

/** The child's report of success, with the text that the parent prints for it. */
interface Ready {
  readonly output: string;
}

export function isDaemonChild(): boolean {
  return process.env[CHILD_MARK] !== undefined;
}

/**
 * Starts this program again, detached, and resolves when the child is ready or has failed.
 * @param workingDirectory the directory in which this process started
 */
export function daemonize(workingDirectory: string, filesRead: FilesRead): Promise<void> {
  const args = [...process.execArgv, ...heapFlags(), ...process.argv.slice(1)];
  const child = spawn(process.execPath, args, {
    cwd: workingDirectory,
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    serialization: 'advanced',
    env: { ...childEnvironment(), [CHILD_MARK]: '1' },
  });
  return new Promise((resolve) => {
    const fail = (message: string) => {
      process.stderr.write(message);
      process.exitCode = 1;
    };
    child.once('message', (message: string | Ready) => {
      if (typeof message === 'string') fail(message);
      else if (message.output !== '') process.stdout.write(message.output);
      child.disconnect();
      child.unref();
      resolve();
    });
    child.once('exit', (code) => {
      process.exitCode = code ?? 1;
      resolve();
    });
    child.once('error', (error) => {
      fail(`Can't start the background process: ${error.message}\n`);
      resolve();
    });
    // If the send fails, the child has exited, which the handlers above report.
    child.send(filesRead, () => {});
  });
}

/** In the child: the configuration files that the parent has read. */
export async function filesOfParent(): Promise<FilesRead> {
  if (process.send === undefined) return new Map();
  return new Promise((resolve) => {
    process.once('message', (message) => resolve(message as FilesRead));
  });
}

/** In the child: reports success, or the reason for the failure, to the parent. */
export function notifyParent(message: string | Ready): void {
  if (process.send === undefined || !isDaemonChild()) return;
  process.send(message, () => {
    if (process.connected) process.disconnect?.();
  });
}
