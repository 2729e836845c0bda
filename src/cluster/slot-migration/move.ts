/**
 * Base class for both ends of an atomic slot migration: its name, state, timestamps and failure
 * conditions.
 */

import type { Dict } from '../../datastructs/dict.js';
import type { MoveFacts, MoveState, SlotRange } from '../../server/api/cluster/slot-moves.js';
import type { RespClient, RespClientEvents } from '../../server/network/resp-client.js';
import { dialNode, loginOf, watchAddress } from '../dial-node.js';
import type { ClusterParts } from '../parts.js';
import type { ClusterNode } from '../state/cluster-node.js';
import type { ClusterState } from '../state/cluster-state.js';
import { toSlots } from '../state/slot-map.js';
import { NodeCheck } from './node-check.js';
import { slotsText } from './slots-text.js';
import type { StrayKeys } from './stray-keys.js';

/** Replaces `repl-timeout` once the other node has a new address. The old one may still work. */
const MOVED_TIMEOUT_MS = 3000;

export interface MovePlan {
  readonly name: string;
  readonly ranges: readonly SlotRange[];
  readonly source: ClusterNode;
  readonly target: ClusterNode;
}

export interface MoveParts extends ClusterParts {
  readonly cluster: ClusterState;
  readonly strays: StrayKeys;
  onEnd(move: Move): void;
}

export abstract class Move {
  abstract readonly operation: MoveFacts['operation'];
  readonly slots: readonly number[];
  isOver = false;
  /** Monotonic time of the last contact with the other node. */
  protected heardMs: number;
  protected check: NodeCheck | undefined = undefined;
  private message = '';
  private readonly createdMs: number;
  private updatedMs: number;
  /** Unix time in ms at which commands for the slots were blocked. */
  private pausedAtMs: number | undefined = undefined;
  /** The dict of each database. A flush replaces it. */
  private readonly dicts: readonly Dict[];
  private readonly hasPeerMoved: () => boolean;

  constructor(
    protected readonly parts: MoveParts,
    readonly plan: MovePlan,
    public state: MoveState,
  ) {
    this.slots = toSlots(plan.ranges);
    this.heardMs = parts.clock.monotonicNow();
    this.createdMs = parts.clock.now();
    this.updatedMs = this.createdMs;
    this.dicts = parts.keyspace.databases.map(({ dict }) => dict);
    const isSource = plan.source === parts.cluster.view.myself;
    this.hasPeerMoved = watchAddress(isSource ? plan.target : plan.source);
  }

  /** Whether a ballot decides the outcome, so that nothing else can end the migration. */
  get isGranted(): boolean {
    return this.state === 'failover-granted';
  }

  /** Called ten times a second. */
  abstract tick(): void;

  /** Releases resources when the migration ends. */
  protected abstract release(): void;

  /**
   * Called when the cluster state has changed. Runs inside a `ClusterState` input, and must not
   * start another.
   */
  changed(): void {
    this.canContinue();
  }

  facts(): MoveFacts {
    const { createdMs, message, operation, state, updatedMs } = this;
    const { name, ranges, source, target } = this.plan;
    const ackedMs = this.parts.cluster.view.facts.unixMs(this.heardMs);
    const who = { name, operation, ranges, sourceId: source.id, targetId: target.id };
    const pausedMs = updatedMs - (this.pausedAtMs ?? updatedMs);
    return { ...who, createdMs, pausedMs, updatedMs, ackedMs, state, message, queuedBytes: 0 };
  }

  end(state: 'success' | 'failed' | 'cancelled', message = ''): void {
    if (this.isOver) return;
    this.isOver = true;
    this.enter(state);
    this.message = message;
    this.release();
    const { source, target } = this.plan;
    this.parts.log[state === 'failed' ? 'warning' : 'notice'](
      `Migration of slots ${slotsText(this.slots)} from ${source} to ${target}: ${state}. ${message}`,
    );
    this.parts.onEnd(this);
  }

  protected enter(state: MoveState): void {
    this.state = state;
    this.updatedMs = this.parts.clock.now();
    if (state === 'failover-paused') this.pausedAtMs = this.updatedMs;
  }

  /**
   * Connects to the other node's client port. Nothing may be sent before `onVerified`.
   * @returns undefined on failure, after calling `events.onClose`
   */
  protected dial(
    role: 'source' | 'target',
    events: RespClientEvents,
    onVerified: () => void,
  ): RespClient | undefined {
    const { parts } = this;
    const node = this.plan[role];
    const link = dialNode(parts, node, parts.config.values['tls-replication'], {
      ...events,
      onWritable: () => {
        this.check?.resume();
        events.onWritable?.();
      },
    });
    const onFailed = (message: string) => this.end('failed', message);
    this.check =
      link && new NodeCheck({ link, node, role, login: loginOf(parts), onVerified, onFailed });
    return link;
  }

  /** Fails the migration if `abortReason` reports a reason. @returns whether it is still running */
  protected canContinue(): boolean {
    const reason = this.isGranted ? undefined : this.abortReason();
    if (reason !== undefined) this.end('failed', reason);
    return !this.isOver;
  }

  protected abortReason(): string | undefined {
    const { clock, cluster, config, keyspace } = this.parts;
    const { source, target } = this.plan;
    if (keyspace.databases.some(({ dict }, i) => dict !== this.dicts[i]))
      return 'The data was flushed';
    const { owners } = cluster.view.slots;
    if (this.slots.some((slot) => owners[slot] !== source))
      return 'The source no longer owns all of the slots';
    if (!target.isMaster || !cluster.view.nodes.has(target.id)) {
      return 'The target is no longer a master of this cluster';
    }
    const silentMs = clock.monotonicNow() - this.heardMs;
    if (silentMs > MOVED_TIMEOUT_MS && this.hasPeerMoved())
      return 'The other node has changed its address';
    const isSilent = silentMs > config.values['repl-timeout'] * 1000;
    return isSilent ? this.silenceText() : undefined;
  }

  protected silenceText(): string {
    return 'The other node was silent for longer than repl-timeout';
  }
}
