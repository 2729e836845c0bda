/**
 * The last bytes of the replication stream: one copy for all replicas, those that come back included.
 *
 *     first                                              tail
 *     [····block····] ─> [····block····] ─> [····block····] ─> [··used··|  room  ]
 *          ^ a slow replica's reader             ^ another's          ^ endOffset
 *
 * Bytes are appended to the last block. Blocks are dropped from the front while more than `limitBytes`
 * would be left, and no reader is in them: what a slow replica still needs stays, and whoever comes
 * back may ask for it, too. So a lost link is cheap as long as any replica is behind.
 *
 * An offset is the number of a byte in the stream, from 1 on. `firstOffset` is that of the first byte
 * held, `endOffset` that of the next one to come: an empty backlog has both the same.
 *
 * Appending allocates nothing as long as there are dropped blocks to be used again. A replica may be behind
 * for a moment many times a second, and buffers that come and go have the collector mark all of the heap.
 *
 * Source: the comment on replication buffers in Redis 7.2's server.h, and redis/redis#9166.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';

/** A block's size is this part of the limit, within these bounds, in bytes. */
const LIMIT_SHARE = 16;
const BLOCK_MIN_BYTES = 16 * 1024;
const BLOCK_MAX_BYTES = 1024 * 1024;
/** What is written in one piece leaves the end of a block unused: it may be this part of one. */
const PIECE_SHARE = 8;
/** Dropped blocks of so many bytes are kept to be used again. */
const SPARE_BYTES = 8 * 1024 * 1024;

/** What bytes are sent through: see Transport. */
export interface ByteSink {
  readonly hasRoom: boolean;
  /** @returns where the bytes begin that it has not taken */
  write(buf: Buffer, start: number, end: number): number;
}

export class Backlog {
  private firstBlock: Block;
  private tail: Block;
  /** Dropped blocks, to be used again: up to SPARE_BYTES of them. */
  private spares: Buffer[] = [];
  private end = DOUBLE_FIELD;
  private limit = 0;
  /** Size of the next blocks, in bytes. */
  private blockSize = 0;
  private memory = 0;
  /** How many read from it. */
  readers = 0;

  /** @param limitBytes `repl-backlog-size` */
  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
    this.end = 1;
    this.tail = new Block(NO_BYTES, 1);
    this.firstBlock = this.tail;
  }

  /** The number of the first byte that it holds. */
  get firstOffset(): number {
    return this.firstBlock.start;
  }

  /** The number of the next byte to come. */
  get endOffset(): number {
    return this.end;
  }

  /** How many bytes of the stream it holds: repl_backlog_histlen. */
  get length(): number {
    return this.end - this.firstBlock.start;
  }

  /** Memory of all blocks. */
  get memoryBytes(): number {
    return this.memory;
  }

  /** What of it is kept for replicas that are slow, beyond what it is to be anyway. */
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
    this.spares = [];
  }

  /** What is no longer than this may be written in one piece. */
  get pieceBytes(): number {
    return this.blockSize / PIECE_SHARE;
  }

  /** Drops all, and its memory. The next byte has this number. All readers must be released before. */
  reset(offset: number): void {
    this.end = offset;
    this.memory = 0;
    this.spares = [];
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
   * Where the next bytes can be written in one piece; `commit` has them count.
   * @param size up to `pieceBytes` @returns a block: its bytes from `used` on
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

  /** Drops what is too much and not needed. */
  trim(): void {
    while (this.firstBlock !== this.tail) {
      const { firstBlock } = this;
      if (firstBlock.readers > 0 || this.length - firstBlock.used < this.limit) return;
      this.firstBlock = firstBlock.next!;
      this.memory -= firstBlock.bytes.length;
      this.keepSpare(firstBlock.bytes);
    }
  }

  private keepSpare(bytes: Buffer): void {
    const { blockSize, spares } = this;
    if (bytes.length !== blockSize || (spares.length + 1) * blockSize > SPARE_BYTES) return;
    spares.push(bytes);
  }

  /** Whether the stream can be read from this byte on. The next one to come is valid, too. */
  has(offset: number): boolean {
    // Blocks go when another begins: by now there may be one too many.
    this.trim();
    return offset >= this.firstOffset && offset <= this.end;
  }

  /** @param offset one that it `has` */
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
    const bytes = this.spares.pop() ?? Buffer.allocUnsafeSlow(this.blockSize);
    this.memory += bytes.length;
    return new Block(bytes, this.end);
  }
}

/** A stretch of the stream: the first `used` bytes. */
class Block {
  used = 0;
  /** How many readers have come to it and not yet beyond. */
  readers = 0;
  next: Block | undefined = undefined;
  /** The number of its first byte. */
  readonly start: number = DOUBLE_FIELD;

  constructor(
    readonly bytes: Buffer,
    start: number,
  ) {
    this.start = start;
  }
}

/** How far one replica has come. It keeps the blocks from there on. */
export class BacklogReader {
  private isReleased = false;

  /** @param at the bytes of the block that it has no need of */
  constructor(
    private readonly backlog: Backlog,
    private block: Block,
    private at: number,
  ) {
    block.readers++;
    backlog.readers++;
  }

  /** The number of the next byte that it reads. */
  get offset(): number {
    return this.block.start + this.at;
  }

  /** How much there is to be read. */
  get pendingBytes(): number {
    return this.isReleased ? 0 : this.backlog.endOffset - this.offset;
  }

  /** Hands over as much as is taken, and no block more once that is `enough`. @returns how many bytes */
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

  /** It needs nothing more. */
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
