/**
 * Slows writers down before a replica has to be given up.
 *
 * What is written while a replica gets all data, or is slow, waits for it, and `client-output-buffer-limit`
 * says how much may. In Redis a replica that exceeds it is cut off, comes back, needs all data once more,
 * and exceeds it again: for ever, if writes go on as they do. Here the stream may grow, from half of the
 * limit on, only by so much a second:
 *
 *     it gets the data       what is left of the limit, spread over the time that this will still take
 *     it follows             what it takes itself; less, the less is left, so that it catches up
 *
 * The soft limit may be exceeded for its seconds. A replica that will have caught up long before gets its
 * data, loads them and takes what has gathered, while writers go on as far as the hard limit lets them.
 *
 * So the limit is come near and not reached. Who writes waits for a moment after each turn that has brought
 * more. A single huge write may still exceed the limit, and then it cuts. For a replica that says nothing
 * nobody waits.
 */
import type { Clock } from '../../server/api/clock.js';
import type { Log } from '../../server/api/log.js';
import type { PausesApi } from '../../server/api/pauses.js';
import type { OutputLimit } from '../../server/clients/output-limits.js';
import { LogThrottle } from '../../server/log-throttle.js';
import type { History } from '../history.js';
import type { Replica } from './replica.js';

/** Writers are slowed from this part of the limit on. */
const SLOW_FROM = 0.5;
/** Who follows the stream is alive if it has said so within this time. */
const SILENT_MS = 5000;
/** How fast a replica takes the stream is measured over at least so long. */
const MEASURED_MS = 200;
/** Writers wait no longer than this at a time, whatever they owe; and less isn't worth a pause. */
const PAUSE_MAX_MS = 250;
const PAUSE_MIN_MS = 1;
const DEBT_MAX_MS = 5000;
/** A replica that takes nothing yet is thought to load its data for so long. */
const LOADS_MS = 10_000;
/** Of the time for which the soft limit may be exceeded, so much is counted on. */
const SOFT_SHARE = 0.5;
/** The slowest pace, in bytes per second: nobody waits for ever. */
const PACE_MIN = 16 * 1024;

export interface WriterPaceParts {
  readonly clock: Clock;
  readonly history: History;
  readonly log: Log;
  readonly pauses: PausesApi;
  replicas(): Iterable<Replica>;
  /** `client-output-buffer-limit replica`, and the backlog's size: a replica may always have as much. */
  limit(): OutputLimit;
  backlogBytes(): number;
  /** How long the snapshot for replicas will still take, in ms. */
  syncMs(): number;
}

export class WriterPace {
  /** Whether writers are slowed down; and for how long they have waited in all, in ms. */
  isSlowing = false;
  waitedMs = 0;
  /** What writers have yet to wait for what they have written. */
  private debtMs = 0;
  private checkedMs = 0;
  private checkedOffset = 0;
  /** Since when the soft limit has been exceeded, by the monotonic clock; undefined: it isn't. */
  private softSinceMs: number | undefined = undefined;

  private readonly told: LogThrottle;

  constructor(private readonly parts: WriterPaceParts) {
    this.told = new LogThrottle(() => parts.clock.monotonicNow());
  }

  /** To be called at each turn's end that sends to replicas. */
  check(): void {
    const now = this.parts.clock.monotonicNow();
    const replica = this.furthestBehind();
    const pending = replica?.pendingBytes ?? 0;
    const limitBytes = replica === undefined ? 0 : this.limitFor(replica, pending, now);
    if (replica === undefined || pending < limitBytes * SLOW_FROM) {
      this.end();
      return;
    }
    if (!this.isSlowing) this.begin(replica, pending, limitBytes, now);
    const { offset } = this.parts.history;
    const written = offset - this.checkedOffset;
    const costMs = (written / this.paceFor(replica, limitBytes - pending, limitBytes)) * 1000;
    this.debtMs = Math.max(0, Math.min(this.debtMs - (now - this.checkedMs), DEBT_MAX_MS)) + costMs;
    this.checkedMs = now;
    this.checkedOffset = offset;
    this.pause(now);
  }

  /** The limit that would cut the replica off, in bytes. */
  private limitFor(replica: Replica, pending: number, now: number): number {
    const { hardBytes, softBytes, softSeconds } = this.parts.limit();
    const soft = softBytes === 0 ? Number.POSITIVE_INFINITY : softBytes;
    const hard =
      hardBytes === 0 ? Number.POSITIVE_INFINITY : Math.max(hardBytes, this.parts.backlogBytes());
    if (pending <= soft) this.softSinceMs = undefined;
    else this.softSinceMs ??= now;
    if (replica.hasCaughtUp) return Math.min(hard, soft);
    const exceededMs = now - (this.softSinceMs ?? now) + this.catchUpMs(replica, pending);
    return exceededMs < softSeconds * 1000 * SOFT_SHARE ? hard : Math.min(hard, soft);
  }

  /** How long a replica will probably take until it has all that waits for it. */
  private catchUpMs(replica: Replica, pending: number): number {
    if (replica.state !== 'online') return this.parts.syncMs() + LOADS_MS;
    const taken = replica.takesPerSecond(MEASURED_MS);
    return taken === 0 ? LOADS_MS : (pending / taken) * 1000;
  }

  private furthestBehind(): Replica | undefined {
    let furthest: Replica | undefined;
    for (const replica of this.parts.replicas()) {
      if (replica.state === 'online' && replica.lagMs > SILENT_MS) continue;
      if (replica.pendingBytes > (furthest?.pendingBytes ?? 0)) furthest = replica;
    }
    return furthest;
  }

  /** By how much the stream may grow, in bytes per second. @param left of the limit */
  private paceFor(replica: Replica, left: number, limitBytes: number): number {
    if (!replica.hasCaughtUp) {
      const ms = replica.state === 'online' ? LOADS_MS : this.parts.syncMs() + LOADS_MS;
      return Math.max(PACE_MIN, replica.takesPerSecond(MEASURED_MS) + left / (ms / 1000));
    }
    // From one and a half times what it takes, at half of the limit, to half of that at its end.
    const share = left / (limitBytes * (1 - SLOW_FROM));
    return Math.max(PACE_MIN, replica.takesPerSecond(MEASURED_MS) * (SLOW_FROM + share));
  }

  private begin({ name }: Replica, pending: number, limitBytes: number, now: number): void {
    this.isSlowing = true;
    this.debtMs = 0;
    this.checkedMs = now;
    this.checkedOffset = this.parts.history.offset;
    if (!this.told.allows(name)) return;
    this.parts.log.notice(
      `Slowing writers down: ${pending} bytes wait for replica ${name}, which may have ${limitBytes}.`,
    );
  }

  private end(): void {
    if (!this.isSlowing) return;
    this.isSlowing = false;
    this.parts.pauses.end('slow replica');
  }

  private pause(now: number): void {
    const { pauses } = this.parts;
    if (this.debtMs < PAUSE_MIN_MS || pauses.has('slow replica')) return;
    const ms = Math.min(this.debtMs, PAUSE_MAX_MS);
    this.waitedMs += ms;
    pauses.set('slow replica', { waits: 'writes', untilMs: now + ms });
  }
}
