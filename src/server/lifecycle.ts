/**
 * Shutdown, by SHUTDOWN or a signal.
 *
 *     asked (a signal) ──cron──> waiting ──replicas in sync──> preparing ──data is saved──> stopped
 *           └──SHUTDOWN ABORT       └──SHUTDOWN ABORT              └──the save fails
 *                                                                     ──> the server keeps running
 *
 * The server first runs the requests that it has only put off for its own work, since Redis would have
 * run them already. It then pauses writes and waits up to `shutdown-timeout` for lagging replicas. Otherwise
 * the last acknowledged writes would be lost with the server. A member of a group that elects waits instead
 * until it has passed on its role and its clients.
 *
 * The DataKeeper then stops background saves and rewrites, and saves a final snapshot if save
 * points are configured. That save runs in slices, so that signals are still handled, but all
 * clients are paused, since their changes would be missing from it. If it fails, the server keeps
 * running unless the shutdown is forced. The same holds if the AOF can be neither fsynced nor rewritten,
 * except with NOSAVE, which never rewrites it.
 *
 * Finally the server stops listening, fsyncs the AOF, flushes pending output, closes all
 * connections and notifies its owner. The command line then exits the process, while a library's
 * host keeps running.
 *
 * Source: prepareForShutdown and finishShutdown in Redis 7.2's server.c.
 */

import { stackOf } from '../platform/stack-trace.js';
import { setImmediate } from '../platform/timers.js';
import { fileErrorText } from '../text/system-error.js';
import type { ClientApi } from './api/client.js';
import type { Clock } from './api/clock.js';
import type { Log } from './api/log.js';
import type { PausesApi } from './api/pauses.js';
import type { Lifecycle, ShutdownOptions } from './api/server.js';
import type { Cron } from './cron.js';

/**
 * The running background job: an RDB save, an AOF rewrite, or the rewrite that first creates the
 * AOF.
 */
export type BackgroundWork = 'snapshot' | 'rewrite' | 'first base';

/** The persistence operations that shutdown needs. */
export interface DataKeeper {
  readonly work: BackgroundWork | undefined;
  /** Aborts the background job and removes its partial output. */
  endWork(): void;
  /** Whether save points are configured. */
  readonly hasSavePoints: boolean;
  /** Saves a snapshot in slices. @returns whether it succeeded; a failure is logged */
  save(): Promise<boolean>;
  readonly hasAof: boolean;
  /** Fsyncs the AOF, or else rewrites it if it may. @returns false if only the memory has all writes */
  secureAof(maySave: boolean): Promise<boolean>;
  /** Removes the partial output of `save`, before the process exits immediately. */
  abandonSave(): void;
}

/** The replicas, which should catch up before the server stops. */
export interface ShutdownReplicas {
  readonly areInSync: boolean;
  /** Requests acknowledgements from the replicas, as writes are being paused. */
  ask(): void;
  /** Called when the shutdown is cancelled. */
  forget(): void;
  /** Logs which replicas are in sync and which lag. */
  report(): void;
  /** Tells a replica that is in sync to start a cluster failover, or logs why none can. */
  handOver(): void;
}

/** A group that elects its master. Its member begins to leave when it sees that a shutdown is pending. */
export interface ShutdownGroup {
  readonly timeoutMs: number;
  readonly hasLeft: boolean;
  checkSoon(): void;
}

export interface LifecycleParts {
  readonly clock: Clock;
  readonly data: DataKeeper;
  readonly log: Log;
  readonly pauses: PausesApi;
  replicas(): ShutdownReplicas;
  group(): ShutdownGroup | undefined;
  /** `shutdown-timeout` in ms: how long to wait for replicas. */
  timeoutMs(): number;
  /**
   * Whether saving could overwrite an RDB file with less data: the server is loading, or is a
   * Sentinel.
   */
  lacksData(): boolean;
  /** Whether this is a cluster master with slots. */
  ownsSlots(): boolean;
  /** Whether a script is suspended. Signals are handled after it has finished. */
  isBusy(): boolean;
  /** Whether the cron is paused (DEBUG PAUSE-CRON), which also delays signals. */
  isCronPaused(): boolean;
  /** Resolves when the requests that only wait for a time slice or a snapshot have run, if there are any. */
  delayedRequests(): Promise<void> | undefined;
  /** On a replica, applies all that the master has sent. */
  applyHeldInput(): void;
  /** Fsyncs the AOF and stops the server. */
  stop(): Promise<void>;
}

