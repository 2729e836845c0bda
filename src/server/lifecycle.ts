/**
 * How a server ends: SHUTDOWN and signals.
 *
 *     asked (a signal) ──cron──> waiting ──replicas have all──> preparing ──data are safe──> stopped
 *           └──SHUTDOWN ABORT       └──SHUTDOWN ABORT              └──they can't be saved
 *                                                                     ──> as if nothing had been
 *
 * Replicas that lag behind are waited for first, `shutdown-timeout` at most, and nothing is written
 * meanwhile: else what was acknowledged last would be lost with the server.
 *
 * What has to be done about the data is the DataKeeper's: children that write in the background are
 * ended, and a last snapshot is saved if there are save points. It is saved in slices, so that signals are
 * heard meanwhile; but clients wait, for whatever they changed now would not be in it. If it fails the
 * server goes on, unless it was told to end by all means.
 *
 * Then the server stops listening, forces the append-only file to disk, sends what is due, ends all
 * connections, and whoever started it is told, so that the command line can end the process and a library
 * can go on.
 *
 * Source: prepareForShutdown and finishShutdown in Redis 7.2's server.c.
 */

import { setImmediate } from '../platform/timers.js';
import type { ClientApi } from './api/client.js';
import type { Clock } from './api/clock.js';
import type { Log } from './api/log.js';
import type { PausesApi } from './api/pauses.js';
import type { Lifecycle, ShutdownOptions } from './api/server.js';
import type { Cron } from './cron.js';

/** What is being written in the background: an RDB file, or the append-only file's (first) base. */
export type BackgroundWork = 'snapshot' | 'rewrite' | 'first base';

/** Sees to it that no data are lost when the server ends. */
export interface DataKeeper {
  readonly work: BackgroundWork | undefined;
  /** Ends what is being written in the background, and removes what was written. */
  endWork(): void;
  /** Whether save points are configured. */
  readonly hasSavePoints: boolean;
  /** Saves all keys, in slices. @returns whether that was possible; if not, the log says why */
  save(): Promise<boolean>;
  /** Removes what `save` has written so far: the process ends at once. */
  abandonSave(): void;
}

/** Replicas, which are to have all before the server ends. */
export interface ShutdownReplicas {
  readonly areInSync: boolean;
  /** Nothing is written any more: has them asked how far they are. */
  ask(): void;
  /** The server goes on. */
  forget(): void;
  /** Tells the log who has all, and who hasn't. */
  report(): void;
}

export interface LifecycleParts {
  readonly clock: Clock;
  readonly data: DataKeeper;
  readonly log: Log;
  readonly pauses: PausesApi;
  replicas(): ShutdownReplicas;
  /** How long replicas are waited for, in ms: `shutdown-timeout`. */
  timeoutMs(): number;
  /** Whether a dump.rdb may have more than the server: it is loading, or is a Sentinel. */
  lacksData(): boolean;
  /** Whether a script is halfway through: signals wait until it is done. */
  isBusy(): boolean;
  /** Whether the cron stands still (DEBUG PAUSE-CRON): signals wait for it then. */
  isCronPaused(): boolean;
  /** Has the append-only file on disk, and ends everything. */
  stop(): Promise<void>;
}

/** The words of `shutdown-on-sigterm` and `shutdown-on-sigint`. */
export type ShutdownWord = 'default' | 'save' | 'nosave' | 'now' | 'force';

interface WaitingForReplicas {
  readonly untilMs: number;
  end(outcome: 'over' | 'aborted'): void;
}

const NOT_SHUTTING_DOWN = 'ERR No shutdown in progress.';
const REFUSED = 'ERR Errors trying to SHUTDOWN. Check logs.';

export class ServerLifecycle implements Lifecycle {
  /** What a signal has asked for, that was not begun yet. */
  private asked: ShutdownOptions | undefined = undefined;
  /** The end that is coming: whether it has come. */
  private ending: Promise<boolean> | undefined = undefined;
  /** While replicas are waited for. */
  private waiting: WaitingForReplicas | undefined = undefined;

  constructor(private readonly parts: LifecycleParts) {}

  /** Whether a signal has asked for the end, or it is coming. */
  get isShutdownPending(): boolean {
    return this.asked !== undefined || this.ending !== undefined;
  }

