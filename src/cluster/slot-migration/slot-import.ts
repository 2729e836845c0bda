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
import { invalidEpoch } from '../state/admin.js';
import { historyOf } from '../state/last-import.js';
import { beginHandover } from './handover.js';
import { Move, type MoveParts, type MovePlan } from './move.js';
import { isReplicated, replicasToAwait } from './target-replicas.js';

export class SlotImport extends Move implements KeyspaceObserver {
  readonly operation = 'IMPORT';
  /** Monotonic time after which the slots must not be taken, because the source stops waiting. */
  private deadlineMs = 0;
  private readonly imported = new Set(this.slots);
  private readonly awaited = replicasToAwait(this.plan);
  /** Where the import ends in the replication stream, as of the source's last WAIT. */
  private streamEnd = this.streamPosition();
  private wasModified = false;
  private isTaking = false;
  private hasTaken = false;

  constructor(
    parts: MoveParts,
    plan: MovePlan,
    readonly client: ClientApi,
  ) {
    super(parts, plan, 'receiving-snapshot');
    parts.strays.expect(this.slots);
    client.gate |= ClientGate.SlotSource;
    parts.keyspace.addObserver(this);
  }

  tick(): void {
    this.heardMs = this.client.lastInteractionMs;
    this.canContinue();
  }

  /** Replicas may join, leave or fail meanwhile, so the condition is no fixed number. */
  awaitReplicas(): void {
    const { awaited, client, parts } = this;
    const { view } = parts.cluster;
    const { lostData, replicas, waits } = parts.replication;
    this.streamEnd = this.streamPosition();
    const { offset } = this.streamEnd;
    // A master that has started empty would yield to a replica that has kept its data, but lacks these keys.
    const mayYield = () => lostData.mayLackData && view.myself.replicas.size > 0;
    waits.awaitCondition(
      client,
      () => !mayYield() && isReplicated(view, awaited, replicas.facts(), offset),
    );
  }

  private streamPosition(): { history: string; offset: number } {
    const { history, offset } = this.parts.replication;
    return { history: historyOf(history.id), offset };
  }

  prepare(withinMs: number): void {
    this.enter('failover-requested');
    this.deadlineMs = this.parts.clock.monotonicNow() + withinMs;
  }

  /** Starts to take the slots. @throws ReplyError if it will not, which is final */
  finish(sourceEpoch: number): void {
    const { cluster, strays } = this.parts;
    if (this.isTaking) return;
    if (!cluster.view.isCredible(sourceEpoch)) throw invalidEpoch(sourceEpoch);
    if (!this.mayTake()) throw new ReplyError(`ERR ${this.facts().message}`);
    this.isTaking = true;
    const onTaken = () => {
      this.hasTaken = true;
      this.enter('failover-granted');
      strays.keep(this.slots);
    };
    beginHandover(this.parts, {
      ranges: this.plan.ranges,
      rival: this.plan.source,
      aboveEpoch: sourceEpoch,
      taker: { end: this.streamEnd, mayTake: () => this.mayTake(), onTaken },
      onSettled: () => {
        if (this.slots.every((slot) => cluster.view.serves(slot))) this.end('success');
        else this.end('failed', 'Another node has claimed the slots');
      },
    });
  }

  private mayTake(): boolean {
    const { clock, cluster, pauses } = this.parts;
    if (clock.monotonicNow() > this.deadlineMs) this.end('failed', 'The handover took too long');
    if (pauses.has('failover') || !cluster.view.isUp)
      this.end('failed', 'The target is failing over, or sees the cluster down');
    return this.canContinue();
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
    if (!this.hasTaken) this.parts.strays.drop(this.slots);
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
