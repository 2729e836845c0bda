/**
 * Buffers that carry a DataView of themselves. These are the ones between which most bytes move: read
 * buffers, arena segments and reply blocks.
 *
 * V8 checks a typed array on every access, so reading four bytes through a DataView costs as much as
 * reading one without. Creating a view costs as much as copying fifty bytes, so only long-lived buffers
 * get one.
 *
 * They all have one class, because V8 optimizes an access for at most four classes, and Uint8Array and
 * Node's two kinds of Buffer are the other three. So a segment is a Buffer too.
 */

/** With a string key, V8 would not optimize the lookup in a typed array that lacks the property. */
const VIEW = Symbol('view');
/** The getter `buffer` is not inlined, and doubles the cost of a short native copy. */
const MEMORY = Symbol('memory');

export type Viewed = Buffer & { readonly [VIEW]: DataView };

class ViewedBuffer extends Uint8Array {
  declare readonly [VIEW]: DataView;
  declare readonly [MEMORY]: ArrayBuffer;

  constructor(buffer: ArrayBuffer, byteOffset: number, length: number) {
    super(buffer, byteOffset, length);
    this[VIEW] = new DataView(buffer, byteOffset, length);
    this[MEMORY] = buffer;
  }

  /** Copies, as a Uint8Array's does and a Buffer's does not. */
  override slice(start?: number, end?: number): Uint8Array<ArrayBuffer> {
    return Uint8Array.prototype.slice.call(this, start, end);
  }
}
Object.setPrototypeOf(ViewedBuffer.prototype, Buffer.prototype);
Object.defineProperty(ViewedBuffer, Symbol.species, { value: Uint8Array });

/** @returns a buffer on the same memory that has a view */
export function withView(bytes: Uint8Array): Viewed {
  if (viewOf(bytes) !== undefined) return bytes as Viewed;
  const { buffer, byteOffset, length } = bytes;
  return new ViewedBuffer(buffer as ArrayBuffer, byteOffset, length) as Uint8Array as Viewed;
}

/** Undefined unless the buffer is from `withView`. */
export function viewOf(bytes: Viewed): DataView;
export function viewOf(bytes: Uint8Array): DataView | undefined;
export function viewOf(bytes: Uint8Array): DataView | undefined {
  return (bytes as Partial<Viewed>)[VIEW];
}

/** Like `subarray`, but faster. */
export function rangeOf(bytes: Uint8Array, off: number, len: number): Uint8Array {
  const memory = (bytes as Partial<ViewedBuffer>)[MEMORY] ?? bytes.buffer;
  return new Uint8Array(memory, bytes.byteOffset + off, len);
}
