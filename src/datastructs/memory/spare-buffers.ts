/**
 * A pool of recently freed large buffers, for reuse by the next allocation of a similar size.
 *
 * Allocating a buffer costs several times as much as copying into it, and V8 runs a full garbage
 * collection for every 64 MiB allocated. The pool is held weakly, so its buffers can still be
 * collected at any time.
 */

/** Smaller buffers are cheap to allocate. */
const SPARE_MIN_BYTES = 32 * 1024;
export const SPARE_MAX_BYTES = 8 * 1024 * 1024;
/** The maximum total size of the pool. */
const TOTAL_MAX_BYTES = 32 * 1024 * 1024;
/** Searching more buffers would take longer than it saves. */
const COUNT_MAX = 128;

interface Spares {
  /** Oldest first. */
  readonly buffers: Buffer[];
  bytes: number;
  /** Whether a buffer was added since the last `age`. */
  isFresh: boolean;
}

/** Whether `bytes` fit in the buffer and leave at most an eighth of it unused. */
export function fitsWell(bytes: number, { length }: Uint8Array): boolean {
  return bytes <= length && length - bytes <= length / 8;
}

export class SpareBuffers {
  private spares: WeakRef<Spares> | undefined = undefined;

  /** @param discard receives the buffers that the pool rejects or evicts */
  constructor(private readonly discard: (buffer: Buffer) => void = () => {}) {}

  /** @param buffer must no longer be in use */
  add(buffer: Buffer): void {
    if (!isKept(buffer.length)) {
      this.discard(buffer);
      return;
    }
    let spares = this.spares?.deref();
    if (spares === undefined) {
      spares = { buffers: [], bytes: 0, isFresh: true };
      this.spares = new WeakRef(spares);
    }
    spares.isFresh = true;
    spares.buffers.push(buffer);
    spares.bytes += buffer.length;
    while (spares.bytes > TOTAL_MAX_BYTES || spares.buffers.length > COUNT_MAX) {
      const oldest = spares.buffers.shift()!;
      spares.bytes -= oldest.length;
      this.discard(oldest);
    }
  }

  /** Empties the pool if no buffer was added since the last call. */
  age(): void {
    const spares = this.spares?.deref();
    if (spares?.isFresh) {
      spares.isFresh = false;
      return;
    }
    this.spares = undefined;
    for (const buffer of spares?.buffers ?? []) this.discard(buffer);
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