  /** When replicas will not be waited for any longer, by the monotonic clock; undefined: they aren't. */
  get waitsUntilMs(): number | undefined {
    return this.waiting?.untilMs;
  }

  shutdown(options: ShutdownOptions, client: ClientApi): void {
    // It gets no reply unless the server goes on.
    client.block({ kind: 'async' });
    void this.end(options)
      .then((isOver) => {
        if (!isOver) client.unblock((reply) => reply.error(REFUSED));
      })
      .catch(this.parts.clock.onError);
  }

  /** A signal that was sent before the client's request may be heard after it: both have come by then. */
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

  /** As `shutdown`, in the words of the configuration, a little later: until then it can be aborted. */
  shutdownBySignal(words: readonly ShutdownWord[]): void {
    if (this.isShutdownPending) return;
    this.asked = {
      save: words.includes('save') ? true : words.includes('nosave') ? false : undefined,
      now: words.includes('now'),
      force: words.includes('force'),
    };
    if (!this.parts.isCronPaused()) setImmediate(() => this.runRequested());
  }

  schedule(cron: Cron): void {
    cron.every(0, () => {
      this.runRequested();
      this.checkReplicas();
    });
  }

  /** Does what a signal has asked for. */
  runRequested(): void {
    const { asked } = this;
    if (asked === undefined || this.parts.isBusy()) return;
    this.asked = undefined;
    void this.end(asked);
  }

  /** The process ends at once: leaves no half-written file behind. */
  abandon(): void {
    this.parts.data.abandonSave();
  }

  /**
   * Ends the server.
   * @returns whether it has ended: not if the data can't be saved, unless forced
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
    const { log, replicas, stop } = this.parts;
    log.notice('User requested shutdown...');
    if (!options.now && !replicas().areInSync && (await this.waitForReplicas()) === 'aborted') {
      return false;
    }
    replicas().report();
    if (!this.endWork(options.force) || !(await this.savesIfDue(options))) {
      log.warning('Errors trying to shut down the server. Check the logs for more information.');
      return false;
    }
    await stop();
    return true;
  }

  /** The server doesn't end after all. */
  private keepRunning(): void {
    const { pauses, replicas } = this.parts;
    this.ending = undefined;
    replicas().forget();
    if (pauses.has('shutdown')) pauses.end('shutdown');
  }

  private async waitForReplicas(): Promise<'over' | 'aborted'> {
    const { clock, log, pauses, replicas, timeoutMs } = this.parts;
    const ms = timeoutMs();
    if (ms === 0) return 'over';
    replicas().ask();
    pauses.set('shutdown', { waits: 'writes' });
    log.notice('Waiting for replicas before shutting down.');
    const outcome = await new Promise<'over' | 'aborted'>((end) => {
      this.waiting = { untilMs: clock.monotonicNow() + ms, end };
    });
    this.waiting = undefined;
    return outcome;
  }

  private checkReplicas(): void {
    const { waiting } = this;
    if (waiting === undefined) return;
    const isOver = this.parts.clock.monotonicNow() >= waiting.untilMs;
    if (isOver || this.parts.replicas().areInSync) waiting.end('over');
  }

  /** @returns false: the server must go on */
  private endWork(force: boolean): boolean {
    const { data, log } = this.parts;
    const { work } = data;
    if (work === undefined) return true;
    if (work === 'snapshot') {
      log.warning('There is a child saving an .rdb. Killing it!');
    } else {
      // Without its base the log is worth nothing, and there may be no other copy of the data.
      if (work === 'first base') {
        log.warning(`Writing initial AOF${force ? '. Exit anyway.' : ", can't exit."}`);
        if (!force) return false;
      }
      log.warning('There is a child rewriting the AOF. Killing it!');
    }
    data.endWork();
    return true;
  }

  /** @returns false: the server must go on */
  private async savesIfDue({ save, force }: ShutdownOptions): Promise<boolean> {
    const { data, lacksData, log, pauses } = this.parts;
    // Half of the data must not take the place of all.
    if (save === false || lacksData() || !(save ?? data.hasSavePoints)) return true;
    log.notice('Saving the final RDB snapshot before exiting.');
    pauses.set('shutdown', { waits: 'all' });
    if (await data.save()) return true;
    log.warning(`Error trying to save the DB${force ? '. Exit anyway.' : ", can't exit."}`);
    return force;
  }
}
