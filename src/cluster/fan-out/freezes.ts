/**
 * Keeps keys on this node while cluster-wide queries run. The shards of a query read at different moments, so
 * a key that migrates in between would be counted twice, or not at all.
 *
 * This is a readers-writer lock. Queries share it. MIGRATE and the handover of an atomic migration wait for
 * the queries that hold it, and later queries wait for them, so that neither side starves. A coordinator
 * takes the locks of all nodes in the order of their IDs, which rules out a deadlock.
 */
import type { ClusterParts } from '../parts.js';
import type { SlotMoves } from '../slot-migration/slot-moves.js';

export interface Freeze {
  /** Monotonic time at which it ends, in case the coordinator has stalled. */
  readonly untilMs: number;
  onGranted(): void;
  /** Whether its owner has gone, such as a connection that has closed. */
  isAbandoned?(): boolean;
}

export class Freezes {
  private readonly granted = new Set<Freeze>();
  private readonly waiting = new Set<Freeze>();
  private migration: 'none' | 'waits' | 'may run' = 'none';
  /** Whether queries have had the lock since a migration last had it. */
  private hadTurn = false;

  constructor(
    private readonly parts: ClusterParts,
    private readonly moves: SlotMoves,
  ) {}

  get isFrozen(): boolean {
    return this.granted.size > 0;
  }

  add(freeze: Freeze): void {
    this.waiting.add(freeze);
    this.poll();
  }

  /** @returns whether it was still in force */
  delete(freeze: Freeze): boolean {
    const wasGranted = this.granted.delete(freeze);
    this.waiting.delete(freeze);
    this.poll();
    return wasGranted;
  }

  /** Whether a migration must wait before it moves keys. It is then resumed when its turn has come. */
  holdsMigration(): boolean {
    if (this.migration === 'may run' || this.granted.size + this.waiting.size === 0) return false;
    this.migration = 'waits';
    return true;
  }

  /** Call it whenever a migration may have ended a step, or a connection may have closed. */
  poll(): void {
    const { granted, moves, parts, waiting } = this;
    if (granted.size + waiting.size === 0 && this.migration !== 'waits') return;
    const nowMs = parts.clock.monotonicNow();
    for (const freeze of granted)
      if (nowMs > freeze.untilMs || freeze.isAbandoned?.()) granted.delete(freeze);
    if (this.migration === 'may run' || parts.pauses.has('migration') || moves.isHandingOver)
      return;
    if (this.migration === 'waits' && granted.size > 0) return;
    if (this.migration === 'waits' && (this.hadTurn || waiting.size === 0)) {
      this.letMigrationRun();
      return;
    }
    for (const freeze of waiting) {
      waiting.delete(freeze);
      granted.add(freeze);
      this.hadTurn = true;
      freeze.onGranted();
    }
  }

  /**
   * Wakes the waiting migrations, and keeps new queries out until they have had a chance to start. One that
   * has started keeps them out by itself (see `poll`). One that comes too late asks `holdsMigration` again and
   * waits, so the timing here decides only whether migrations make progress.
   */
  private letMigrationRun(): void {
    const { clock, pauses } = this.parts;
    this.migration = 'may run';
    this.hadTurn = false;
    // A postponed MIGRATE runs at the end of the turn (`Turn.schedule`).
    pauses.release();
    // An atomic migration continues in `SlotExport.runSoon`.
    this.moves.tick();
    // Each of those is one deferred call away. Deferring twice comes after both, in whatever order they run.
    clock.defer(() => clock.defer(() => this.letQueriesRun()));
  }

  private letQueriesRun(): void {
    this.migration = 'none';
    this.poll();
  }
}
