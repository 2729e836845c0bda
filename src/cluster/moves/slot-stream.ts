/**
 * The commands that give another node the content of some slots, and keep it up to date.
 *
 *     slots   copied copied copied │ being copied │ not yet   not yet
 *     writes  are sent as well     │ wait         │ will be in the copy
 *
 * Most slots are copied within one slice, and nobody waits. A big collection goes as many small commands, so it
 * stalls neither node.
 */
import { EntryCommands } from '../../persistence/aof/entry-commands.js';
import { ChunkWriter } from '../../persistence/rdb/chunk-writer.js';
import type { Args } from '../../resp/args.js';
import { argsRoom, writeArgs } from '../../resp/encode-args.js';
import { PropagateTo } from '../../server/api/propagation.js';
import { firstSlot } from '../../server/execution/slot-router.js';
import type { PropagationSink } from '../../server/propagation/propagation.js';
import type { ClusterParts } from '../parts.js';

const SLICE_US = 1000;
/** After so many bytes the time is looked at. */
const STEP_BYTES = 16 * 1024;

export class SlotStream implements PropagationSink {
  readonly target = PropagateTo.Replicas;
  /** The slot of which a part is copied: it must not change. */
  halfCopied: number | undefined = undefined;
  private readonly out = new ChunkWriter(false);
  /** Other commands stand apart until a slot is whole: a slice may end in the middle of a command. */
  private readonly others = new ChunkWriter(false);
  private readonly copied = new Set<number>();
  private readonly steps: Iterator<void>;
  private sliceEndUs = 0;

  /** @param onWritten a client's write is to be sent */
  constructor(
    private readonly parts: ClusterParts,
    slots: readonly number[],
    private readonly onWritten: () => void,
  ) {
    this.steps = this.copy(slots);
  }

  /** Copies for a slice of time. @returns whether all slots are copied */
  copySome(): boolean {
    this.parts.propagation.settle();
    this.sliceEndUs = this.parts.clock.micros() + SLICE_US;
    return this.steps.next().done === true;
  }

  /** Has a command sent behind those that clients have run so far. */
  add(args: Args): void {
    const { others } = this;
    others.reserve(argsRoom(args));
    others.length = writeArgs(others.buf, others.length, args);
  }

  /** Of such commands, that were not taken yet. */
  get addedBytes(): number {
    return this.others.length;
  }

  /** What can be sent now. */
  take(): Buffer {
    if (this.halfCopied === undefined) this.mergeOthers();
    return this.out.take();
  }

  private mergeOthers(): void {
    const { others, out } = this;
    out.bytes(others.buf, 0, others.length);
    others.clear();
  }

  private *copy(slots: readonly number[]): Generator<void> {
    const { out } = this;
    const { clock, keyspace } = this.parts;
    const db = keyspace.databases[0]!;
    const encoder = new EntryCommands(out);
    for (const slot of slots) {
      this.mergeOthers();
      this.halfCopied = slot;
      let lookAt = out.length + STEP_BYTES;
      for (let e = db.slotIndex.first(slot); e !== 0; e = db.slotIndex.next(e)) {
        encoder.begin(db, e);
        while (!encoder.step(STEP_BYTES) || out.length > lookAt) {
          // A slot that is begun gets a second slice to be finished in.
          if (clock.micros() > this.sliceEndUs + SLICE_US) yield;
          lookAt = out.length + STEP_BYTES;
        }
      }
      this.halfCopied = undefined;
      this.copied.add(slot);
      if (clock.micros() > this.sliceEndUs) yield;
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
