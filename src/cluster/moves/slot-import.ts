/**
 * The target's end of a move (the steps: slot-export.ts). The source's commands run like a client's, and so reach
 * this node's replicas and append-only file. Until the slots are taken, their keys count as stray ones.
 */
import { ReplyError } from '../../resp/reply-error.js';
import { type Client, ClientGate } from '../../server/api/client.js';
import { Move, type MoveParts, type MovePlan } from './move.js';
import type { StrayKeys } from './stray-keys.js';

export class SlotImport extends Move {
  readonly operation = 'IMPORT';
  /** Until when the source waits for the slots to be taken, by the monotonic clock. */
  private deadlineMs = 0;

  constructor(
    parts: MoveParts,
    plan: MovePlan,
    readonly client: Client,
    private readonly strays: StrayKeys,
  ) {
    super(parts, plan, 'receiving-snapshot');
    strays.expect(this.slots);
    client.gate |= ClientGate.SlotSource;
  }

  tick(): void {
    this.heardMs = this.client.lastInteractionMs;
    this.canGoOn();
  }

  prepare(withinMs: number): void {
    this.enter('failover-requested');
    this.deadlineMs = this.parts.clock.monotonicNow() + withinMs;
  }

  /** Takes the slots. @throws ReplyError: it has not, and never will */
  finish(sourceEpoch: number): void {
    const { clock, cluster, pauses } = this.parts;
    const nowMs = clock.monotonicNow();
    if (nowMs > this.deadlineMs) this.end('failed', 'The handover took too long');
    // A new epoch would take its own slots back from a replica that has taken over.
    const mayBeReplaced = pauses.has('failover') || !cluster.view.isUp;
    if (mayBeReplaced) this.end('failed', 'The target is failing over, or sees the cluster down');
    if (!this.canGoOn()) throw new ReplyError(`ERR ${this.facts().message}`);
    cluster.command(nowMs, (admin) => {
      admin.takeSlots(this.slots, sourceEpoch);
      this.end('success');
    });
  }

  protected override obstacle(): string | undefined {
    const { clients, config, memory } = this.parts;
    const { maxmemory } = config.values;
    if (clients.byId(this.client.id) === undefined) return 'The source has closed the connection';
    if (maxmemory > 0 && memory.used() > maxmemory) return "The slots don't fit into maxmemory";
    return super.obstacle();
  }

  protected release(): void {
    this.client.gate &= ~ClientGate.SlotSource;
    this.client.close(true);
    if (this.state === 'success') this.strays.keep(this.slots);
    else this.strays.drop(this.slots);
  }
}
