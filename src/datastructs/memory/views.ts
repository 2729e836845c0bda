/**
 * Cached views of the buffers between which most bytes are copied: read buffers, arena segments and
 * reply blocks.
 *
 * V8 checks a typed array on every access, so copying four bytes through a DataView costs as much
 * as copying one without. Creating a view costs as much as copying fifty bytes, so only long-lived
 * buffers get one.
 */

interface Viewed {
  readonly view: DataView;
  /** A typed array's own getter calls into C++, which doubles the cost of a short native copy. */
  readonly buffer: ArrayBufferLike;
  readonly byteOffset: number;
  asBuffer: Buffer | undefined;
}

const VIEWS = new WeakMap<Uint8Array, Viewed>();
/** LastView does not look up smaller buffers. */
const MIN_BYTES = 64 * 1024;

/** Creates and registers a view of the buffer. @returns the buffer */
export function withView<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  if (VIEWS.has(bytes)) return bytes;
  const { buffer, byteOffset, length } = bytes;
  VIEWS.set(bytes, {
    view: new DataView(buffer, byteOffset, length),
    buffer,
    byteOffset,
    asBuffer: undefined,
  });
  return bytes;
}

/** The view of a registered buffer. */
export function viewOf(bytes: Uint8Array): DataView {
  return VIEWS.get(bytes)!.view;
}

/** A registered buffer as a Buffer, for converting text. */
export function bufferOf(bytes: Uint8Array): Buffer {
  const viewed = VIEWS.get(bytes)!;
  viewed.asBuffer ??= Buffer.from(viewed.buffer, viewed.byteOffset, bytes.length);
  return viewed.asBuffer;
}

/** Like `subarray`, but faster, most of all for a registered buffer. */
export function rangeOf(bytes: Uint8Array, off: number, len: number): Uint8Array {
  const viewed = VIEWS.get(bytes);
  return viewed === undefined
    ? new Uint8Array(bytes.buffer, bytes.byteOffset + off, len)
    : new Uint8Array(viewed.buffer, viewed.byteOffset + off, len);
}

/**
 * A one-entry cache for a call site that mostly sees the same buffer. It keeps that buffer alive.
 */
export class LastView {
  private bytes: Uint8Array | undefined = undefined;
  view: DataView = new DataView(new ArrayBuffer(0));

  /** Whether the buffer has a registered view. If so, sets `view` to it. */
  finds(bytes: Uint8Array): boolean {
    return bytes === this.bytes || (bytes.length >= MIN_BYTES && this.lookUp(bytes));
  }

  private lookUp(bytes: Uint8Array): boolean {
    const view = VIEWS.get(bytes)?.view;
    if (view === undefined) return false;
    this.bytes = bytes;
    this.view = view;
    return true;
  }
}

/** Copies `len` bytes, which must be at least 8. The last step may overlap the previous one. */
export function copyWords(
  from: DataView,
  off: number,
  len: number,
  to: DataView,
  at: number,
): void {
  const last = len - 8;
  for (let i = 0; i < last; i += 8) {
    to.setInt32(at + i, from.getInt32(off + i, true), true);
    to.setInt32(at + i + 4, from.getInt32(off + i + 4, true), true);
  }
  to.setInt32(at + last, from.getInt32(off + last, true), true);
  to.setInt32(at + last + 4, from.getInt32(off + last + 4, true), true);
}
