/**
 * Long buffers that were given up a moment ago, and that the next who needs one may take.
 *
 * Fresh memory costs several times as much as the copy into it, and V8 collects all garbage for each 64 MiB
 * of it. The spare ones are held weakly: they are garbage as before, only not yet collected.
 */

/** Shorter buffers are cheap to get. */
const SPARE_MIN_BYTES = 32 * 1024;
export const SPARE_MAX_BYTES = 8 * 1024 * 1024;
/** Of all together. */
const TOTAL_MAX_BYTES = 32 * 1024 * 1024;
/** To look through more would take longer than it saves. */
const COUNT_MAX = 128;

interface Spares {
  /** The oldest first. */
  readonly buffers: Buffer[];
  bytes: number;
  /** Whether one was added since the last `age`. */
  isFresh: boolean;
}

/** Whether so many bytes fit into a buffer, and leave no more than an eighth unused. */
export function fitsWell(bytes: number, { length }: Buffer): boolean {
  return bytes <= length && length - bytes <= length / 8;
}

export class SpareBuffers {
  private spares: WeakRef<Spares> | undefined = undefined;

  /** @param discard is given those that are not kept, or no longer */
  constructor(private readonly discard: (buffer: Buffer) => void = () => {}) {}

  /** @param buffer which nobody uses any more */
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

  /** Discards all, if none was added since the last call. */
  age(): void {
    const spares = this.spares?.deref();
    if (spares?.isFresh) {
      spares.isFresh = false;
      return;
    }
    this.spares = undefined;
    for (const buffer of spares?.buffers ?? []) this.discard(buffer);
  }

  /** A buffer that fits so many bytes well, with anything in it; undefined: there is none. */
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
