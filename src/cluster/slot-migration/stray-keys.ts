/**
 * Keys of slots that are not this node's, and that nobody must ever be served: it has lost the slots, or has got a
 * part of them by a move that has not come to its end. A master removes them, a slice at a time.
 *
 * Whoever has the data next has to know which slots these are, or it would take their keys for ones that an admin
 * has to rescue. So they stand in nodes.conf, and replicas are told by a message in the stream, which does no harm
 * to those that are not respd.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import { Args } from '../../resp/args.js';
import type { ClusterParts } from '../parts.js';
import type { ClusterView } from '../state/view.js';
import { parseSlots, slotsText } from './slots-text.js';

export const STRAYS_CHANNEL = '__respd__:stray-slots';
/** After so many keys the time is looked at. */
const STEP_KEYS = 64;
/** Replicas that have come meanwhile are told after so long. */
const REPEAT_MS = 1000;

export class StrayKeys {
  /** Slots whose keys are to go. */
  private readonly dropped = new Set<number>();
  /** Slots that are being imported. */
  private readonly expected = new Set<number>();
  /** What a file or a master has said: to go, unless they are this node's when it is a master. */
  private inherited: readonly number[] = [];
  /** As a replica: slots that its master has lost and not yet emptied. It may be replaced before it can say so. */
  private readonly mastersLost = new Set<number>();
  private told = '';
  private toldMs = 0;
  private isScheduled = false;
  private isStopped = false;

  constructor(
    private readonly parts: ClusterParts,
    private readonly view: ClusterView,
  ) {}

  has(slot: number): boolean {
    return this.dropped.has(slot) || this.expected.has(slot);
  }

  toString(): string {
    return slotsText([...this.dropped, ...this.expected, ...this.inherited, ...this.mastersLost]);
  }

  /** @param text what `toString` has given: before a restart, or on the master */
  restore(text: string): void {
    this.inherited = parseSlots(text);
  }

  /** An import begins: from empty slots. */
  expect(slots: readonly number[]): void {
    for (const slot of slots) {
      this.empty(slot, Number.POSITIVE_INFINITY);
      this.expected.add(slot);
    }
    this.noteChange();
  }

  /** They are this node's now. */
  keep(slots: readonly number[]): void {
    for (const slot of slots) this.expected.delete(slot);
    this.noteChange();
  }

  drop(slots: readonly number[]): void {
    const before = this.toString();
    const stray = this.view.myself.isMaster ? this.dropped : this.mastersLost;
    for (const slot of slots) {
      this.expected.delete(slot);
      if (this.view.facts.keysIn(slot) > 0) stray.add(slot);
    }
    if (this.toString() !== before) this.noteChange();
    this.removeSoon();
  }

  /** The node may have another role, or other slots. */
  changed(): void {
    const { myself, slots } = this.view;
    if (!myself.isMaster) {
      // Its master says what goes.
      this.inherited = [...this.inherited, ...this.dropped];
      this.dropped.clear();
      return;
    }
    const isServed = (slot: number) => slots.owners[slot] === myself || slots.importing.has(slot);
    for (const slot of this.dropped) {
      if (!isServed(slot)) continue;
      this.empty(slot, Number.POSITIVE_INFINITY);
      if (this.dropped.size === 0) this.noteChange();
    }
    const inherited = [...this.inherited, ...this.mastersLost];
    this.mastersLost.clear();
    this.inherited = [];
    if (inherited.length === 0) return;
    this.drop(inherited.filter((slot) => !isServed(slot)));
    this.noteChange();
  }

  /** At the start, when nobody is served yet. */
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
      if (isHeld || this.isStopped) return;
      this.remove(clock.micros() + SLICE_US.slotMigration);
      this.removeSoon();
    });
  }

  private remove(untilUs: number): void {
    for (const slot of this.dropped) if (!this.empty(slot, untilUs)) break;
    this.parts.propagation.propagatePending();
    if (this.dropped.size === 0) this.noteChange();
  }

  /** @returns false: the time is over */
  private empty(slot: number, untilUs: number): boolean {
    const { clock, keyspace } = this.parts;
    const db = keyspace.databases[0]!;
    for (let i = 0; db.slotIndex.count(slot) > 0; i++) {
      if (i % STEP_KEYS === 0 && clock.micros() > untilUs) return false;
      keyspace.disown(db, db.slotIndex.first(slot));
    }
    this.dropped.delete(slot);
    return true;
  }

  private noteChange(): void {
    this.view.outputs.save(true);
    this.tellReplicas();
  }

  private tellReplicas(): void {
    const { clock, pauses, replication, turn } = this.parts;
    if (pauses.isPaused('replicas')) return;
    const text = this.toString();
    this.toldMs = clock.monotonicNow();
    if (text === '' && this.told === '') return;
    this.told = text;
    replication.tellReplicas(Args.from(['PUBLISH', STRAYS_CHANNEL, text]));
    turn.schedule();
  }
}
