/**
 * ByteStore: the resizable memory behind a listpack or intset.
 *
 * Those structures know their format but not where they are stored. The same code edits a listpack
 * in a key's block (keyspace/inline-value.ts), in a node of a list or stream, or in a separate
 * buffer.
 *
 *     Listpack ──> ByteRange { buf, off, len }      one class for all stores
 *         └──────> ByteStore { range, resize }      one class per kind of memory
 *
 * The range is a separate object for speed. It is read several times per element, and V8 compiles
 * those reads to plain loads only while they are monomorphic.
 */

const EMPTY = new Uint8Array(0);

/** The bytes buf[off .. off + len). A `resize` updates the fields of the same object. */
export class ByteRange {
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;
}

export interface ByteStore {
  /** Always the same object. */
  readonly range: ByteRange;
  /** Resizes the store to `len` bytes, keeping its prefix. */
  resize(len: number): void;
}

const FIRST_CAPACITY = 64;
const POOLED_CAPACITY = 1024;

/** A store with its own buffer, for values under construction and for tests. */
export class HeapBytes implements ByteStore {
  readonly range = new ByteRange();

  /** @param bytes the initial content, which is copied */
  constructor(bytes: Uint8Array = EMPTY) {
    const { range } = this;
    range.buf = new Uint8Array(Math.max(bytes.length, FIRST_CAPACITY));
    range.buf.set(bytes);
    range.len = bytes.length;
  }

  /**
   * Creates an empty store that must not outlive the command. It starts with a slice of Node's
   * Buffer pool, because allocating more than FIRST_CAPACITY bytes costs as much as a whole
   * request.
   */
  static pooled(): HeapBytes {
    const store = new HeapBytes();
    const { buffer, byteOffset } = Buffer.allocUnsafe(POOLED_CAPACITY);
    store.range.buf = new Uint8Array(buffer, byteOffset, POOLED_CAPACITY);
    return store;
  }

  resize(len: number): void {
    const { range } = this;
    const { buf } = range;
    if (len > buf.length) {
      range.buf = new Uint8Array(Math.max(len, buf.length * 2));
      range.buf.set(buf.subarray(0, range.len));
    }
    range.len = len;
  }

  /** A view of the bytes, without copying. */
  view(): Uint8Array {
    return this.range.buf.subarray(0, this.range.len);
  }
}
