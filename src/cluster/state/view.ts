/**
 * The data that all parts of the cluster state machine share (`clusterState` in Redis): nodes,
 * slots and epochs, and the saves and notifications that are pending.
 */

import type { SlotRange } from '../../server/api/cluster/slot-moves.js';
import { NodeFlag } from '../bus/packet.js';
import { ClusterNode } from './cluster-node.js';
import type { ClusterOutputs, ClusterSettings, ServerFacts } from './outside.js';
import { SlotTable } from './slot-table.js';

/** Further nodes are ignored, whether they come from MEET or from gossip. */
const MAX_NODES = 4096;
/**
 * No real cluster reaches this epoch. Above it, an epoch is accepted only within MAX_EPOCH_STEP of
 * the current one, so that a bogus packet cannot exhaust the range.
 */
export const MAX_PLAIN_EPOCH = 2 ** 48;
const MAX_EPOCH_STEP = 2 ** 20;
const REPEAT_COMPLAINT_MS = 10_000;

export class ClusterView {
  /** Monotonic time of the current input. */
  nowMs = 0;
  /** All nodes, this one included, by id. */
  readonly nodes = new Map<string, ClusterNode>();
  /** The same nodes as an array. It is copy-on-write, so nodes can be removed during iteration. */
  all: readonly ClusterNode[] = [];
  readonly slots = new SlotTable();
  /** Slots of this node that it does not serve: another master claims them under the same epoch (ties.ts). */
  disputed: readonly SlotRange[] = [];
  /** Forgotten nodes that gossip must not re-add (Redis's blacklist), with the end of each ban. */
  readonly bans = new Map<string, number>();
  myself: ClusterNode;
  /**
   * The internal secret: a random ID on which the respd nodes agree, by keeping the lowest. It is not
   * confidential and must grant no access. That of Redis 8 bypasses ACLs, so the two are kept apart.
   */
  secret: string;
  /** The greatest epoch seen. */
  currentEpoch = 0;
  /** The last epoch in which this node voted. */
  lastVoteEpoch = 0;
  /** Whether `cluster_state` is ok. */
  isUp = false;
  /** When this node last failed to reach a majority of the masters. */
  minorityMs = Number.NEGATIVE_INFINITY;
  /**
   * Whether the node was bootstrapped with the whole cluster and has never served (bootstrap.ts).
   */
  hasNeverServed = false;
  /** Whether this node shares definitions with the others. Its packets announce that. */
  hasDefinitions = false;

  /** Whether nodes.conf is stale, and how urgently it must be saved. */
  unsaved: 'no' | 'soon' | 'now' = 'no';
  /** Whether the cluster state or slot ownership may have changed during this input. */
  isChanged = false;
  /** Whether the last save has failed. */
  isSaveOwed = false;
  private voterCache: Record<'holders' | 'voters', readonly ClusterNode[]> | undefined = undefined;
  private complainedMs = Number.NEGATIVE_INFINITY;

  constructor(
    readonly outputs: ClusterOutputs,
    readonly facts: ServerFacts,
    readonly settings: ClusterSettings,
  ) {
    this.myself = new ClusterNode(facts.newId(), NodeFlag.Myself | NodeFlag.Master, 0);
    this.myself.shardId = facts.newId();
    this.myself.isRespd = true;
    this.secret = this.myself.shardId;
    this.add(this.myself);
  }

  // ---- nodes

  /** The master of this node's shard: this node itself, or its master. */
  get shardMaster(): ClusterNode {
    return this.myself.master ?? this.myself;
  }

  /** Whether another node may be added. Logs a warning if not. */
  canAddNode(): boolean {
    if (this.nodes.size < MAX_NODES) return true;
    this.complain(`Ignoring a new node: the limit of ${MAX_NODES} nodes has been reached.`);
    return false;
  }

  add(node: ClusterNode): void {
    this.nodes.set(node.id, node);
    this.all = [...this.nodes.values()];
  }

  /** Removes a node and closes its links. */
  remove(node: ClusterNode): void {
    this.slots.forget(node);
    this.nodes.delete(node.id);
    this.all = [...this.nodes.values()];
    for (const other of this.all) other.reports.delete(node);
    for (const replica of node.replicas) replica.master = undefined;
    node.master?.replicas.delete(node);
    this.disconnect(node);
    if (!node.is(NodeFlag.Handshake)) this.changed();
  }

  disconnect(node: ClusterNode): void {
    this.dropLink(node);
    if (node.inbound !== undefined) this.outputs.disconnect(node.inbound);
    node.inbound = undefined;
  }

  /** Closes the outbound link to a node. The next tick reconnects. */
  dropLink(node: ClusterNode): void {
    if (node.link !== undefined) this.outputs.disconnect(node.link);
    node.link = undefined;
  }

  rename(node: ClusterNode, id: string): void {
    this.nodes.delete(node.id);
    node.id = id;
    this.add(node);
  }

