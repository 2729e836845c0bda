/**
 * What a node knows of its cluster, and what it still has to do about it: shared by all that decide something.
 */

import type { SlotRange } from '../../server/api/cluster/slot-moves.js';
import { NodeFlag } from '../bus/packet.js';
import { ClusterNode } from './cluster-node.js';
import type { ClusterOutputs, ClusterSettings, ServerFacts } from './outside.js';
import { SlotTable } from './slot-table.js';

/** More nodes are not taken in, whoever tells of them. */
const MAX_NODES = 4096;
/** No cluster counts so far by itself. Beyond it epochs are believed in steps, so a lie can't use them up. */
export const MAX_PLAIN_EPOCH = 2 ** 48;
const MAX_EPOCH_STEP = 2 ** 20;
const REPEAT_COMPLAINT_MS = 10_000;

export class ClusterView {
  /** By the monotonic clock, as of the last input. */
  nowMs = 0;
  /** All nodes, this one included, by id. */
  readonly nodes = new Map<string, ClusterNode>();
  /** The same as a list. It is replaced and never changed: nodes may go while it is walked. */
  all: readonly ClusterNode[] = [];
  readonly slots = new SlotTable();
  /** Slots of this node that it does not serve: another master claims them under the same epoch (ties.ts). */
  disputed: readonly SlotRange[] = [];
  /** Nodes that gossip must not bring back, and until when. */
  readonly bans = new Map<string, number>();
  myself: ClusterNode;
  /** The greatest epoch that was heard of. */
  currentEpoch = 0;
  /** The last one that this node has voted in. */
  lastVoteEpoch = 0;
  /** Whether commands are served. */
  isUp = false;
  /** Whether it was started together with all others, and has never served. */
  isNewborn = false;

  /** Whether the file of nodes is old, and has to be on the disk soon. */
  unsaved: 'no' | 'soon' | 'now' = 'no';
  /** Whether the cluster may be up or down now, and slots another's. */
  isChanged = false;
  /** Whether the last save has failed. */
  isSaveOwed = false;
  private complainedMs = Number.NEGATIVE_INFINITY;

  constructor(
    readonly outputs: ClusterOutputs,
    readonly facts: ServerFacts,
    readonly settings: ClusterSettings,
  ) {
    this.myself = new ClusterNode(facts.newId(), NodeFlag.Myself | NodeFlag.Master, 0);
    this.myself.shardId = facts.newId();
    this.myself.isRespd = true;
    this.add(this.myself);
  }

  // ---- nodes

  /** The master of this node's shard: itself, or the one that it follows. */
  get shardMaster(): ClusterNode {
    return this.myself.master ?? this.myself;
  }

  /** Whether one more node may be added; the log says if not. */
  hasRoom(): boolean {
    if (this.nodes.size < MAX_NODES) return true;
    this.complain(`Ignoring a new node: ${MAX_NODES} are known already.`);
    return false;
  }

  add(node: ClusterNode): void {
    this.nodes.set(node.id, node);
    this.all = [...this.nodes.values()];
  }

  /** A node is forgotten, with its links. */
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

  /** Ends the link to a node. The next tick begins another. */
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

  /** How many masters may vote, and how many of them it takes. */
  get size(): number {
    let size = 0;
    for (const node of this.all) if (node.isVoter) size++;
    return size;
  }

  get quorum(): number {
    return Math.floor(this.size / 2) + 1;
  }

  // ---- slots

  isDisputed(slot: number): boolean {
    return this.disputed.some(({ from, to }) => from <= slot && slot <= to);
  }

  give(ranges: readonly SlotRange[], node: ClusterNode): void {
    // Where masters have replicas, a new one with slots is to have some, too.
    if (node.slotCount === 0 && this.haveReplicas()) node.flags |= NodeFlag.MigrateTo;
    this.slots.set(ranges, node);
    this.changed();
  }

  private haveReplicas(): boolean {
    return this.all.some((node) => node.isMaster && node.replicas.size > 0);
  }

  /** Slots become this node's, under an epoch. @returns false: that can't be saved, and all is as before */
  takeSlots(ranges: readonly SlotRange[], epoch: number): boolean {
    const { myself, slots } = this;
    const holdings = slots.holdings(ranges);
    const unclaimed = [...slots.unclaimed];
    this.give(ranges, myself);
    const imported = [...slots.importing].filter(([slot]) => slots.ownerOf(slot) === myself);
    for (const [slot] of imported) slots.importing.delete(slot);
    if (this.takeEpoch(epoch)) return true;
    for (const holding of holdings) slots.set([holding], holding.owner);
    for (const slot of unclaimed) slots.unclaimed.add(slot);
    for (const [slot, source] of imported) slots.importing.set(slot, source);
    return false;
  }

  // ---- epochs

  isCredible(epoch: number): boolean {
    return epoch <= Math.max(MAX_PLAIN_EPOCH, this.currentEpoch) + MAX_EPOCH_STEP;
  }

  /** An epoch for this node that none is above: its own, if that is the greatest already. */
  get leadingEpoch(): number {
    const { currentEpoch, myself } = this;
    const isShared = this.all.some((node) => node !== myself && node.configEpoch === currentEpoch);
    const isLeading = currentEpoch !== 0 && myself.configEpoch === currentEpoch && !isShared;
    return isLeading ? currentEpoch : currentEpoch + 1;
  }

  /**
   * What this node says from now on it says under this epoch: it is on the disk before that leaves.
   * @returns false: it can't be saved, and the epochs are as before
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

  // ---- what is to be done

  /** Something that the file of nodes has is another now. @param isUrgent it has to be on the disk soon */
  changed(isUrgent = false): void {
    this.isChanged = true;
    if (this.unsaved !== 'now') this.unsaved = isUrgent ? 'now' : 'soon';
  }

  /** Has what is known on the disk at once. @returns false: that can't be done */
  save(): boolean {
    this.unsaved = 'no';
    this.isSaveOwed = !this.outputs.save(true);
    return !this.isSaveOwed;
  }

  /** Warns of something that others can repeat at will, but not each time. */
  complain(text: string): void {
    if (this.nowMs - this.complainedMs < REPEAT_COMPLAINT_MS) return;
    this.complainedMs = this.nowMs;
    this.log('warning', text);
  }

  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void {
    this.outputs.log(level, text);
  }
}
