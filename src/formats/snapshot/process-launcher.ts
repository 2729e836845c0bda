/**
 * Starts snapshot workers: directly while the server is small, and later through a launcher shell
 * that was started before it grew. supervised-worker.ts handles their failures.
 */
import { isPackagedApplication } from '../../platform/runtime.js';
import { LauncherShell } from './launcher-shell.js';
import { nodeProgram } from './node-program.js';
import { SupervisedWorker, type SupervisionParts } from './supervised-worker.js';
import {
  spawnWorker,
  type WorkerEvents,
  type WorkerLauncher,
  type WorkerProcess,
} from './worker-process.js';

/** A shell path that disables the launcher shell. Workers are then always started directly. */
export const NO_SHELL = '';

export class ProcessLauncher implements WorkerLauncher {
  private shell: LauncherShell | undefined = undefined;
  /** Limits attempts to start a shell to one per snapshot, in case they keep failing. */
  private mayPrepare = true;

  constructor(
    private readonly parts: SupervisionParts,
    private readonly shellPath = '/bin/sh',
  ) {}

  launch(events: WorkerEvents): WorkerProcess {
    this.mayPrepare = true;
    return new SupervisedWorker((watched) => this.start(watched), events, this.parts);
  }

  prepare(): void {
    // Other platforms start processes without copying page tables.
    if (process.platform !== 'linux' || this.shellPath === NO_SHELL || !this.mayPrepare) return;
    if (this.shell !== undefined && !this.shell.isOver) return;
    this.mayPrepare = false;
    if (nodeProgram() !== undefined) this.shell = LauncherShell.start(this.shellPath);
  }

  stop(): void {
    this.shell?.close();
    this.shell = undefined;
  }

  private start(events: WorkerEvents): WorkerProcess | undefined {
    const node = nodeProgram();
    if (node === undefined) {
      const why = isPackagedApplication()
        ? 'is an application, not Node.js'
        : 'was removed or replaced, so restart the server';
      events.onFailed(`${process.execPath} ${why}`);
      return undefined;
    }
    return this.shell?.isReady ? this.shell.launch(node, events) : spawnWorker(node, events);
  }
}
