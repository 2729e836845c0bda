/**
 * Prevents errors in a server's background work from crashing the application.
 *
 * The event loop calls into a server through its clock (timers, the cron, the end of a turn),
 * through callbacks of the disk and of snapshot workers, and through the server's outgoing
 * connections. Each of these entry points is wrapped here. An error is logged and also emitted as a
 * process warning, because most applications pass no logger, and the server keeps running. Errors
 * in client commands are caught in server/clients.
 */

import { type Disk, nodeDisk } from '../formats/disk.js';
import type { WorkerLauncher } from '../formats/snapshot/worker-process.js';
import { guarded, warnApplication } from '../platform/guarded.js';
import { LogThrottle } from '../platform/log-throttle.js';
import { stackOf } from '../platform/stack-trace.js';
import type { ServerLog } from '../server/log/log.js';
import type { Dial } from '../server/network/dial.js';
import { LEVELS } from './caller-log.js';

export class ErrorGuard {
  /** The application's logger, wrapped so that its exceptions do not reach the server. */
  readonly log: ServerLog;
  private readonly throttle = new LogThrottle();

  constructor(log: ServerLog) {
    const logFailed = (error: unknown) => void this.warn("respd's logger threw an error", error);
    this.log = { ...log };
    for (const level of LEVELS) this.log[level] = guarded(log[level], logFailed);
  }

  readonly onError = (error: unknown): void => {
    const text = this.warn('A background task of respd failed', error);
    if (text !== undefined) this.log.warning(text);
  };

  disk(): Disk {
    const { onError } = this;
    return {
      ...nodeDisk,
      syncLater: (fd, done) => nodeDisk.syncLater(fd, guarded(done, onError)),
      statLater: (path, done) => nodeDisk.statLater(path, guarded(done, onError)),
      syncFolderLater: (path, done) => nodeDisk.syncFolderLater(path, guarded(done, onError)),
      removeLater: (path, done) => nodeDisk.removeLater(path, guarded(done, onError)),
    };
  }

  workers(launcher: WorkerLauncher): WorkerLauncher {
    const { onError } = this;
    return {
      launch: (events) =>
        launcher.launch({
          onFailed: guarded((why) => events.onFailed(why), onError),
          onReady: guarded(() => events.onReady(), onError),
          onEnd: guarded((end) => events.onEnd(end), onError),
        }),
      prepare: () => launcher.prepare(),
      stop: () => launcher.stop(),
    };
  }

  /**
   * Wraps outgoing connections. If a listener throws, the connection is closed, because its parser may be out
   * of sync.
   */
  dial(dial: Dial): Dial {
    return (target, onReady) => {
      const failed = (error: unknown) => {
        this.onError(error);
        stream.destroy();
      };
      const stream = dial(target, guarded(onReady, failed));
      const emit = stream.emit.bind(stream);
      stream.emit = (event: string | symbol, ...args: unknown[]) => {
        try {
          return emit(event, ...args);
        } catch (error) {
          failed(error);
          return true;
        }
      };
      return stream;
    };
  }

  /** @returns the warning's text, or undefined if the same error was reported less than a minute ago */
  private warn(what: string, error: unknown): string | undefined {
    if (!this.throttle.allows(String(error))) return undefined;
    const text = `${what}, and the server keeps running: ${stackOf(error)}`;
    warnApplication(text);
    return text;
  }
}
