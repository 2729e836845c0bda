/**
 * Atomic slot migration between respd nodes: CLUSTER MIGRATESLOTS (Valkey 9) and CLUSTER MIGRATION
 * (Redis 8). Clients use the source until all keys have arrived, and the target afterwards. They
 * see one MOVED, and no ASK or TRYAGAIN.
 *
 * This file validates requests and tracks the running and finished migrations. The two ends of a
 * migration are in slot-export.ts and slot-import.ts.
 * Source of syntax and replies: https://valkey.io/commands/cluster-migrateslots/
 */

import { ReplyError } from '../../resp/reply-error.js';
import type { ClientApi } from '../../server/api/client.js';
import type {
  MoveFacts,
  SlotMovesApi,
  SlotOrder,
  SlotRange,
} from '../../server/api/cluster/slot-moves.js';
import { toRanges } from '../../server/api/cluster/slot-moves.js';
import { ID_LENGTH } from '../bus/packet.js';
import type { ClusterParts } from '../parts.js';
import type { ClusterNode } from '../state/cluster-node.js';
import type { ClusterState } from '../state/cluster-state.js';
import { toSlots } from '../state/slot-map.js';
import type { ClusterView } from '../state/view.js';
import { beginHandover } from './handover.js';
import { ImportRequest } from './import-request.js';
import type { Move, MoveParts } from './move.js';
import { REDIS_TEXTS, type RefusalTexts, VALKEY_TEXTS } from './refusal-texts.js';
import { SlotExport } from './slot-export.js';
import { SlotImport } from './slot-import.js';
import { parseSlots } from './slots-text.js';
import { STRAYS_CHANNEL, StrayKeys } from './stray-keys.js';

/** Number of finished migrations that are remembered. */
const HISTORY_MAX = 1000;

export class SlotMoves implements SlotMovesApi {
  readonly strays: StrayKeys;
  private readonly parts: MoveParts;
  private readonly view: ClusterView;
  /** Both lists are ordered newest first. */
  private running: Move[] = [];
  private history: MoveFacts[] = [];

  constructor(parts: ClusterParts, cluster: ClusterState) {
    this.view = cluster.view;
    this.strays = new StrayKeys(parts, cluster.view);
    parts.replication.fullSyncs.onBegun = () => this.strays.publish();
    this.parts = { ...parts, cluster, strays: this.strays, onEnd: (move) => this.ended(move) };
  }

  /** At startup: repeats a handover that was interrupted, and deletes the other stray keys. */
  begin(): void {
    const ranges = toRanges(this.strays.inheritedOwn);
    if (ranges.length > 0) beginHandover(this.parts, { ranges, fromMs: 0, onSettled() {} });
    this.strays.removeAll();
  }

  get runningCount(): number {
    return this.running.length;
  }

  get isRunning(): boolean {
    return this.running.length > 0;
  }

  /** Whether a migration is in its last steps, where the slots may change their owner at any moment. */
  get isHandingOver(): boolean {
    return this.running.some(
      ({ state }) => state === 'failover-paused' || state === 'failover-granted',
    );
  }

  tick(): void {
    for (const move of this.running) move.tick();
    this.strays.tick();
  }

  /** Called when the cluster state has changed. */
  changed(): void {
    for (const move of this.running) move.changed();
    this.strays.changed();
  }

  stop(): void {
    this.strays.stop();
    for (const move of this.running) move.end('failed', 'The server is shutting down');
  }

  all(): MoveFacts[] {
    return [...this.running.map((move) => move.facts()), ...this.history];
  }

  requireNone(): void {
    const [move] = this.running;
    if (move !== undefined) refuse(`Slot ${move.operation.toLowerCase()} in progress.`);
  }

  private ended(move: Move): void {
    this.running = this.running.filter((other) => other !== move);
    this.history = [move.facts(), ...this.history.slice(0, HISTORY_MAX - 1)];
    if (!this.running.some((other) => other instanceof SlotImport)) {
      this.parts.pauses.end('slot import');
    }
  }

  private requireReadyFor(operation: Move['operation'], texts = VALKEY_TEXTS): void {
    const { myself, slots } = this.view;
    if (!myself.isMaster) refuse(texts.onReplica);
    if (slots.importing.size > 0) refuse(texts.importing);
    if (slots.migrating.size > 0) refuse(texts.migrating);
    // The new config epoch of an import would reclaim slots that an export has just handed over.
    if (this.running.some((move) => move.operation !== operation)) this.requireNone();
  }

  private firstMoving(slots: readonly number[]): number | undefined {
    const moving = new Set(this.running.flatMap((move) => move.slots));
    return slots.find((slot) => moving.has(slot) || this.strays.isUnsettled(slot));
  }

  // ---- as the source

  start(orders: readonly SlotOrder[]): void {
    const { facts, myself } = this.view;
    this.requireReadyFor('EXPORT');
    const ordered = new Set<number>();
    const plans = orders.map(({ name, ranges, targetId }) => {
      const slots = toSlots(ranges);
      this.requireOwn(slots);
      if (slots.some((slot) => ordered.has(slot))) refuse('Slot ranges in migrations overlap');
      for (const slot of slots) ordered.add(slot);
      return { name: name ?? facts.newId(), ranges, source: myself, target: this.target(targetId) };
    });
    for (const plan of plans) {
      const move = new SlotExport(this.parts, plan);
      this.running = [move, ...this.running];
      move.start();
    }
  }

  sendRequested(name: string, targetId: string, ranges: string): void {
    this.start([{ name, ranges: toRanges(slotsOf(ranges)), targetId }]);
  }