/** The keywords of `shutdown-on-sigterm` and `shutdown-on-sigint`. */
export type ShutdownWord = 'default' | 'save' | 'nosave' | 'now' | 'force' | 'safe' | 'failover';

interface WaitingForReplicas {
  readonly untilMs: number;
  isOver(): boolean;
  end(outcome: 'over' | 'aborted'): void;
}

const NOT_SHUTTING_DOWN = 'ERR No shutdown in progress.';
const REFUSED = 'ERR Errors trying to SHUTDOWN. Check logs.';

export class ServerLifecycle implements Lifecycle {
  /** A shutdown requested by a signal that has not started yet. */
  private asked: ShutdownOptions | undefined = undefined;
  /** The shutdown in progress. Resolves to whether the server stopped. */
  private ending: Promise<boolean> | undefined = undefined;
  /** Set while waiting for replicas. */
  private waiting: WaitingForReplicas | undefined = undefined;

  constructor(private readonly parts: LifecycleParts) {}

  /** Whether a shutdown is requested or in progress. */
  get isShutdownPending(): boolean {
    return this.asked !== undefined || this.ending !== undefined;
  }

  /** The monotonic time at which the wait for replicas times out; undefined if not waiting. */
  get waitsUntilMs(): number | undefined {
    return this.waiting?.untilMs;
  }

  shutdown(options: ShutdownOptions, client: ClientApi): void {
    // The client gets a reply only if the shutdown fails.
    client.block({ kind: 'async' });
    void this.end(options)
      .then((isOver) => {
        if (!isOver) client.unblock((reply) => reply.error(REFUSED));
      })
      .catch(this.parts.clock.onError);
  }

  /** Deferred, because a signal sent before the client's request may be delivered after it. */
  abortShutdown(client: ClientApi): void {
    client.block({ kind: 'async' });
    setImmediate(() => {
      const isAborted = this.abort();
      client.unblock((reply) => (isAborted ? reply.ok() : reply.error(NOT_SHUTTING_DOWN)));
    });
  }

  private abort(): boolean {
    if (this.asked === undefined && this.waiting === undefined) return false;
    this.asked = undefined;
    this.waiting?.end('aborted');
    this.parts.log.notice('Shutdown manually aborted.');
    return true;
  }

  /**
   * Requests a shutdown with the configured keywords. It starts slightly later and can be aborted
   * until then.
   */
  shutdownBySignal(words: readonly ShutdownWord[]): void {
    if (this.isShutdownPending) return;
    this.asked = {
      save: words.includes('save') ? true : words.includes('nosave') ? false : undefined,
      now: words.includes('now'),
      force: words.includes('force'),
      safe: words.includes('safe'),
      failover: words.includes('failover'),
    };
    if (!this.parts.isCronPaused()) setImmediate(() => this.runRequested());
  }

  schedule(cron: Cron): void {
    cron.every(0, () => {
      this.runRequested();
      this.checkReplicas();
    });
  }

  /** Starts the shutdown that a signal requested. */
  runRequested(): void {
    const { asked } = this;
    if (asked === undefined || this.parts.isBusy()) return;
    this.asked = undefined;
    void this.end(asked);
  }

  /** Removes a partly written file before the process exits immediately. */
  abandon(): void {
    this.parts.data.abandonSave();
  }

  /**
   * Shuts the server down.
   * @returns whether it stopped; false if aborted, or if saving failed without FORCE
   */
  end(options: ShutdownOptions): Promise<boolean> {
    if (options.now) this.waiting?.end('over');
    this.ending ??= this.tryToEnd(options).then((isOver) => {
      if (!isOver) this.keepRunning();
      return isOver;
    });
    return this.ending;
  }

  private async tryToEnd(options: ShutdownOptions): Promise<boolean> {
    const { log, ownsSlots, replicas, stop } = this.parts;
    log.notice('User requested shutdown...');
    const delayed = this.parts.delayedRequests();
    if (delayed !== undefined) await delayed;
    const waiting = options.now ? undefined : this.waitForOthers();
    if (waiting !== undefined && (await waiting) === 'aborted') return false;
    replicas().report();
    if (!(await this.prepare(options))) {
      log.warning('Errors trying to shut down the server. Check the logs for more information.');
      return false;
    }
    if (options.failover && ownsSlots()) replicas().handOver();
    await stop();
    return true;
  }

