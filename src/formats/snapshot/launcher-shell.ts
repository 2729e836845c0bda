/**
 * A small shell process that starts snapshot workers on behalf of a large server.
 *
 * Node.js forks to start a process, and a fork copies its page tables: 45 µs per MiB of the server,
 * or 30 ms at 600 MiB, during which no client is served. The server therefore starts a shell while
 * it is still small, and the shell does the forking. It keeps one child ready, which waits for a
 * line and then execs the worker, so that the worker's PID is known in advance:
 *
 *     server                      shell              child
 *       |<------ pid 4711 ----------|                  |  waits
 *       |------- path of Node.js ----------------------|  becomes the worker
 *       |======= script ===============================|
 *       |<------ ready --------------------------------|
 *       |======= frames ===============================|
 *       |<------ {"bytes":…} --------------------------|
 *       |<------ end 0 -------------|                  .
 *       |<------ pid 4712 ----------|                  |  the next one waits
 *
 * All workers read from the same pipe. A failed worker may leave unread frames in it, so the shell
 * is discarded after a failure. All of these processes exit when the server does, because their
 * pipes close.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import type { Writable } from 'node:stream';
import { trySystem } from '../../platform/try-system.js';
import { READY, type SaveAnswer } from './frames.js';
import {
  onLines,
  parseAnswer,
  STDERR_KEPT,
  WORKER_ARGUMENTS,
  WORKER_FOLDER,
  type WorkerEvents,
  type WorkerProcess,
  workerEnvironment,
  workerScript,
} from './worker-process.js';

/** The waiting child's exit code when the server is gone. */
const GONE = 77;
/** A shell reports death by a signal as this plus the signal number. */
const SIGNALLED = 128;
/**
 * File descriptor 3 carries the path of Node.js, and 4 is the workers' stdin. A worker's stderr goes to stdout, so
 * that it arrives before the "end" line, which the empty `echo` keeps on a line of its own.
 */
const SCRIPT = `
exec 4<&0
while :; do
  ( IFS= read -r node <&3 || exit ${GONE}; exec "$node" "$@" <&4 2>&1 3<&- 4<&- ) &
  echo "pid $!"
  wait $!
  s=$?
  [ $s = ${GONE} ] && exit
  echo
  echo "end $s"
done
`;

export class LauncherShell {
  /** Whether the shell has been closed and can start no more workers. */
  isOver = false;
  private readonly input: Writable;
  private readonly commands: Writable;
  /** PID of the waiting child; 0 if there is none at the moment. */
  private waiting = 0;
  /** Callbacks of the running worker. */
  private running: WorkerEvents | undefined = undefined;
  private answer: SaveAnswer | undefined = undefined;
  private stderr = '';

  /** @returns undefined if the shell does not exist or cannot be started */
  static start(path: string): LauncherShell | undefined {
    let shell: ChildProcess;
    try {
      shell = spawn(path, ['-c', SCRIPT, 'respd-launcher', ...WORKER_ARGUMENTS], {
        stdio: ['pipe', 'pipe', 'ignore', 'pipe'],
        env: workerEnvironment(),
        cwd: WORKER_FOLDER,
        detached: true,
      });
    } catch {
      // Most fork errors are thrown, as is a refusal by Node's permission model. A later save
      // reports its own error.
      return undefined;
    }
    shell.on('error', () => {});
    return shell.pid === undefined ? undefined : new LauncherShell(shell);
  }

  private constructor(private readonly shell: ChildProcess) {
    const { stdin, stdio, stdout } = shell;
    this.input = stdin!;
    this.commands = stdio[3] as Writable;
    onLines(stdout!, (line) => this.heard(line));
    for (const part of [stdin!, stdout!, this.commands]) part.on('error', () => {});
    // If the shell is killed, its waiting child keeps the pipes open, and `close` would not be emitted.
    shell.once('exit', () => this.close());
    shell.once('close', () => this.ended());
    // The shell must not keep the server's process alive.
    shell.unref();
    for (const pipe of [stdin, stdout, this.commands]) (pipe as { unref?(): void }).unref?.();
  }

  get isReady(): boolean {
    return this.waiting !== 0 && !this.isOver;
  }

  /** Starts a worker. Requires `isReady`. */
  launch(node: string, events: WorkerEvents): WorkerProcess {
    const pid = this.waiting;
    this.waiting = 0;
    this.running = events;
    this.answer = undefined;
    this.stderr = '';
    this.commands.write(`${node}\n`);
    this.input.write(workerScript());
    return { pid, input: this.input, kill: () => this.kill(pid) };
  }

  close(): void {
    this.isOver = true;
    this.input.destroy();
    this.commands.destroy();
  }

  private kill(pid: number): void {
    if (this.running === undefined) return;
    // It may have exited.
    trySystem(() => process.kill(pid, 'SIGKILL'));
  }

  private heard(line: string): void {
    const [, word, number] = /^(pid|end) (\d+)$/.exec(line) ?? [];
    if (word === 'pid') this.waiting = Number(number);
    else if (word === 'end') this.workerEnded(Number(number));
    else if (line === READY) this.running?.onReady();
    else if (line.startsWith('{"')) this.answer = parseAnswer(line);
    else this.stderr = `${this.stderr}${line}\n`.slice(-STDERR_KEPT);
  }

  private workerEnded(status: number): void {
    const { answer, running, stderr } = this;
    this.running = undefined;
    if (answer === undefined || !('bytes' in answer)) this.close();
    const signal = status > SIGNALLED ? status - SIGNALLED : 0;
    running?.onEnd({ answer, signal, exitCode: status, stderr });
  }

  /** The shell has exited. A worker that it started will see its input close. */
  private ended(): void {
    this.close();
    const { running } = this;
    this.running = undefined;
    const { exitCode, signalCode } = this.shell;
    const signal = signalCode === null ? 0 : 9;
    running?.onEnd({ answer: undefined, signal, exitCode: exitCode ?? 0, stderr: this.stderr });
  }
}
