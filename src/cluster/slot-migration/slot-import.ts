/**
 * The target side of an atomic slot migration (slot-export.ts describes the steps). The source's
 * commands run like a client's, and so reach this node's replicas and AOF. Until the handover, the
 * imported keys count as stray keys (stray-keys.ts).
 *
 * Other clients are redirected, but a command that names no key (FT.DROPINDEX DD) can still reach
 * the imported keys. The copy then differs from the source's data, so the migration fails.
 */
import type { Database } from '../../keyspace/database.js';
import type { KeyspaceObserver } from '../../keyspace/events.js';
import { keySlot } from '../../keyspace/key-slot.js';
import { ReplyError } from '../../resp/reply-error.js';
import { type ClientApi, ClientGate } from '../../server/api/client.js';
import { Move, type MoveParts, type MovePlan } from './move.js';
import type { StrayKeys } from './stray-keys.js';

export class SlotImport extends Move implements KeyspaceObserver {
  readonly operation = 'IMPORT';
  /** Monotonic time after which the slots must not be taken, because the source stops waiting. */
  private deadlineMs = 0;
  private readonly imported = new Set(this.slots);
  private wasModified = false;

  constructor(
    parts: MoveParts,
    plan: MovePlan,
    readonly client: ClientApi,
    private readonly strays: StrayKeys,
  ) {
    super(parts, plan, 'receiving-snapshot');
    strays.expect(this.slots);
    client.gate |= ClientGate.SlotSource;
    parts.keyspace.addObserver(this);
  }

  tick(): void {
    this.heardMs = this.client.lastInteractionMs;
    this.canContinue();
  }

  prepare(withinMs: number): void {
    this.enter('failover-requested');
    this.deadlineMs = this.parts.clock.monotonicNow() + withinMs;
  }

  /** Takes ownership of the slots. @throws ReplyError if it has not taken them, which is final */
  finish(sourceEpoch: number): void {
    const { clock, cluster, pauses } = this.parts;
    const nowMs = clock.monotonicNow();
    if (nowMs > this.deadlineMs) this.end('failed', 'The handover took too long');
    // A new config epoch would take this node's own slots back from a replica that has replaced it.
    const mayBeReplaced = pauses.has('failover') || !cluster.view.isUp;
    if (mayBeReplaced) this.end('failed', 'The target is failing over, or sees the cluster down');
    if (!this.canContinue()) throw new ReplyError(`ERR ${this.facts().message}`);
    cluster.command(nowMs, (admin) => {
      admin.takeSlots(this.slots, sourceEpoch);
      this.end('success');
    });
  }

  protected override abortReason(): string | undefined {
    const { clients, memoryLimit } = this.parts;
    if (clients.byId(this.client.id) === undefined) return 'The source has closed the connection';
    if (this.wasModified) return 'A command on the target has changed imported keys';
    if (memoryLimit.isFull) return "The slots don't fit into maxmemory";
    return super.abortReason();
  }

  protected release(): void {
    this.parts.keyspace.removeObserver(this);
    this.client.gate &= ~ClientGate.SlotSource;
    this.client.close(true);
    if (this.state === 'success') this.strays.keep(this.slots);
    else this.strays.drop(this.slots);
  }

  // ---- KeyspaceObserver

  keyChanged(_db: Database, key: Uint8Array, by: 'command' | 'server'): void {
    if (by === 'command' && this.parts.call.client === this.client) return;
    this.wasModified ||= this.imported.has(keySlot(key, 0, key.length));
  }

  keyEvent(): void {}

  // `Move.abortReason` detects a flush, and a cluster node rejects SWAPDB.
  flushed(): void {}

  swapped(): void {}
}
