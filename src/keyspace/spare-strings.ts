/**
 * Long strings that were removed a moment ago, whose buffers the next ones may take.
 *
 * In a cache of pages, one goes and another comes. Fresh memory for it costs several times as much as
 * the copy into it. The spare ones are held weakly: they are garbage as before, only not yet collected.
 */
import { RELEASE_MIN } from '../datastructs/release.js';
import { fitsWell, LargeString } from './object-table.js';

/** Shorter buffers are cheap to get. */
const SPARE_MIN_BYTES = 32 * 1024;
const SPARE_MAX = 128;

export class SpareStrings {
  private spare: WeakRef<Buffer[]> | undefined = undefined;

  /** @param removed the buffer of a string, which no key holds any more */
  add(removed: Buffer): void {
    if (!isKept(removed.length)) return;
    const spare = this.spare?.deref();
    if (spare === undefined) this.spare = new WeakRef([removed]);
    else if (spare.push(removed) > SPARE_MAX) spare.shift();
  }

  /** A new string of these bytes. */
  copyOf(value: Uint8Array, off: number, len: number): LargeString {
    const buf = this.take(len)?.fill(0, len) ?? Buffer.allocUnsafeSlow(len);
    buf.set(value.subarray(off, off + len));
    return new LargeString(buf, len);
  }

  /** A buffer of at least `room` bytes: those of the string, then zeros. */
  extended({ buf, length }: LargeString, room: number): Buffer {
    const longer = this.take(room)?.fill(0, length) ?? Buffer.alloc(room);
    longer.set(buf.subarray(0, length));
    return longer;
  }

  private take(bytes: number): Buffer | undefined {
    const spare = (isKept(bytes) && this.spare?.deref()) || [];
    for (let i = spare.length - 1; i >= 0; i--) {
      if (fitsWell(bytes, spare[i]!)) return spare.splice(i, 1)[0];
    }
    return undefined;
  }
}

/** The longest ones go back to the system at once. */
function isKept(bytes: number): boolean {
  return bytes >= SPARE_MIN_BYTES && bytes < RELEASE_MIN;
}
