/**
 * Deletes stray keys: keys in slots that this node has lost, or has partly received in an
 * unfinished migration. They must never be served. A master deletes them in slices, where Redis's
 * `delKeysInSlot` blocks.
 *
 * A restarted node or a promoted replica must know which slots are affected. Otherwise it would
 * keep their keys for an administrator to rescue (`Admin.adoptKeys`). The slots are therefore saved
 * in nodes.conf, and sent to replicas as a PUBLISH in the replication stream, which is harmless to
 * Redis replicas. Redis and Valkey masters report their imports with CLUSTER SYNCSLOTS instead.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import { Args } from '../../resp/args.js';
import type { StraySlots, TrimFacts } from '../../server/api/cluster/slot-moves.js';
import type { ClusterParts } from '../parts.js';
import type { ClusterView } from '../state/view.js';
import { parseSlots, slotsText } from './slots-text.js';

export const STRAYS_CHANNEL = '__respd__:stray-slots';
/** Keys deleted between two checks of the clock. */
const STEP_KEYS = 64;
/** The PUBLISH is repeated at this interval, for replicas that have restarted since. */
const REPEAT_MS = 1000;

export class StrayKeys implements StraySlots {
  /** Slots whose keys are to be deleted. */
  private readonly dropped = new Set<number>();
  /** Slots that are being imported. */
  private readonly expected = new Set<number>();
  /** Slots in a handover (handover.ts). Their keys are kept, even if the slots are lost. */
  private readonly unsettled = new Set<number>();
  /**
   * Stray slots read from nodes.conf or sent by the master. As a master, this node empties those
   * that it does not serve.
   */
  private inherited: ReadonlySet<number> = new Set();
  /**
   * On a replica: slots that its master has lost and not yet emptied. The master may fail before it
   * reports them.
   */
  private readonly mastersLost = new Set<number>();
  /** The slots of the unfinished imports of a Redis or Valkey master, by the name of the import. */
  private readonly mastersImports = new Map<string, ReadonlySet<number>>();
  private readonly trims = { trimmed: 0, started: 0, cancelled: 0 };
  private told = '';
  private toldMs = 0;
  private isScheduled = false;
  private isStopped = false;

  constructor(
    private readonly parts: ClusterParts,
    private readonly view: ClusterView,
  ) {}

  get isEmpty(): boolean {
    return this.dropped.size + this.expected.size === 0;
  }

  has(slot: number): boolean {
    return this.dropped.has(slot) || this.expected.has(slot);
  }

  get mayExist(): boolean {
    const { inherited, mastersImports, mastersLost } = this;
    return !this.isEmpty || inherited.size + mastersImports.size + mastersLost.size > 0;
  }

  isStray(slot: number): boolean {
    const { shardMaster, slots } = this.view;
    if (slots.owners[slot] === shardMaster) return false;
    if (this.has(slot) || this.inherited.has(slot) || this.mastersLost.has(slot)) return true;
    for (const imported of this.mastersImports.values()) if (imported.has(slot)) return true;
    return false;
  }

  trimFacts(): TrimFacts {
    let keys = this.trims.trimmed;
    for (const slot of this.dropped) keys += this.view.facts.keysIn(slot);
    return { ...this.trims, isRunning: this.dropped.size > 0, keys };
  }

  toString(): string {
    return slotsText([...this.dropped, ...this.expected, ...this.unsettled, ...this.fromMaster()]);
  }

  /** After a restart, the slots that this node owns although they were in a handover. */
  get inheritedOwn(): number[] {
    const { myself, slots } = this.view;
    return [...this.inherited].filter((slot) => slots.owners[slot] === myself);
  }

  isUnsettled(slot: number): boolean {
    return this.unsettled.has(slot);
  }

  enterHandover(slots: readonly number[]): void {
    for (const slot of slots) this.unsettled.add(slot);
    if (!slots.every((slot) => this.expected.has(slot))) this.noteChange();
  }

  leaveHandover(slots: readonly number[]): void {
    for (const slot of slots) this.unsettled.delete(slot);
    this.noteChange();
    this.removeSoon();
  }

  /** The slots that this node empties when it becomes a master, unless it serves them. */
  private fromMaster(): number[] {
    const sets = [this.inherited, this.mastersLost, ...this.mastersImports.values()];
    return sets.flatMap((slots) => [...slots]);
  }

  masterImports(name: string, slots: readonly number[]): void {
    this.mastersImports.set(name, new Set(slots));
    this.view.outputs.save(false);
  }

  /** The slots stay stray on a replica until its master owns them or has emptied them. */
  masterImportEnded(name: string): void {
    const slots = this.mastersImports.get(name) ?? [];
    this.mastersImports.delete(name);
    if (!this.view.myself.isMaster) for (const slot of slots) this.mastersLost.add(slot);
    this.view.outputs.save(false);
  }

