/**
 * A client's output buffer: the replies and messages that its connection has not accepted yet.
 *
 *     chunks:  [sent][sent, rest][chunk][block: small ones, copied···][chunk][block········]
 *                     ^head, headAt                                               ^blockEnd
 *
 * Small chunks are copied into blocks, because a Buffer object for each would cost more than its
 * data. A large chunk is queued without a copy and may be shared by the queues of many clients.
 *
 * Invariant: `bytes` is the unsent size of the chunks, and the shared budget (output-budget.ts)
 * counts the same bytes.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import type { OutputBudget } from './output-budget.js';
import type { Outlet } from './transport.js';

/** Chunks up to this many bytes are copied into blocks. */
export const SMALL_BYTES = 4096;
/** A new block is twice the size of the pending output, within these bounds. */
const BLOCK_MIN_BYTES = 1024;
const BLOCK_MAX_BYTES = 16 * 1024;
/** Small chunks are coalesced into writes of up to this many bytes. */
const GATHER_BYTES = 64 * 1024;
/** Sent chunks are removed from the front of the array once there are this many. */
const SENT_CHUNKS_MAX = 1024;

const NO_BYTES = Buffer.alloc(0);
/** Scratch space for a coalesced write, valid only during the call. */
const GATHERED = Buffer.allocUnsafeSlow(GATHER_BYTES);

export class OutputQueue {
  /** The number of unsent bytes. */
  bytes = 0;
  /** The total number of bytes sent from this queue. */
  sentBytes = DOUBLE_FIELD;
  /** `sentBytes` may not grow beyond this, because the rest waits for a synchronous group. */
  heldFrom = Number.POSITIVE_INFINITY;
  private chunks: Buffer[] = [];
  /** The index of the first unsent chunk, and the offset of its first unsent byte. */
  private head = 0;
  private headAt = 0;
  /** The last chunk, if it is a block; its first `blockEnd` bytes are used. */
  private block: Buffer | undefined = undefined;
  private blockEnd = 0;

  constructor(private readonly budget: OutputBudget<unknown>) {
    this.sentBytes = 0;
  }

  /** The number of unsent chunks. */
  get count(): number {
    return this.chunks.length - this.head;
  }

  /** @param chunk must not be modified afterwards; it may be shared with other queues */
  add(chunk: Buffer): void {
    if (chunk.length <= SMALL_BYTES) {
      this.append(chunk, 0, chunk.length);
      return;
    }
    this.grow(chunk.length);
    this.endBlock();
    this.chunks.push(chunk);
  }

  /** Adds a copy of buf[start..end). */
  append(buf: Buffer, start: number, end: number): void {
    const size = end - start;
    if (size === 0) return;
    if (size > BLOCK_MAX_BYTES && this.budget.blocks !== undefined) {
      this.add(this.budget.blocks.copy(buf, start, end));
      return;
    }
    this.grow(size);
    if (this.block === undefined || this.blockEnd + size > this.block.length) {
      this.endBlock();
      // Every reply of a synchronous group passes through here, and most have a few bytes.
      const minBytes = this.heldFrom === Number.POSITIVE_INFINITY ? BLOCK_MIN_BYTES : 0;
      const neededBytes = Math.max(minBytes, Math.min(2 * this.bytes, BLOCK_MAX_BYTES));
      this.block = Buffer.allocUnsafeSlow(Math.max(neededBytes, size));
      this.chunks.push(this.block);
    }
    copyBytes(buf, start, size, this.block, this.blockEnd);
    this.blockEnd += size;
  }

  private grow(size: number): void {
    this.bytes += size;
    this.budget.used += size;
  }

  /** Closes the current block, so nothing more is appended to it. */
  private endBlock(): void {
    if (this.block === undefined) return;
    this.chunks[this.chunks.length - 1] = this.block.subarray(0, this.blockEnd);
    this.block = undefined;
    this.blockEnd = 0;
  }

  /** The end of the used part of a chunk. */
  private endOf(chunk: Buffer): number {
    return chunk === this.block ? this.blockEnd : chunk.length;
  }

  /** Writes as much as the transport accepts. */
  sendTo(transport: Outlet): void {
    while (this.bytes > 0 && this.sentBytes < this.heldFrom && transport.hasRoom) {
      const free = Math.min(this.bytes, this.heldFrom - this.sentBytes);
      const first = this.chunks[this.head]!;
      const end = Math.min(this.endOf(first), this.headAt + free);
      const offered = end - this.headAt;
      if (offered >= GATHER_BYTES / 2 || offered === free) {
        const taken = transport.write(first, this.headAt, end) - this.headAt;
        this.drop(taken);
        if (taken < offered) return;
      } else {
        const gathered = Math.min(this.gather(), free);
        const taken = transport.write(GATHERED, 0, gathered);
        this.drop(taken);
        if (taken < gathered) return;
      }
    }
  }

  /** Drops all pending output. */
  clear(): void {
    this.budget.used -= this.bytes;
    this.bytes = 0;
    this.chunks = [];
    this.head = 0;
    this.headAt = 0;
    this.block = undefined;
    this.blockEnd = 0;
  }

  /** Copies the first chunks into GATHERED. @returns the number of bytes copied */
  private gather(): number {
    let size = 0;
    let from = this.headAt;
    for (let i = this.head; i < this.chunks.length && size < GATHER_BYTES; i++) {
      const chunk = this.chunks[i]!;
      size += chunk.copy(GATHERED, size, from, this.endOf(chunk));
      from = 0;
    }
    return size;
  }

  /** Removes the first `n` bytes, which have been sent. */
  private drop(n: number): void {
    this.sentBytes += n;
    this.bytes -= n;
    this.budget.used -= n;
    let left = n;
    while (left > 0) {
      const rest = this.endOf(this.chunks[this.head]!) - this.headAt;
      if (left < rest) {
        this.headAt += left;
        return;
      }
      left -= rest;
      this.budget.blocks?.sent(this.chunks[this.head]!);
      this.chunks[this.head++] = NO_BYTES;
      this.headAt = 0;
    }
    if (this.bytes === 0) this.clear();
    else if (this.head > SENT_CHUNKS_MAX) {
      this.chunks = this.chunks.slice(this.head);
      this.head = 0;
    }
  }
}