  /** @returns false if the shutdown must be cancelled */
  private async prepare(options: ShutdownOptions): Promise<boolean> {
    try {
      if (!this.isSafe(options) || !this.endWork(options.force)) return false;
      return (await this.saveIfNeeded(options)) && (await this.secureAof(options));
    } catch (error) {
      // The next request must find no shutdown in progress.
      this.parts.log.warning(fileErrorText(error) ?? stackOf(error));
      return options.force;
    }
  }

  /** @returns false if the shutdown must be cancelled */
  private async secureAof({ force, save }: ShutdownOptions): Promise<boolean> {
    const { data, log, pauses } = this.parts;
    if (!data.hasAof || force) return true;
    this.parts.applyHeldInput();
    pauses.set('shutdown', { waits: 'all' });
    const exits = save === false;
    if (await data.secureAof(!exits)) return true;
    log.warning(`Error trying to write the AOF${exits ? '. Exit anyway.' : ", can't exit."}`);
    return exits;
  }

  /** Resumes normal operation after a failed or aborted shutdown. */
  private keepRunning(): void {
    const { pauses, replicas } = this.parts;
    this.ending = undefined;
    replicas().forget();
    if (pauses.has('shutdown')) pauses.end('shutdown');
  }

  /** @returns undefined if there is nothing to wait for */
  private waitForOthers(): Promise<'over' | 'aborted'> | undefined {
    const { log, pauses, replicas, timeoutMs } = this.parts;
    const group = this.parts.group();
    if (group !== undefined) {
      group.checkSoon();
      return group.hasLeft ? undefined : this.wait(group.timeoutMs, () => group.hasLeft);
    }
    if (replicas().areInSync || timeoutMs() === 0) return undefined;
    replicas().ask();
    pauses.set('shutdown', { waits: 'writes' });
    log.notice('Waiting for replicas before shutting down.');
    return this.wait(timeoutMs(), () => replicas().areInSync);
  }

  private async wait(ms: number, isOver: () => boolean): Promise<'over' | 'aborted'> {
    const outcome = await new Promise<'over' | 'aborted'>((end) => {
      this.waiting = { untilMs: this.parts.clock.monotonicNow() + ms, isOver, end };
    });
    this.waiting = undefined;
    return outcome;
  }

  private checkReplicas(): void {
    const { waiting } = this;
    if (waiting === undefined) return;
    const isOver = this.parts.clock.monotonicNow() >= waiting.untilMs;
    if (isOver || waiting.isOver()) waiting.end('over');
  }

  /** @returns false if the shutdown must be cancelled */
  private isSafe({ force, safe }: ShutdownOptions): boolean {
    const { log, ownsSlots } = this.parts;
    if (!safe || !ownsSlots()) return true;
    const outcome = force ? 'Exit anyway.' : "Can't exit.";
    log.warning(`This master has slots, and the cluster may go down without it. ${outcome}`);
    return force;
  }

  /** @returns false if the shutdown must be cancelled */
  private endWork(force: boolean): boolean {
    const { data, log } = this.parts;
    const { work } = data;
    if (work === undefined) return true;
    if (work === 'snapshot') {
      log.warning('There is a child saving an .rdb. Killing it!');
    } else {
      // An AOF without its base file is useless, and there may be no other copy of the data.
      if (work === 'first base') {
        log.warning(`Writing initial AOF${force ? '. Exit anyway.' : ", can't exit."}`);
        if (!force) return false;
      }
      log.warning('There is a child rewriting the AOF. Killing it!');
    }
    data.endWork();
    return true;
  }

  /** @returns false if the shutdown must be cancelled */
  private async saveIfNeeded({ save, force }: ShutdownOptions): Promise<boolean> {
    const { data, lacksData, log, pauses } = this.parts;
    // A partly loaded dataset must not overwrite the complete file.
    if (save === false || lacksData() || !(save ?? data.hasSavePoints)) return true;
    this.parts.applyHeldInput();
    log.notice('Saving the final RDB snapshot before exiting.');
    pauses.set('shutdown', { waits: 'all' });
    if (await data.save()) return true;
    log.warning(`Error trying to save the DB${force ? '. Exit anyway.' : ", can't exit."}`);
    return force;
  }
}
