/**
 * The pool of temporary buffers: those of requests, replies, the AOF, the replication backlog,
 * snapshots and commands. All servers of a process share it.
 *
 * Allocating a buffer costs several times as much as copying into it, and a dropped one stays
 * resident until it is collected. Spare buffers do not count in `used_memory`, and have one limit
 * instead. They are held weakly, so the collector frees them once the pool is no longer used. A
 * buffer that is never returned is simply collected.
 */

/** Smaller buffers are cheap to allocate. */
export const SPARE_MIN_BYTES = 4 * 1024;
/** The largest buffer that `returnBuffer` accepts. */
export const SPARE_MAX_BYTES = 8 * 1024 * 1024;
/** Enough for an AOF buffer of 32 MiB beside the buffers that fill it. */
const LIMIT_BYTES = 40 * 1024 * 1024;
/** Up to this size, borrowed buffers are rounded up to FINE_STEP_BYTES. */
const FINE_MAX_BYTES = 32 * 1024;
const FINE_STEP_BYTES = 512;
/** One spare of each larger size would exceed the limit, so one of twice the size may serve. */
const LOOSE_FROM_BYTES = 512 * 1024;

interface Spares {
  /** Oldest first, here and in each list. No list is empty. */
  readonly all: Set<Buffer>;
  readonly bySize: Map<number, Buffer[]>;
  bytes: number;
}

export class BufferPool {
  private spares: WeakRef<Spares> | undefined = undefined;

  constructor(readonly limitBytes: number) {}

  get spareBytes(): number {
    return this.spares?.deref()?.bytes ?? 0;
  }

  /** A buffer of `size` to `maxSize` bytes, with arbitrary content and its own ArrayBuffer. */
  take(size: number, maxSize = size): Buffer {
    const spares = this.spares?.deref();
    return (
      (spares && remove(spares, bestSize(spares, size, maxSize), 'newest')) ??
      Buffer.allocUnsafeSlow(size)
    );
  }

  /**
   * Keeps a buffer, if necessary in place of those that have been spare longest.
   * @param buffer from `take`, and no longer in use
   */
  give(buffer: Buffer): void {
    const size = buffer.length;
    if (size < SPARE_MIN_BYTES || size > this.limitBytes) return;
    let spares = this.spares?.deref();
    if (spares === undefined) {
      spares = { all: new Set(), bySize: new Map(), bytes: 0 };
      this.spares = new WeakRef(spares);
    }
    const { all, bySize } = spares;
    all.add(buffer);
    if (!bySize.get(size)?.push(buffer)) bySize.set(size, [buffer]);
    spares.bytes += size;
    while (spares.bytes > this.limitBytes)
      remove(spares, all.values().next().value!.length, 'oldest');
  }
}

function bestSize({ bySize }: Spares, size: number, maxSize: number): number {
  if (size === maxSize || bySize.has(size)) return size;
  let best = maxSize;
  for (const other of bySize.keys()) if (other > size && other < best) best = other;
  return best;
}

function remove(spares: Spares, size: number, which: 'oldest' | 'newest'): Buffer | undefined {
  const list = spares.bySize.get(size);
  if (list === undefined) return undefined;
  if (list.length === 1) spares.bySize.delete(size);
  spares.bytes -= size;
  const buffer = which === 'oldest' ? list.shift()! : list.pop()!;
  spares.all.delete(buffer);
  return buffer;
}

export const bufferPool = new BufferPool(LIMIT_BYTES);

/** Whether `bytes` fit in the buffer and leave at most an eighth of it unused. */
export function fitsWell(bytes: number, { length }: Uint8Array): boolean {
  return bytes <= length && length - bytes <= length / 8;
}

/** Rounds up, so that mixed sizes find a match: large ones to four sizes per power of two. */
function pooledSize(bytes: number): number {
  const step = bytes <= FINE_MAX_BYTES ? FINE_STEP_BYTES : 1 << (29 - Math.clz32(bytes));
  return Math.ceil(bytes / step) * step;
}

/** Like `bufferPool.take`, for sizes that vary: the first `bytes` of a larger buffer. */
export function borrowBuffer(bytes: number): Buffer {
  if (!isKept(bytes)) return Buffer.allocUnsafeSlow(bytes);
  const size = pooledSize(bytes);
  return bufferPool.take(size, size > LOOSE_FROM_BYTES ? 2 * size : size).subarray(0, bytes);
}

/** Like `borrowBuffer`, for a short use: a small one keeps a slab of Node's own pool alive. */
export function borrowTemporary(bytes: number): Buffer {
  return bytes < SPARE_MIN_BYTES ? Buffer.allocUnsafe(bytes) : borrowBuffer(bytes);
}

/** Like `borrowBuffer`, filled with `buf[start..end)`. */
export function borrowCopy(buf: Buffer, start: number, end: number): Buffer {
  const copy = borrowBuffer(end - start);
  buf.copy(copy, 0, start, end);
  return copy;
}

/** @param buffer borrowed, and no longer in use */
export function returnBuffer(buffer: Uint8Array): void {
  if (isKept(buffer.length)) bufferPool.give(Buffer.from(buffer.buffer));
}

function isKept(bytes: number): boolean {
  return bytes >= SPARE_MIN_BYTES && bytes <= SPARE_MAX_BYTES;
}
