/**
 * All pauses in one table: for each purpose, what has to wait and until when.
 *
 *     purpose     what waits        until
 *     client      writes, or all    the time that CLIENT PAUSE was given, or CLIENT UNPAUSE
 *     shutdown    all               the data can't be saved, and the server goes on
 *     migration   writes            the target has answered
 *     slot export  eviction         the slot is copied; commands for it are the router's business
 *     slot import  eviction         the slots are this node's, or are not to come
 *     script      eviction          it is done; what commands do meanwhile is the gate's business
 *     loading     eviction          the data are there; likewise
 *     failover    writes            it is over, or has taken too long
 *     replica     expiry            the server is a master again
 *     slow replica  writes          a moment has passed, in which it has taken some
 *
 * Who waits for more waits for all that is weaker, too: expiry < eviction < writes < all. So the
 * strongest pause says what holds. It is worked out when a pause begins or ends, and put where it is
 * asked for: the gate's bit, and `Keyspace.expiryHeld`. Another reason to pause is another row.
 *
 * Source of the behaviour: https://redis.io/docs/latest/commands/client-pause/
 */
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { BlockReason, ClientApi } from '../api/client.js';
import type { Clock, TimerHandle } from '../api/clock.js';
import { MAY_CHANGE } from '../api/command-table.js';
import type { Pause, PausePurpose, PausesApi } from '../api/pauses.js';
import { type Gate, type PauseGate, ServerGate } from '../execution/gate.js';
import type { ServerPart } from '../part.js';

/** What can wait, the weakest first. */
const Level = { nothing: 0, expiry: 1, eviction: 2, writes: 3, replicas: 3, all: 4 } as const;

interface Row {
  /** Of Level. */
  readonly level: number;
  /** Infinity: until it is ended. */
  readonly untilMs: number;
  readonly timer: TimerHandle | undefined;
}

export interface PausesParts {
  readonly clock: Clock;
  readonly gate: Gate;
  readonly keyspace: Keyspace;
}

/** A client whose command has to come again when a pause has ended. */
class PausedClient implements BlockReason {
  readonly kind = 'pause';

  constructor(
    readonly client: ClientApi,
    private readonly pauses: Pauses,
  ) {}

  get isAnsweredFirst(): boolean {
    return this.pauses.isBusy;
  }

  onUnblock(): void {
    this.pauses.forget(this);
  }

  onClose(): void {
    this.pauses.forget(this);
  }
}

export class Pauses implements PausesApi, PauseGate, ServerPart {
  /** Told when commands that have waited may come again. */
  onRelease: () => void = () => {};
  private readonly rows = new Map<PausePurpose, Row>();
  /** The strongest row's. */
  private level: number = Level.nothing;
  private readonly paused = new Set<PausedClient>();

  constructor(private readonly parts: PausesParts) {}

  set(purpose: PausePurpose, { waits, untilMs = Number.POSITIVE_INFINITY }: Pause): void {
    const { clock } = this.parts;
    const now = clock.monotonicNow();
    const before = this.rows.get(purpose);
    const isLonger = before !== undefined && before.untilMs > now;
    const level = isLonger ? Math.max(before.level, Level[waits]) : Level[waits];
    const until = isLonger ? Math.max(before.untilMs, untilMs) : untilMs;
    if (until <= now) {
      this.end(purpose);
      return;
    }
    clock.clearTimer(before?.timer);
    const isEndless = until === Number.POSITIVE_INFINITY;
    const timer = isEndless ? undefined : clock.setTimer(() => this.end(purpose), until - now);
    this.rows.set(purpose, { level, untilMs: until, timer });
    this.apply();
  }

  end(purpose: PausePurpose): void {
    this.lift(purpose);
    this.release();
  }

  lift(purpose: PausePurpose): void {
    this.parts.clock.clearTimer(this.rows.get(purpose)?.timer);
    this.rows.delete(purpose);
    this.apply();
  }

  release(): void {
    for (const { client } of [...this.paused]) client.unblock();
    this.onRelease();
  }

  has(purpose: PausePurpose): boolean {
    return this.rows.has(purpose);
  }

  isPaused(what: 'expiry' | 'eviction' | 'writes' | 'replicas'): boolean {
    return this.level >= Level[what];
  }

  /** Puts what holds where it is asked for. */
  private apply(): void {
    const { gate, keyspace } = this.parts;
    this.level = Level.nothing;
    for (const { level } of this.rows.values()) this.level = Math.max(this.level, level);
    gate.set(ServerGate.Paused, this.isPaused('writes'));
    keyspace.expiryHeld = this.isPaused('expiry');
  }

  // ---- PauseGate

  holds(bits: number): boolean {
    return this.level === Level.all || (this.isPaused('writes') && (bits & MAY_CHANGE) !== 0);
  }

  /** A command of this client has to wait; it comes again when a pause has ended. */
  hold(client: ClientApi): void {
    const paused = new PausedClient(client, this);
    this.paused.add(paused);
    client.block(paused);
  }

  /** The client waits no more, or is gone. */
  forget(paused: PausedClient): void {
    this.paused.delete(paused);
  }

  /** Whether Redis would do nothing else until the pause has ended, not even see that a client goes. */
  get isBusy(): boolean {
    return this.rows.has('migration') || this.rows.has('script');
  }

  stop(): void {
    for (const { timer } of this.rows.values()) this.parts.clock.clearTimer(timer);
  }
}
