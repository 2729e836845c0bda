/**
 * Produces the commands that copy a set of slots to another node and keep the copy up to date.
 *
 *     slots   copied copied copied │ being copied │ not yet   not yet
 *     writes  are forwarded        │ are blocked  │ will be in the copy
 *
 * Most slots are copied within one slice, so no client is blocked. A large collection is sent as
 * many small commands, so it stalls neither node.
 *
 * A write is forwarded by the slot of the keys that it names, so it must not change a key of
 * another slot. Commands that name no key are blocked while any slot is held (slot-router.ts), and
 * propagate one DEL per key. A time series compaction rule can span slots if it was loaded from a
 * standalone server's RDB file. Slots linked like that are copied as one group.
 *
 * The stream returns to database 0 after each slot and each forwarded write, so the two kinds of
 * commands can be interleaved.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Work } from '../../datastructs/work.js';
import { EntryCommands } from '../../formats/aof/entry-commands.js';
import { ChunkWriter } from '../../formats/rdb/chunk-writer.js';
import type { Database } from '../../keyspace/database.js';
import { slotOfName } from '../../keyspace/key-slot.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import { Args } from '../../resp/args.js';
import { encodedBytesMax, writeArgs } from '../../resp/encode-args.js';
import { PropagateTo } from '../../server/api/propagation.js';
import { firstSlot } from '../../server/execution/slot-router.js';
import type { PropagationSink } from '../../server/propagation/propagation.js';
import type { ClusterParts } from '../parts.js';

/** Bytes produced between two checks of the clock. */
const STEP_BYTES = 16 * 1024;

export class SlotStream implements PropagationSink {
  readonly target = PropagateTo.All;
  /** The partly copied group of slots. Writes to them must be blocked. */
  readonly halfCopied = new Set<number>();
  /** The error that aborted the copy, if any. */
  failure: string | undefined = undefined;
  private readonly out = new ChunkWriter(false);
  /**
   * Buffers forwarded writes and control commands until a slot is complete, because a slice may end
   * in the middle of a command in `out`.
   */
  private readonly others = new ChunkWriter(false);
  private readonly copied = new Set<number>();
  private readonly slots: ReadonlySet<number>;
  private readonly encoder = new EntryCommands(this.out);
  private readonly steps = this.copy();
  private sliceEndUs = 0;

  /** @param onWritten called when a client's write has been queued */
  constructor(
    private readonly parts: ClusterParts,
    slots: readonly number[],
    private readonly onWritten: () => void,
  ) {
    this.slots = new Set(slots);
  }

  /** Copies for one slice. @returns whether the copy has ended, complete or with a `failure` */
  copySome(): boolean {
    this.parts.propagation.propagatePending();
    this.sliceEndUs = this.parts.clock.micros() + SLICE_US.slotMigration;
    return this.steps.next().done === true;
  }

  /** Queues a command after the writes forwarded so far. */
  add(args: Args): void {
    append(this.others, args);
  }

  /** Bytes queued by `add` and not yet taken. */
  get addedBytes(): number {
    return this.others.length;
  }

  /** Removes and returns the bytes that are ready to send. */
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
    for (const db of this.parts.keyspace.databases) {
      if (db.slotIndex.count(slot) === 0) continue;
      if (db.index > 0) append(this.out, select(db.index));
      yield* this.copyKeys(db, slot);
      if (db.index > 0) append(this.out, select(0));
    }
  }

  private *copyKeys(db: Database, slot: number): Work {
    const { encoder, out } = this;
    const { clock } = this.parts;
    let lookAt = out.length + STEP_BYTES;
    for (let e = db.slotIndex.first(slot); e !== 0; e = db.slotIndex.next(e)) {
      if (db.kind(e) === Kind.Module) this.addLinkedSlots(db, e);
      if (this.failure !== undefined) return;
      encoder.begin(db, e);
      while (!encoder.step(STEP_BYTES) || out.length > lookAt) {
        // Allow a second slice to finish a started slot, since yielding blocks its writers.
        if (clock.micros() > this.sliceEndUs + SLICE_US.slotMigration) yield;
        lookAt = out.length + STEP_BYTES;
      }
    }
  }

  private addLinkedSlots(db: Database, e: number): void {
    for (const name of (db.peekObject(e) as ModuleValue).linkedKeys(db)) {
      const slot = slotOfName(name);
      if (this.slots.has(slot)) this.halfCopied.add(slot);
      else {
        const key = db.keyName(e).toString('latin1');
        this.failure = `A compaction rule links '${key}' to '${name}' in slot ${slot}. Migrate both slots together, or delete the rule's destination`;
      }
    }
  }

  // ---- PropagationSink

  command(db: number, args: Args): void {
    const { commands } = this.parts;
    const name = args.text(0);
    const top = commands.byName(name) ?? commands.byOriginalName(name);
    const command = top?.subcommands?.get(args.text(1).toLowerCase()) ?? top;
    if (command === undefined || !this.copied.has(firstSlot(command, args))) return;
    if (db > 0) this.add(select(db));
    this.add(args);
    if (db > 0) this.add(select(0));
    this.onWritten();
  }

  // No client is redirected to the target before the handover, so MULTI and EXEC are not needed.
  multi(): void {}

  exec(): void {}
}

function select(db: number): Args {
  return Args.from(['SELECT', String(db)]);
}

function append(writer: ChunkWriter, args: Args): void {
  writer.reserve(encodedBytesMax(args));
  writer.length = writeArgs(writer.buf, writer.length, args);
}
