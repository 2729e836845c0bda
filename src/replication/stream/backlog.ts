/**
 * The replication backlog: the most recent bytes of the stream, in one copy that serves both
 * connected replicas and partial resyncs.
 *
 *     first                                                    tail
 *     [····block····] ─> [····block····] ─> [····block····] ─> [··used··|  free  ]
 *          ^ a slow replica's reader             ^ another's            ^ endOffset
 *
 * Bytes are appended to the last block. The first block is dropped if at least `limitBytes` would
 * remain and no reader is in it. Data retained for a slow replica is thus also available for a
 * partial resync.
 *
 * Offsets number the stream's bytes from 1. `firstOffset` is the first byte held and `endOffset`
 * the next to be appended, so they are equal in an empty backlog.
 *
 * Dropped blocks are pooled, so appending normally allocates nothing. A replica may fall behind
 * briefly many times a second, and allocating buffers at that rate would trigger full garbage
 * collections.
 * Source: the comment on replication buffers in Redis 7.2's server.h, and redis/redis#9166.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { bufferPool } from '../../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { withView } from '../../datastructs/memory/views.js';

/** The block size is the limit / LIMIT_SHARE, within these bounds. */
const LIMIT_SHARE = 16;
const BLOCK_MIN_BYTES = 16 * 1024;
const BLOCK_MAX_BYTES = 1024 * 1024;
/**
 * A contiguous write may waste the end of a block, so it is limited to the block size /
 * PIECE_SHARE.
 */
const PIECE_SHARE = 8;

/** The part of Transport that a reader writes to. */
export interface ByteSink {
  readonly hasRoom: boolean;
  /** @returns the position of the first byte that was not accepted */
  write(buf: Buffer, start: number, end: number): number;
}

export class Backlog {
  private firstBlock: Block;
  private tail: Block;
  private end = DOUBLE_FIELD;
  private limit = 0;
  /** Size of new blocks, in bytes. */
  private blockSize = 0;
  private memory = 0;
  /** Number of active readers. */
  readers = 0;

  /** @param limitBytes `repl-backlog-size` */
  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
    this.end = 1;
    this.tail = new Block(NO_BYTES, 1);
    this.firstBlock = this.tail;
  }

  /** The offset of the first byte held. */
  get firstOffset(): number {
    return this.firstBlock.start;
  }

  /** The offset of the next byte to be appended. */
  get endOffset(): number {
    return this.end;
  }

  /** Bytes of the stream held (`repl_backlog_histlen`). */
  get length(): number {
    return this.end - this.firstBlock.start;
  }

  /** Allocated size of all blocks. */
  get memoryBytes(): number {
    return this.memory;
  }

  /** Memory beyond `limitBytes` that is retained for slow replicas. */
  get excessBytes(): number {
    return this.readers === 0 ? 0 : Math.max(0, this.memory - this.limit);
  }

  get limitBytes(): number {
    return this.limit;
  }

  /** `repl-backlog-size` */
  set limitBytes(bytes: number) {
    this.limit = bytes;
    const share = Math.floor(bytes / LIMIT_SHARE);
    this.blockSize = Math.max(BLOCK_MIN_BYTES, Math.min(share, BLOCK_MAX_BYTES));
    this.trim();
  }

  /** The maximum size for `reserve`. */
  get pieceBytes(): number {
    return this.blockSize / PIECE_SHARE;
  }

  /** Frees all blocks, and restarts at `offset`. All readers must have been released. */
  reset(offset: number): void {
    this.end = offset;
    this.memory = 0;
    this.tail = new Block(NO_BYTES, offset);
    this.firstBlock = this.tail;
  }

  /** Appends buf[start..end). */
  append(buf: Uint8Array, start: number, end: number): void {
    let at = start;
    while (at < end) {
      const { tail } = this;
      const size = Math.min(end - at, tail.bytes.length - tail.used);
      if (size === 0) {
        this.extend();
        continue;
      }
      copyBytes(buf, at, size, tail.bytes, tail.used);
      this.commit(size);
      at += size;
    }
  }

  /**
   * Reserves contiguous space. The caller writes into it and then calls `commit`.
   * @param size at most `pieceBytes`
   * @returns the block to write to, starting at its `used`
   */
  reserve(size: number): Block {
    const { tail } = this;
    if (tail.used + size > tail.bytes.length) this.extend();
    return this.tail;
  }

  commit(size: number): void {
    this.tail.used += size;
    this.end += size;
  }

  /** Drops leading blocks that exceed the limit and have no reader. */
  trim(): void {
    while (this.firstBlock !== this.tail) {
      const { firstBlock } = this;
      if (firstBlock.readers > 0 || this.length - firstBlock.used < this.limit) return;
      this.firstBlock = firstBlock.next!;
      this.memory -= firstBlock.bytes.length;
      bufferPool.give(firstBlock.bytes);
    }
  }

  /** Whether a reader can start at `offset`. That includes `endOffset`. */
  has(offset: number): boolean {
    // Appending trims only when it starts a new block, so there may be one too many.
    this.trim();
    return offset >= this.firstOffset && offset <= this.end;
  }

  /** @param offset must satisfy `has` */
  readFrom(offset: number): BacklogReader {
    let block = this.firstBlock;
    while (block.next !== undefined && offset >= block.next.start) block = block.next;
    return new BacklogReader(this, block, offset - block.start);
  }

  private extend(): void {
    const block = this.makeBlock();
    this.tail.next = block;
    this.tail = block;
    this.trim();
  }

  private makeBlock(): Block {
    const bytes = withView(bufferPool.take(this.blockSize));
    this.memory += bytes.length;
    return new Block(bytes, this.end);
  }
}

/** A segment of the stream, in the first `used` bytes of a buffer. */
class Block {
  used = 0;
  /** Number of readers positioned in this block. */
  readers = 0;
  next: Block | undefined = undefined;
  /** The offset of its first byte. */
  readonly start: number = DOUBLE_FIELD;

  constructor(
    readonly bytes: Buffer,
    start: number,
  ) {
    this.start = start;
  }
}

/** One replica's position in the backlog. It retains all blocks from that position on. */
export class BacklogReader {
  private isReleased = false;

  /** @param at the start position within `block` */
  constructor(
    private readonly backlog: Backlog,
    private block: Block,
    private at: number,
  ) {
    block.readers++;
    backlog.readers++;
  }

  /** The offset of the next byte to read. */
  get offset(): number {
    return this.block.start + this.at;
  }

  /** Bytes left to read. */
  get pendingBytes(): number {
    return this.isReleased ? 0 : this.backlog.endOffset - this.offset;
  }

  /**
   * Writes until the sink is full. No further block is started after `enough` bytes. @returns bytes
   * written
   */
  writeTo(sink: ByteSink, enough = Number.POSITIVE_INFINITY): number {
    let written = 0;
    while (!this.isReleased && written < enough && sink.hasRoom) {
      const { at, block } = this;
      if (at < block.used) {
        this.at = sink.write(block.bytes, at, block.used);
        written += this.at - at;
        if (this.at < block.used) break;
      }
      if (block.next === undefined) break;
      this.enter(block.next);
    }
    return written;
  }

  /** Stops retaining blocks. */
  release(): void {
    if (this.isReleased) return;
    this.isReleased = true;
    this.block.readers--;
    this.backlog.readers--;
    this.backlog.trim();
  }

  private enter(block: Block): void {
    this.block.readers--;
    this.block = block;
    this.at = 0;
    block.readers++;
    this.backlog.trim();
  }
}

const NO_BYTES = Buffer.alloc(0);
