/**
 * A pool of recently freed large buffers, for reuse by the next allocation of a similar size.
 *
 * Allocating a buffer costs several times as much as copying into it, and V8 runs a full garbage
 * collection for every 64 MiB allocated. The pool is held weakly, so its buffers can still be
 * collected at any time.
 */

/** Smaller buffers are cheap to allocate. */
export const SPARE_MIN_BYTES = 8 * 1024;
export const SPARE_MAX_BYTES = 8 * 1024 * 1024;
/** The maximum total size of the pool. */
const TOTAL_MAX_BYTES = 32 * 1024 * 1024;
/** Searching more buffers would take longer than it saves. */
const COUNT_MAX = 128;

interface Spares {
  /** Oldest first. */
  readonly buffers: Buffer[];
  bytes: number;
}

/** Whether `bytes` fit in the buffer and leave at most an eighth of it unused. */
export function fitsWell(bytes: number, { length }: Uint8Array): boolean {
  return bytes <= length && length - bytes <= length / 8;
}

export class SpareBuffers {
  private spares: WeakRef<Spares> | undefined = undefined;

  /** @param buffer must no longer be in use */
  add(buffer: Buffer): void {
    if (!isKept(buffer.length)) return;
    let spares = this.spares?.deref();
    if (spares === undefined) {
      spares = { buffers: [], bytes: 0 };
      this.spares = new WeakRef(spares);
    }
    spares.buffers.push(buffer);
    spares.bytes += buffer.length;
    while (spares.bytes > TOTAL_MAX_BYTES || spares.buffers.length > COUNT_MAX) {
      const oldest = spares.buffers.shift()!;
      spares.bytes -= oldest.length;
    }
  }

  /** Takes a buffer that fits `bytes` well, with arbitrary content; undefined if there is none. */
  take(bytes: number): Buffer | undefined {
    const spares = isKept(bytes) ? this.spares?.deref() : undefined;
    if (spares === undefined) return undefined;
    const i = spares.buffers.findLastIndex((buffer) => fitsWell(bytes, buffer));
    if (i < 0) return undefined;
    spares.bytes -= spares.buffers[i]!.length;
    return spares.buffers.splice(i, 1)[0];
  }
}

function isKept(bytes: number): boolean {
  return bytes >= SPARE_MIN_BYTES && bytes <= SPARE_MAX_BYTES;
}

const SHARED = new SpareBuffers();

/**
 * A buffer of `bytes` with arbitrary content, from the process's pool if possible. Its allocation is
 * rounded up to one of four size classes per power of two, so that mixed sizes find a match.
 */
export function borrowBuffer(bytes: number): Buffer {
  if (!isKept(bytes)) return Buffer.allocUnsafeSlow(bytes);
  const step = 1 << (29 - Math.clz32(bytes));
  const size = Math.ceil(bytes / step) * step;
  return (SHARED.take(size) ?? Buffer.allocUnsafeSlow(size)).subarray(0, bytes);
}

/** Like `borrowBuffer`, filled with `buf[start..end)`. */
export function borrowCopy(buf: Buffer, start: number, end: number): Buffer {
  const copy = borrowBuffer(end - start);
  buf.copy(copy, 0, start, end);
  return copy;
}

/** @param buffer from `borrowBuffer`, and no longer in use. One that is not returned is collected. */
export function returnBuffer(buffer: Buffer): void {
  if (isKept(buffer.length)) SHARED.add(Buffer.from(buffer.buffer));
}
