/**
 * A lock-free single-producer, single-consumer ring buffer of records in shared memory.
 *
 *     header   TAIL | HEAD | ASLEEP, FULL          64 bytes apart, on separate cache lines
 *     record   id: i32 | length << 4 | kind: i32 | bytes, padded to 8
 *
 * TAIL and HEAD count bytes modulo 2^32. Only the producer advances TAIL, and only the consumer
 * HEAD. A record never wraps: the ID WRAP means that the next record is at the start of the ring.
 * Each thread has its own Ring object over the same memory.
 *
 * A thread that sets a flag rechecks the counter afterwards, and a thread that advances a counter
 * checks the flag afterwards. One of the two always sees the other's write, so no wake-up is lost.
 */
import { copyBytes } from '../../datastructs/memory/move-bytes.js';

const HEADER_BYTES = 192;
const TAIL = 0;
const HEAD = 16;
const ASLEEP = 32;
const FULL = 33;
const WRAP = -1;
const KIND_BITS = 4;
/**
 * `set` copies unaligned shared memory byte by byte. From this length on, `copy` is used instead.
 */
const LONG_BYTES = 64;

/** Receives a record. `bytes[start..end)` is valid only during the call. */
export type OnRecord = (
  id: number,
  kind: number,
  bytes: Buffer,
  start: number,
  end: number,
) => void;

/** @param sizeBytes a power of two, more than twice the largest record */
export function newRingMemory(sizeBytes: number): SharedArrayBuffer {
  return new SharedArrayBuffer(HEADER_BYTES + sizeBytes);
}

/** Copies `from[start..end)` into a ring, or out of one. */
export function copyShared(from: Buffer, start: number, end: number, to: Buffer, at: number): void {
  if (end - start < LONG_BYTES) copyBytes(from, start, end - start, to, at);
  else from.copy(to, at, start, end);
}

export class Ring {
  private readonly header: Int32Array;
  private readonly words: Int32Array;
  private readonly bytes: Buffer;
  private readonly size: number;
  /** This thread's cached copies of the counters. */
  private tail = 0;
  private head = 0;
  private published = 0;

  constructor(memory: SharedArrayBuffer) {
    this.header = new Int32Array(memory, 0, HEADER_BYTES / 4);
    this.words = new Int32Array(memory, HEADER_BYTES);
    this.bytes = Buffer.from(memory, HEADER_BYTES);
    this.size = this.bytes.length;
  }

  // ---- the producer

  /** Adds a record, which the consumer sees after `publish`. @returns false if the ring is full */
  put(id: number, kind: number, buf: Buffer, start: number, end: number): boolean {
    const { size, words } = this;
    const needed = recordBytes(end - start);
    let at = this.tail & (size - 1);
    const skipped = at + needed > size ? size - at : 0;
    const tail = (this.tail + skipped + needed) | 0;
    if (((tail - this.head) | 0) > size && !this.fits(tail)) return false;
    if (skipped > 0) {
      words[at >> 2] = WRAP;
      at = 0;
    }
    words[at >> 2] = id;
    words[(at >> 2) + 1] = ((end - start) << KIND_BITS) | kind;
    copyShared(buf, start, end, this.bytes, at + 8);
    this.tail = tail;
    return true;
  }

  private fits(tail: number): boolean {
    if (this.reaches(tail)) return true;
    Atomics.store(this.header, FULL, 1);
    return this.reaches(tail);
  }

  private reaches(tail: number): boolean {
    this.head = Atomics.load(this.header, HEAD);
    return ((tail - this.head) | 0) <= this.size;
  }

  /** Whether the consumer has consumed nothing since a record failed to fit. */
  get isFull(): boolean {
    return Atomics.load(this.header, FULL) === 1;
  }

  /** Blocks this thread while `isFull`. */
  waitForSpace(): void {
    Atomics.wait(this.header, FULL, 1);
  }

  /** Makes the added records visible. @returns whether the consumer must be woken */
  publish(): boolean {
    if (this.tail === this.published) return false;
    this.published = this.tail;
    Atomics.store(this.header, TAIL, this.tail);
    return Atomics.exchange(this.header, ASLEEP, 0) === 1;
  }

  // ---- the consumer

  get isEmpty(): boolean {
    return Atomics.load(this.header, TAIL) === this.head;
  }

  /** Consumes all published records. @returns whether the producer was waiting for space */
  drain(onRecord: OnRecord): boolean {
    const { bytes, header, size, words } = this;
    const tail = Atomics.load(header, TAIL);
    if (this.head === tail) return false;
    while (this.head !== tail) {
      const at = this.head & (size - 1);
      const id = words[at >> 2]!;
      const word = words[(at >> 2) + 1]!;
      const length = word >> KIND_BITS;
      this.head = (this.head + (id === WRAP ? size - at : recordBytes(length))) | 0;
      if (id !== WRAP) onRecord(id, word & ((1 << KIND_BITS) - 1), bytes, at + 8, at + 8 + length);
    }
    Atomics.store(header, HEAD, tail);
    if (Atomics.exchange(header, FULL, 0) === 0) return false;
    Atomics.notify(header, FULL);
    return true;
  }

  /** Asks to be woken for the next record. @returns false if one has already arrived */
  sleep(): boolean {
    Atomics.store(this.header, ASLEEP, 1);
    return this.isEmpty;
  }

  /** Signals that the consumer will poll and needs no wake-up. */
  stayAwake(): void {
    Atomics.store(this.header, ASLEEP, 0);
  }
}

function recordBytes(length: number): number {
  return 8 + ((length + 7) & ~7);
}
