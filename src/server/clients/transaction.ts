/** The commands that one client has queued since MULTI. */
import type { Args } from '../../resp/args.js';
import type { ArgsStore } from '../../resp/args-store.js';
import type { RegisteredCommand } from '../command-table/command-table.js';

/** What a queued command takes beside its request's bytes, at most: with arrays of its own (measured: 870). */
const QUEUED_BYTES = 896;

interface Queued {
  readonly command: RegisteredCommand;
  readonly args: Args;
}

/** What one client has queued. */
export class Transaction {
  readonly queue: Queued[] = [];
  /** Whether a command was refused. */
  isRefused = false;
  /** Bits of all commands in the queue. */
  bits = 0;
  /** Bits that all commands in the queue have. */
  commonBits = -1;
  /** The database of the last SELECT in the queue. Kept for users whose rights are limited. */
  selected: number | undefined = undefined;

  constructor(readonly store: ArgsStore) {}

  /** Of the requests' copies. */
  get bytes(): number {
    return this.store.bytes;
  }

  /** All memory that the queue takes, in bytes. */
  get memoryBytes(): number {
    return this.bytes + this.queue.length * QUEUED_BYTES;
  }

  /** @param bits of the command, as its script makes them if it runs one */
  add(command: RegisteredCommand, args: Args, bits: number): void {
    this.queue.push({ command, args: this.store.keep(args) });
    this.bits |= bits;
    this.commonBits &= bits;
  }
}