  cancelOne(name: string): boolean {
    const move = this.running.find(({ plan }) => plan.name === name);
    if (move === undefined || move.isGranted) return false;
    move.end('cancelled');
    return true;
  }

  cancel(): void {
    const exports = this.running.filter((move) => move instanceof SlotExport);
    if (exports.length === 0) refuse('No migrations ongoing');
    for (const move of exports) if (!move.isGranted) move.end('cancelled');
  }

  private ownerOf(slots: readonly number[], texts: RefusalTexts): ClusterNode {
    const { owners } = this.view.slots;
    const owner = owners[slots[0]!];
    for (const slot of slots) {
      if (owners[slot] === undefined) refuse(texts.unassigned(slot));
      if (owners[slot] !== owner) refuse(texts.severalOwners);
    }
    return owner!;
  }

  private requireOwn(slots: readonly number[]): void {
    if (this.ownerOf(slots, VALKEY_TEXTS) !== this.view.myself)
      refuse('Slots are not served by this node.');
    const moving = this.firstMoving(slots);
    if (moving !== undefined) refuse(`I am already migrating slot ${moving}.`);
  }

  private target(id: string): ClusterNode {
    if (id.length !== ID_LENGTH) refuse(`Invalid node name: ${id}`);
    const node = this.view.nodes.get(id) ?? refuse(`Unknown node name: ${id}`);
    if (node === this.view.myself) refuse('Target node can not be this node.');
    if (!node.isMaster) refuse('Target node is not a master');
    if (!node.isRespd) {
      refuse('Target node is not known to be respd. Use redis-cli --cluster reshard instead.');
    }
    return node;
  }

  // ---- as the target

  requestImport(slots: readonly number[]): string {
    const { facts, myself } = this.view;
    this.requireReadyFor('IMPORT', REDIS_TEXTS);
    const source = this.ownerOf(slots, REDIS_TEXTS);
    if (source === myself) refuse('this node is already the owner of the slot range');
    if (!source.isRespd)
      refuse('Source node is not known to be respd. Use CLUSTER SETSLOT and MIGRATE instead.');
    const moving = this.firstMoving(slots);
    if (moving !== undefined) refuse(`overlapping import exists for slot ${moving}`);
    const ranges = toRanges(Uint16Array.from(slots).sort());
    const plan = { name: facts.newId(), ranges, source, target: myself };
    const request = new ImportRequest(this.parts, plan, 'connecting');
    this.running = [request, ...this.running];
    request.start();
    return plan.name;
  }

  beginImport(client: ClientApi, name: string, sourceId: string, ranges: string): void {
    try {
      this.acceptImport(client, name, sourceId, ranges);
    } catch (error) {
      // The client that has requested it looks for the reason on this node.
      const request = this.running.find(({ plan }) => plan.name === name);
      if (request instanceof ImportRequest && error instanceof ReplyError)
        request.end('failed', error.text);
      throw error;
    }
  }

  private acceptImport(client: ClientApi, name: string, sourceId: string, ranges: string): void {
    const { pauses } = this.parts;
    const { myself, nodes } = this.view;
    this.requireReadyFor('IMPORT');
    if (pauses.isPaused('writes')) refuse('Writes are paused on the target');
    const source = nodes.get(sourceId) ?? refuse('Target node does not know the source node');
    if (source === myself) refuse('Source node is target node itself');
    const slots = slotsOf(ranges);
    if (slots.some((slot) => this.view.slots.owners[slot] !== source)) {
      refuse('Target node does not agree about current slot ownership');
    }
    const plan = { name, ranges: toRanges(slots), source, target: myself };
    // End imports whose source has just cancelled them, so that they do not block this one.
    for (const move of this.running) move.changed();
    this.dropRequest(name);
    if (this.firstMoving(slots) !== undefined) {
      refuse('Slot is already being imported on the target by a different migration');
    }
    this.running = [new SlotImport(this.parts, plan, client), ...this.running];
    // Pause eviction and expiry: a key may be partly copied, or the source may be about to extend
    // its TTL.
    pauses.set('slot import', { waits: 'eviction' });
  }

  /** Removes the ImportRequest, if any, for a migration that the source has now begun. */
  private dropRequest(name: string): void {
    if (this.history.some((move) => move.name === name))
      refuse('The migration has ended on the target');
    const request = this.running.find(({ plan }) => plan.name === name);
    if (!(request instanceof ImportRequest)) return;
    request.release();
    this.running = this.running.filter((move) => move !== request);
  }

  awaitImportReplicas(client: ClientApi): void {
    this.importOf(client).awaitReplicas();
  }

  prepareImport(client: ClientApi, withinMs: number): void {
    this.importOf(client).prepare(withinMs);
  }

  finishImport(client: ClientApi, sourceEpoch: number): void {
    this.importOf(client).finish(sourceEpoch);
  }

  hearMaster(channel: string, message: string): boolean {
    if (channel !== STRAYS_CHANNEL) return false;
    if (message === this.strays.toString()) return true;
    this.strays.restore(message);
    this.view.outputs.save(true);
    return true;
  }

  masterImports(name: string, ranges: readonly SlotRange[]): void {
    this.strays.masterImports(name, toSlots(ranges));
  }

  masterImportEnded(name: string): void {
    this.strays.masterImportEnded(name);
  }

  private importOf(client: ClientApi): SlotImport {
    const imports = this.running.filter((move) => move instanceof SlotImport);
    return imports.find((move) => move.client === client) ?? refuse('No such slot migration job');
  }
}

function slotsOf(ranges: string): number[] {
  const slots = parseSlots(ranges);
  return slots.length > 0 ? slots : refuse('No slot ranges specified');
}

function refuse(reason: string): never {
  throw new ReplyError(`ERR ${reason}`);
}
