/**
 * All active pauses, one row per purpose (Redis's pauseActions).
 *
 *     purpose       pauses           until
 *     client        writes or all    the CLIENT PAUSE timeout, or CLIENT UNPAUSE
 *     frozen        all              a test calls `resume`
 *     shutdown      writes or all    the shutdown fails or is aborted
 *     migration     writes           the MIGRATE target has replied
 *     slot export   eviction         the slot is copied; the router holds its commands
 *     slot import   eviction         the import succeeds or fails
 *     script        eviction         the script ends; the gate handles commands meanwhile
 *     loading       eviction         the dataset is loaded; the gate handles commands meanwhile
 *     failover      writes           the failover ends or times out
 *     group         eviction         the synchronous group serves again; the gate handles commands
 *     replica       expiry           the server is a master again
 *     import        expiry           `import-mode` is turned off
 *     slow replica  writes           a short delay has let the replica read some output
 *
 * Each level includes the weaker ones: expiry < eviction < writes < all. The strongest pause is
 * computed whenever a pause starts or ends, and cached where it is checked: in the gate bit and in
 * `Keyspace.expiryHeld`. A new reason to pause is just another row.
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

/** The pause levels, weakest first. */
const Level = { nothing: 0, expiry: 1, eviction: 2, writes: 3, replicas: 3, all: 4 } as const;

interface Row {
  /** A Level value. */
  readonly level: number;
  /** Infinity if the pause lasts until it is ended. */
  readonly untilMs: number;
  readonly timer: TimerHandle | undefined;
}

export interface PausesParts {
  readonly clock: Clock;
  readonly gate: Gate;
  readonly keyspace: Keyspace;
}

/** A client whose command is postponed until a pause ends. */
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
  /** Called when postponed commands may be retried. */
  onRelease: () => void = () => {};
  private readonly rows = new Map<PausePurpose, Row>();
  /** The level of the strongest active pause. */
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

  /** Recomputes the level and updates the gate and the keyspace. */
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

  /** Postpones the client's command until a pause ends. */
  hold(client: ClientApi): void {
    const paused = new PausedClient(client, this);
    this.paused.add(paused);
    client.block(paused);
  }

  /** Called when the client is unblocked or disconnects. */
  forget(paused: PausedClient): void {
    this.paused.delete(paused);
  }

  /**
   * Whether Redis would block entirely during this pause, and so not notice a client's half-close.
   */
  get isBusy(): boolean {
    return this.rows.has('migration') || this.rows.has('script');
  }

  stop(): void {
    for (const { timer } of this.rows.values()) this.parts.clock.clearTimer(timer);
  }
}
