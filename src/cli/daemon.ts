/**
 * `daemonize yes`: a process of its own, without a terminal.
 *
 * Node cannot fork itself, so the program is started a second time, detached; the first waits until
 * the second serves or has failed, and ends with its result. So a daemon that cannot start says why
 * where a person sees it, and once the command returns the server is there.
 *
 * The second process begins in the folder that the first began in, for paths that are relative to
 * it. What the first has read of the configuration it gets over their channel, which nobody else
 * can read: standard input and pipes can be read only once, and may hold passwords.
 */
import { spawn } from 'node:child_process';
import { heapFlags } from './heap-size.js';

/** Set for the second process. */
const CHILD_MARK = 'RESPD_DAEMON_CHILD';

/** The contents of what was read, by path. */
export type FilesRead = ReadonlyMap<string, Uint8Array>;

export function isDaemonChild(): boolean {
  return process.env[CHILD_MARK] !== undefined;
}

/**
 * Starts this program again, detached, and ends this process when that one serves or failed.
 * @param workingDirectory where this process began
 */
export function daemonize(workingDirectory: string, filesRead: FilesRead): Promise<void> {
  const args = [...process.execArgv, ...heapFlags(), ...process.argv.slice(1)];
  const child = spawn(process.execPath, args, {
    cwd: workingDirectory,
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    serialization: 'advanced',
    env: { ...process.env, [CHILD_MARK]: '1' },
  });
  return new Promise((resolve) => {
    const fail = (message: string) => {
      process.stderr.write(message);
      process.exitCode = 1;
    };
    child.once('message', (message) => {
      if (message !== 'ready') fail(String(message));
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
    // If it fails, the process has ended, which is told by the events above.
    child.send(filesRead, () => {});
  });
}

/** In the second process: what the first has read. */
export async function filesOfParent(): Promise<FilesRead> {
  if (process.send === undefined) return new Map();
  return new Promise((resolve) => {
    process.once('message', (message) => resolve(message as FilesRead));
  });
}

/** In the second process: tells the first that it serves (`ready`), or why it can't. */
export function tellParent(message: string): void {
  if (process.send === undefined || !isDaemonChild()) return;
  process.send(message, () => {
    if (process.connected) process.disconnect();
  });
}
