/** The commands that one client has queued since MULTI (`multiState` in Redis). */
import type { Args } from '../../resp/args.js';
import type { ArgsStore } from '../../resp/args-store.js';
import type { Command } from '../api/command-table.js';
import type { RegisteredCommand } from '../command-table/command-table.js';

/**
 * An upper bound on a queued command's memory beyond its request bytes (measured: 870 with its own
 * arrays).
 */
const QUEUED_BYTES = 896;

interface Queued {
  readonly command: RegisteredCommand;
  readonly args: Args;
}

export class Transaction {
  readonly queue: Queued[] = [];
  /** Whether a command was rejected, which makes EXEC fail with EXECABORT. */
  isRefused = false;
  /** The union of the queued commands' bits. */
  bits = 0;
  /** The intersection of the queued commands' bits. */
  commonBits = -1;
  /** The database of the last queued SELECT. Tracked only for restricted ACL users. */
  selected: number | undefined = undefined;

  constructor(readonly store: ArgsStore) {}

  /** The size of the copied requests. */
  get bytes(): number {
    return this.store.bytes;
  }

  /** The total memory of the queue, in bytes. */
  get memoryBytes(): number {
    return this.bytes + this.queue.length * QUEUED_BYTES;
  }

  /** The requests whose keys an EXEC uses: itself if it has conditions, and then the queue. */
  requestsOf(exec: Command, args: Args): readonly { command: Command; args: Args }[] {
    return args.count === 1 ? this.queue : [{ command: exec, args }, ...this.queue];
  }

  /** @param bits the command's bits, adjusted for its script's flags if it runs a script */
  add(command: RegisteredCommand, args: Args, bits: number): void {
    this.queue.push({ command, args: this.store.keep(args) });
    this.bits |= bits;
    this.commonBits &= bits;
  }
}