  isBanned(id: string): boolean {
    const untilMs = this.bans.get(id);
    if (untilMs === undefined) return false;
    if (untilMs > this.nowMs) return true;
    this.bans.delete(id);
    return false;
  }

  /** The masters with slots. */
  get voters(): readonly ClusterNode[] {
    const { holders } = this.slots;
    if (this.voterCache?.holders !== holders)
      this.voterCache = { holders, voters: holders.filter((node) => node.isMaster) };
    return this.voterCache.voters;
  }

  /** `cluster_size` */
  get size(): number {
    return this.voters.length;
  }

  get quorum(): number {
    return Math.floor(this.size / 2) + 1;
  }

  // ---- slots

  isDisputed(slot: number): boolean {
    return this.disputed.some(({ from, to }) => from <= slot && slot <= to);
  }

  give(ranges: readonly SlotRange[], node: ClusterNode): void {
    // If other masters have replicas, a master that gets its first slots becomes a target for
    // replica migration.
    if (node.slotCount === 0 && this.haveReplicas()) node.flags |= NodeFlag.MigrateTo;
    this.slots.set(ranges, node);
    this.changed();
  }

  /** Whether this node owns the slot, or is importing it key by key. */
  serves(slot: number): boolean {
    return this.slots.owners[slot] === this.myself || this.slots.importing.has(slot);
  }

  private haveReplicas(): boolean {
    return this.all.some((node) => node.isMaster && node.replicas.size > 0);
  }

  /**
   * Takes slots under a config epoch. @returns false, with everything rolled back, if nodes.conf
   * cannot be saved
   */
  takeSlots(
    ranges: readonly SlotRange[],
    epoch: number,
    lastImport = this.myself.lastImport,
  ): boolean {
    const { myself, slots } = this;
    const earlierImport = myself.lastImport;
    myself.lastImport = lastImport;
    const holdings = slots.holdings(ranges);
    const unclaimed = [...slots.unclaimed];
    this.give(ranges, myself);
    const imported = [...slots.importing].filter(([slot]) => slots.ownerOf(slot) === myself);
    for (const [slot] of imported) slots.importing.delete(slot);
    if (this.takeEpoch(epoch)) return true;
    myself.lastImport = earlierImport;
    for (const holding of holdings) slots.set([holding], holding.owner);
    for (const slot of unclaimed) slots.unclaimed.add(slot);
    for (const [slot, source] of imported) slots.importing.set(slot, source);
    return false;
  }

  // ---- epochs

  isCredible(epoch: number): boolean {
    return epoch <= Math.max(MAX_PLAIN_EPOCH, this.currentEpoch) + MAX_EPOCH_STEP;
  }

  /**
   * An epoch greater than all others: this node's own if it already is, otherwise currentEpoch + 1.
   * Redis: `clusterBumpConfigEpochWithoutConsensus`.
   */
  get leadingEpoch(): number {
    const { currentEpoch, myself } = this;
    const isShared = this.all.some((node) => node !== myself && node.configEpoch === currentEpoch);
    const isLeading = currentEpoch !== 0 && myself.configEpoch === currentEpoch && !isShared;
    return isLeading ? currentEpoch : currentEpoch + 1;
  }

  /**
   * Sets this node's config epoch, and saves it before any packet can carry it.
   * @returns false, with the epochs rolled back, if nodes.conf cannot be saved
   */
  takeEpoch(epoch: number): boolean {
    const { currentEpoch, myself } = this;
    const { configEpoch } = myself;
    this.currentEpoch = Math.max(currentEpoch, epoch);
    myself.configEpoch = epoch;
    if (this.save()) return true;
    this.currentEpoch = currentEpoch;
    myself.configEpoch = configEpoch;
    return false;
  }

  // ---- saving and logging

  /** Marks nodes.conf as stale. @param isUrgent save and fsync at the end of this input */
  changed(isUrgent = false): void {
    this.isChanged = true;
    this.voterCache = undefined;
    if (this.unsaved !== 'now') this.unsaved = isUrgent ? 'now' : 'soon';
  }

  /** Whether no save of nodes.conf is pending or has failed. */
  get isSaved(): boolean {
    return this.unsaved === 'no' && !this.isSaveOwed;
  }

  /** Saves and fsyncs nodes.conf now. @returns whether that succeeded */
  save(): boolean {
    this.unsaved = 'no';
    this.isSaveOwed = !this.outputs.save(true);
    return !this.isSaveOwed;
  }

  /** Logs a throttled warning, for conditions that a peer can trigger at will. */
  complain(text: string): void {
    if (this.nowMs - this.complainedMs < REPEAT_COMPLAINT_MS) return;
    this.complainedMs = this.nowMs;
    this.log('warning', text);
  }

  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void {
    this.outputs.log(level, text);
  }
}