  /** @param text the result of `toString`, from before a restart or from the master */
  restore(text: string): void {
    this.inherited = new Set(parseSlots(text));
  }

  /** Starts an import, after emptying the slots. */
  expect(slots: readonly number[]): void {
    for (const slot of slots) {
      this.empty(slot, Number.POSITIVE_INFINITY);
      this.expected.add(slot);
    }
    this.noteChange();
  }

  /** The imported slots have been claimed. They stay on record until `leaveHandover`. */
  keep(slots: readonly number[]): void {
    for (const slot of slots) this.expected.delete(slot);
  }

  drop(slots: readonly number[]): void {
    const before = this.toString();
    const wasTrimming = this.dropped.size > 0;
    const stray = this.view.myself.isMaster ? this.dropped : this.mastersLost;
    for (const slot of slots) {
      this.expected.delete(slot);
      if (this.view.facts.keysIn(slot) > 0) stray.add(slot);
    }
    if (!wasTrimming && this.dropped.size > 0) {
      this.trims.started++;
      this.trims.trimmed = 0;
    }
    if (this.toString() !== before) this.noteChange();
    this.removeSoon();
  }

  /** Called when the node's role or slots may have changed. */
  changed(): void {
    const { view } = this;
    if (!view.myself.isMaster) {
      // A replica deletes nothing itself: its master propagates the deletions.
      if (this.dropped.size === 0) return;
      this.trims.cancelled++;
      this.inherited = new Set([...this.inherited, ...this.dropped]);
      this.dropped.clear();
      return;
    }
    for (const slot of this.dropped) {
      if (!view.serves(slot)) continue;
      this.empty(slot, Number.POSITIVE_INFINITY);
      if (this.dropped.size === 0) this.noteChange();
    }
    const inherited = this.fromMaster();
    this.mastersImports.clear();
    this.mastersLost.clear();
    this.inherited = new Set();
    if (inherited.length === 0) return;
    this.drop(inherited.filter((slot) => !view.serves(slot)));
    this.noteChange();
  }

  /** Deletes all stray keys at once. Used at startup, before clients are served. */
  removeAll(): void {
    this.changed();
    this.remove(Number.POSITIVE_INFINITY);
  }

  tick(): void {
    const { facts, shardMaster, outputs, slots } = this.view;
    for (const slot of this.mastersLost) {
      if (facts.keysIn(slot) > 0 && slots.owners[slot] !== shardMaster) continue;
      this.mastersLost.delete(slot);
      outputs.save(false);
    }
    this.removeSoon();
    if (this.parts.clock.monotonicNow() - this.toldMs > REPEAT_MS) this.tellReplicas();
  }

  stop(): void {
    this.isStopped = true;
  }

  private removeSoon(): void {
    const { clock, pauses, scripting } = this.parts;
    if (this.isScheduled || this.dropped.size === 0) return;
    this.isScheduled = true;
    clock.defer(() => {
      this.isScheduled = false;
      const isHeld = pauses.isPaused('writes') || pauses.has('loading') || scripting.isSuspended;
      if (isHeld || this.isStopped || this.unsettled.size > 0) return;
      this.remove(clock.micros() + SLICE_US.slotMigration);
      this.removeSoon();
    });
  }

  private remove(untilUs: number): void {
    for (const slot of this.dropped) if (!this.empty(slot, untilUs)) break;
    this.parts.propagation.propagatePending();
    if (this.dropped.size === 0) this.noteChange();
  }

  /** Deletes the keys of a slot. @returns false if time ran out first */
  private empty(slot: number, untilUs: number): boolean {
    const { clock, keyspace } = this.parts;
    const isTrim = this.dropped.has(slot);
    for (const db of keyspace.databases) {
      for (let i = 0; db.slotIndex.count(slot) > 0; i++) {
        if (i % STEP_KEYS === 0 && clock.micros() > untilUs) return false;
        keyspace.disown(db, db.slotIndex.first(slot));
        if (isTrim) this.trims.trimmed++;
      }
    }
    this.dropped.delete(slot);
    return true;
  }

  private noteChange(): void {
    this.view.outputs.save(true);
    this.tellReplicas();
  }

  private tellReplicas(): void {
    if (!this.parts.pauses.isPaused('replicas')) this.publish();
  }

  /** A snapshot needs this even during a pause, which may end with its replica's promotion. */
  publish(): void {
    const { clock, replication, turn } = this.parts;
    const text = this.toString();
    this.toldMs = clock.monotonicNow();
    if (text === '' && this.told === '') return;
    this.told = text;
    replication.tellReplicas(Args.from(['PUBLISH', STRAYS_CHANNEL, text]));
    turn.schedule();
  }
}
