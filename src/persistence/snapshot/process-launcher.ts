/** Starts workers: directly while the server is small, through a shell that was started before it grew. */
import { LauncherShell } from './launcher-shell.js';
import {
  spawnWorker,
  type WorkerEvents,
  type WorkerLauncher,
  type WorkerProcess,
} from './worker-process.js';

/** As the shell's path: workers are always started directly, and nothing runs before the first. */
export const NO_SHELL = '';

export class ProcessLauncher implements WorkerLauncher {
  private shell: LauncherShell | undefined = undefined;
  /** Whether a shell may be started: one for each snapshot at most, where there is no use in it. */
  private mayPrepare = true;

  constructor(private readonly shellPath = '/bin/sh') {}

  launch(events: WorkerEvents): WorkerProcess | undefined {
    this.mayPrepare = true;
    return this.shell?.isReady ? this.shell.launch(events) : spawnWorker(events);
  }

  prepare(): void {
    // Elsewhere nothing is copied to start a process.
    if (process.platform !== 'linux' || this.shellPath === NO_SHELL || !this.mayPrepare) return;
    if (this.shell !== undefined && !this.shell.isOver) return;
    this.mayPrepare = false;
    this.shell = LauncherShell.start(this.shellPath);
  }

  stop(): void {
    this.shell?.close();
    this.shell = undefined;
  }
}
