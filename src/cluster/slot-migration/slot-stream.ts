/**
 * The commands that give another node the content of some slots, and keep it up to date.
 *
 *     slots   copied copied copied │ being copied │ not yet   not yet
 *     writes  are sent as well     │ wait         │ will be in the copy
 *
 * Most slots are copied within one slice, and nobody waits. A big collection goes as many small commands, so it
 * stalls neither node.
 *
 * A write is forwarded by the slot of the keys that it names, so it must not change a key of another slot. Commands
 * that name no key wait while any slot is held (slot-router.ts), and propagate one DEL per key. A compaction rule
 * can cross slots if it was loaded from a standalone server's file: slots linked like that are copied as one group.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { keySlot } from '../../keyspace/key-slot.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import { EntryCommands } from '../../persistence/aof/entry-commands.js';
import { ChunkWriter } from '../../persistence/rdb/chunk-writer.js';
import type { Args } from '../../resp/args.js';
import { encodedBytesMax, writeArgs } from '../../resp/encode-args.js';
import { PropagateTo } from '../../server/api/propagation.js';
import { firstSlot } from '../../server/execution/slot-router.js';
import type { PropagationSink } from '../../server/propagation/propagation.js';
import type { ClusterParts } from '../parts.js';

/** After so many bytes the time is looked at. */
const STEP_BYTES = 16 * 1024;

export class SlotStream implements PropagationSink {
  readonly target = PropagateTo.All;
  /** The group of slots that is partly copied: they must not change. */
  readonly halfCopied = new Set<number>();
  /** Why the copy has stopped for good. */
  failure: string | undefined = undefined;
  private readonly out = new ChunkWriter(false);
  /** Other commands stand apart until a slot is whole: a slice may end in the middle of a command. */
  private readonly others = new ChunkWriter(false);
  private readonly copied = new Set<number>();
  private readonly slots: ReadonlySet<number>;
  private readonly encoder = new EntryCommands(this.out);
  private readonly steps = this.copy();
  private sliceEndUs = 0;

  /** @param onWritten a client's write is to be sent */
  constructor(
    private readonly parts: ClusterParts,
    slots: readonly number[],
    private readonly onWritten: () => void,
  ) {
    this.slots = new Set(slots);
  }

  /** Copies for a slice of time. @returns whether the copy is over: complete, or with a `failure` */
  copySome(): boolean {
    this.parts.propagation.propagatePending();
    this.sliceEndUs = this.parts.clock.micros() + SLICE_US.slotMigration;
    return this.steps.next().done === true;
  }

  /** Has a command sent behind those that clients have run so far. */
  add(args: Args): void {
    const { others } = this;
    others.reserve(encodedBytesMax(args));
    others.length = writeArgs(others.buf, others.length, args);
  }

  /** Of such commands, that were not taken yet. */
  get addedBytes(): number {
    return this.others.length;
  }

  /** What can be sent now. */
  take(): Buffer {
    if (this.halfCopied.size === 0) this.mergeOthers();
    return this.out.take();
  }

  private mergeOthers(): void {
    const { others, out } = this;
    out.bytes(others.buf, 0, others.length);
    others.clear();
  }

  private *copy(): Work {
    const { copied, halfCopied } = this;
    for (const first of this.slots) {
      if (copied.has(first)) continue;
      this.mergeOthers();
      // The group grows while it is iterated.
      for (const slot of halfCopied.add(first)) yield* this.copySlot(slot);
      if (this.failure !== undefined) return;
      for (const slot of halfCopied) copied.add(slot);
      halfCopied.clear();
      if (this.parts.clock.micros() > this.sliceEndUs) yield;
    }
  }

  private *copySlot(slot: number): Work {
    const { encoder, out } = this;
    const { clock, keyspace } = this.parts;
    const db = keyspace.databases[0]!;
    let lookAt = out.length + STEP_BYTES;
    for (let e = db.slotIndex.first(slot); e !== 0; e = db.slotIndex.next(e)) {
      if (db.kind(e) === Kind.Module) this.addLinkedSlots(db, e);
      if (this.failure !== undefined) return;
      encoder.begin(db, e);
      while (!encoder.step(STEP_BYTES) || out.length > lookAt) {
        // A slot that is begun gets a second slice to be finished in.
        if (clock.micros() > this.sliceEndUs + SLICE_US.slotMigration) yield;
        lookAt = out.length + STEP_BYTES;
      }
    }
  }

  private addLinkedSlots(db: Database, e: number): void {
    for (const name of (db.objectOf(e) as ModuleValue).linkedKeys(db)) {
      const slot = keySlot(Buffer.from(name, 'latin1'), 0, name.length);
      if (this.slots.has(slot)) this.halfCopied.add(slot);
      else {
        const key = db.keyName(e).toString('latin1');
        this.failure = `A compaction rule links '${key}' to '${name}' in slot ${slot}. Migrate both slots together, or delete the rule's destination`;
      }
    }
  }

  // ---- PropagationSink

  command(_db: number, args: Args): void {
    const { commands } = this.parts;
    const name = args.text(0);
    const top = commands.byName(name) ?? commands.byOriginalName(name);
    const command = top?.subcommands?.get(args.text(1).toLowerCase()) ?? top;
    if (command === undefined || !this.copied.has(firstSlot(command, args))) return;
    this.add(args);
    this.onWritten();
  }

  // Nobody is sent to the target before all has come, so it need not know what belongs together.
  multi(): void {}

  exec(): void {}
}
