/**
 * The CLUSTER subcommands that change cluster state (Redis: `clusterCommand`). The command handlers
 * have already parsed the arguments. Methods throw ReplyError on failure.
 */

import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import { invariant } from '../../platform/invariant.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { SetslotAction } from '../../server/api/cluster/cluster.js';
import { toRanges } from '../../server/api/cluster/slot-moves.js';
import { NO_IMPORT, NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { Election } from './election.js';
import type { Handshakes } from './handshakes.js';
import type { ManualFailover } from './manual-failover.js';
import type { Messages } from './messages.js';
import { mirrorSetslot, mustStayMaster } from './open-slots.js';
import type { Roles } from './roles.js';
import { type ClusterView, MAX_PLAIN_EPOCH } from './view.js';

const BAN_MS = 60_000;

export interface AdminParts {
  readonly view: ClusterView;
  readonly election: Election;
  readonly handshakes: Handshakes;
  readonly manual: ManualFailover;
  readonly messages: Messages;
  readonly roles: Roles;
}

export class Admin {
  constructor(private readonly parts: AdminParts) {}

  // ---- nodes

  /** CLUSTER MEET. Does nothing if a handshake with that address is in progress. */
  meet(ip: string, port: number, busPort: number): void {
    this.parts.handshakes.begin({ ip, port, otherPort: 0, busPort }, NodeFlag.Meet);
  }

  forget(id: string): void {
    const { view } = this.parts;
    const node = view.nodes.get(id);
    if (node === undefined) {
      // Another node's FORGET may have arrived over the bus first.
      if (view.isBanned(id)) return;
      throw unknownNode(id);
    }
    if (node === view.myself) {
      throw new ReplyError("ERR I tried hard but I can't forget myself...");
    }
    if (node === view.myself.master) throw new ReplyError("ERR Can't forget my master!");
    view.bans.set(id, view.nowMs + BAN_MS);
    view.remove(node);
  }

  replicate(id: string): void {
    const { roles, view } = this.parts;
    const { facts, myself } = view;
    const master = this.node(id);
    if (master === myself) throw new ReplyError("ERR Can't replicate myself");
    if (!master.isMaster) {
      throw new ReplyError('ERR I can only replicate a master, not a replica.');
    }
    if (myself.isMaster && (myself.slotCount > 0 || facts.hasKeys())) {
      throw new ReplyError(
        'ERR To set a master the node must be empty and without assigned slots.',
      );
    }
    if (myself.master !== master) roles.follow(master);
  }

  /** CLUSTER REPLICATE NO ONE. Does nothing on a master. */
  detach(): void {
    const { roles, view } = this.parts;
    if (view.myself.isMaster) return;
    view.log('notice', 'Stopping replication to become an empty master (user request).');
    this.becomeEmptyMaster();
    view.slots.close();
    view.changed(true);
    roles.onChange();
  }

  /** Leaves the shard, and deletes the data that came from it. */
  private becomeEmptyMaster(): void {
    const { roles, view } = this.parts;
    roles.setMaster(view.myself);
    view.myself.shardId = view.facts.newId();
    view.outputs.follow(undefined);
    view.outputs.dropAll();
  }

  failover(how: 'plain' | 'force' | 'takeover'): void {
    const { election, manual, roles, view } = this.parts;
    const { master } = view.myself;
    if (view.myself.isMaster) {
      throw new ReplyError('ERR You should send CLUSTER FAILOVER to a replica');
    }
    if (master === undefined) {
      throw new ReplyError("ERR I'm a replica but my master is unknown to me");
    }
    if (how === 'plain' && (master.is(NodeFlag.Fail) || !master.link?.isOpen)) {
      throw new ReplyError('ERR Master is down or failed, please use CLUSTER FAILOVER FORCE');
    }
    election.reset();
    if (how === 'takeover') {
      view.log('notice', 'Taking over the master (user request).');
      if (!roles.replaceMaster(view.currentEpoch + 1)) throw unsaved();
      return;
    }
    const isForced = how === 'force';
    view.log('warning', `${isForced ? 'Forced' : 'Manual'} failover user request accepted.`);
    manual.begin(isForced);
  }

  /** CLUSTER RESET. @param isHard also takes new node and shard IDs, and resets the epochs to 0 */
  reset(isHard: boolean): void {
    const { election, manual, view } = this.parts;
    const { myself } = view;
    if (myself.isMaster && view.facts.hasKeys()) {
      throw new ReplyError("ERR CLUSTER RESET can't be called with master nodes containing keys");
    }
    if (!myself.isMaster) this.becomeEmptyMaster();
    view.slots.close();
    manual.end();
    election.reset();
    for (const node of view.all) {
      if (node === myself) view.slots.freeAllOf(node);
      else view.remove(node);
    }
    view.bans.clear();
    myself.lastImport = NO_IMPORT;
    if (isHard) {
      view.currentEpoch = 0;
      view.lastVoteEpoch = 0;
      myself.configEpoch = 0;
      view.rename(myself, view.facts.newId());
      myself.shardId = view.facts.newId();
      view.log('notice', `Node hard reset, now I'm ${myself.id}`);
    }
    view.changed(true);
  }

  // ---- slots

  addSlots(slots: readonly number[]): void {
    const { view } = this.parts;
    const busy = slots.find((slot) => view.slots.ownerOf(slot) !== undefined);
    if (busy !== undefined) throw new ReplyError(`ERR Slot ${busy} is already busy`);
    this.checkOwner();
    for (const slot of slots) view.slots.importing.delete(slot);
    view.give(toRanges(slots), view.myself);
  }

  /** Takes the slots and broadcasts the claim, so that all nodes drop the old owner's. */
  private claim(slots: readonly number[], epoch: number): void {
    const { messages, view } = this.parts;
    invariant(
      view.all.every((node) => node === view.myself || node.configEpoch < epoch),
      'imported slots are claimed under the greatest config epoch',
    );
    if (!view.takeSlots(toRanges(slots), epoch)) throw unsaved();
    messages.pongAll();
  }

  /**
   * Called after loading, to ensure that a master has keys only in slots that it owns or imports.
   * Redis: `verifyClusterConfigWithData`.
   */
  adoptKeys(): void {
    const { view } = this.parts;
    const { facts, myself, slots } = view;
    if (!myself.isMaster || !facts.hasKeys()) return;
    const free: number[] = [];
    let foreign = 0;
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      const owner = slots.ownerOf(slot);
      if (owner === myself || slots.importing.has(slot) || facts.keysIn(slot) === 0) continue;
      if (owner === undefined) free.push(slot);
      else {
        slots.importing.set(slot, owner);
        foreign++;
      }
    }
    if (free.length + foreign === 0) return;
    view.give(toRanges(free), myself);
    view.changed(true);
    view.log(
      'warning',
      `This node has keys in slots that it does not own. It claims ${free.length} slots that ` +
        `have no owner, and marks ${foreign} slots of other nodes as importing.`,
    );
  }

  deleteSlots(slots: readonly number[]): void {
    const { view } = this.parts;
    const free = slots.find((slot) => view.slots.ownerOf(slot) === undefined);
    if (free !== undefined) throw new ReplyError(`ERR Slot ${free} is already unassigned`);
    view.slots.set(toRanges(slots), undefined);
    view.changed();
  }

  flushSlots(): void {
    const { view } = this.parts;
    if (view.facts.hasKeys()) {
      throw new ReplyError('ERR DB must be empty to perform CLUSTER FLUSHSLOTS.');
    }
    view.slots.freeAllOf(view.myself);
    view.changed();
  }

  /** CLUSTER SETSLOT MIGRATING. */
  migrate(slot: number, id: string): void {
    const { view } = this.parts;
    this.checkMaster();
    if (view.slots.ownerOf(slot) !== view.myself) {
      throw new ReplyError(`ERR I'm not the owner of hash slot ${slot}`);
    }
    view.slots.migrating.set(slot, this.partner(id));
    this.openSlotsChanged();
  }

  /** CLUSTER SETSLOT IMPORTING. */
  import(slot: number, id: string): void {
    const { view } = this.parts;
    this.checkMaster();
    if (view.slots.ownerOf(slot) === view.myself) {
      throw new ReplyError(`ERR I'm already the owner of hash slot ${slot}`);
    }
    view.slots.importing.set(slot, this.partner(id));
    view.slots.leftBehind.delete(slot);
    this.openSlotsChanged();
  }

  /** CLUSTER SETSLOT STABLE. */
  stabilize(slot: number): void {
    const { view } = this.parts;
    this.checkMaster();
    const wasImporting = view.slots.importing.delete(slot);
    if (view.slots.migrating.delete(slot) || wasImporting) this.openSlotsChanged();
  }

  private openSlotsChanged(): void {
    this.parts.view.changed();
    this.parts.messages.tellOpenSlots();
  }

  /** CLUSTER SETSLOT NODE. */
  assign(slot: number, id: string): void {
    const { roles, view } = this.parts;
    const { myself, settings, slots } = view;
    this.checkMaster();
    const node = this.node(id);
    if (!node.isMaster) throw new ReplyError('ERR Target node is not a master');
    const wasMine = slots.ownerOf(slot) === myself;
    const hasKeys = view.facts.keysIn(slot) > 0;
    if (wasMine && node !== myself && hasKeys) {
      throw new ReplyError(
        `ERR Can't assign hashslot ${slot} to a different node while I still hold keys for this hash slot.`,
      );
    }
    if (node === myself && slots.importing.has(slot)) this.claim([slot], view.leadingEpoch);
    else if (slots.ownerOf(slot) !== node) view.give(toRanges([slot]), node);
    if (!hasKeys && slots.migrating.delete(slot)) this.openSlotsChanged();
    if (wasMine && myself.slotCount === 0 && settings.allowsMigration && !mustStayMaster(view))
      roles.followSuccessor(node);
  }

  mirrorSetslot(slot: number, action: SetslotAction, id: string): void {
    mirrorSetslot(this.parts.view, slot, action, id);
  }

  private checkOwner(): void {
    if (!this.parts.view.myself.isMaster) throw new ReplyError('ERR Only a master can own slots');
  }

  private checkMaster(): void {
    if (!this.parts.view.myself.isMaster) {
      throw new ReplyError('ERR Please use SETSLOT only with masters.');
    }
  }

  /** Looks up the master named by MIGRATING or IMPORTING. */
  private partner(id: string): ClusterNode {
    const node = this.parts.view.nodes.get(id);
    if (node === undefined) throw new ReplyError(`ERR I don't know about node ${id}`);
    if (!node.isMaster) throw new ReplyError('ERR Target node is not a master');
    return node;
  }

  private node(id: string): ClusterNode {
    const node = this.parts.view.nodes.get(id);
    if (node === undefined) throw unknownNode(id);
    return node;
  }

  // ---- epochs

  /**
   * CLUSTER BUMPEPOCH: takes a new config epoch without an election. @returns false if this node
   * already has the greatest
   */
  bumpEpoch(): boolean {
    const { view } = this.parts;
    const epoch = view.leadingEpoch;
    if (epoch === view.myself.configEpoch) return false;
    if (!view.takeEpoch(epoch)) throw unsaved();
    view.log('notice', `New configEpoch set to ${epoch}`);
    return true;
  }

  setConfigEpoch(epoch: number): void {
    const { view } = this.parts;
    if (epoch > MAX_PLAIN_EPOCH) throw invalidEpoch(epoch);
    if (view.nodes.size > 1) {
      throw new ReplyError(
        'ERR The user can assign a config epoch only when the node does not know any other node.',
      );
    }
    if (view.myself.configEpoch !== 0) {
      throw new ReplyError('ERR Node config epoch is already non-zero');
    }
    if (!view.takeEpoch(epoch)) throw unsaved();
    view.log('warning', `configEpoch set to ${epoch} via CLUSTER SET-CONFIG-EPOCH`);
  }
}

function unsaved(): ReplyError {
  return new ReplyError(
    "ERR The cluster config file can't be saved, so nothing was changed. Check server logs.",
  );
}

export function invalidEpoch(epoch: number): ReplyError {
  return new ReplyError(`ERR Invalid config epoch specified: ${epoch}`);
}

export function unknownNode(id: string): ReplyError {
  return new ReplyError(`ERR Unknown node ${id}`);
}
