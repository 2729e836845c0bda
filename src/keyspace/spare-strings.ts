/**
 * Long strings that were removed a moment ago, whose buffers the next ones may take.
 *
 * In a cache of pages, one goes and another comes. Fresh memory for it costs several times as much as
 * the copy into it. The spare ones are held weakly: they are garbage as before, only not yet collected.
 */
import { RELEASE_MIN } from '../datastructs/release.js';
import { LargeString } from './object-table.js';

/** Shorter buffers are cheap to get. */
const SPARE_MIN_BYTES = 32 * 1024;
const SPARE_MAX = 64;

export class SpareStrings {
  private spare: WeakRef<LargeString[]> | undefined = undefined;

  /** @param removed a string that no key holds any more */
  add(removed: LargeString): void {
    if (!isKept(removed.buf.length)) return;
    const spare = this.spare?.deref();
    if (spare === undefined) this.spare = new WeakRef([removed]);
    else if (spare.push(removed) > SPARE_MAX) spare.shift();
  }

  /** A new string of these bytes. */
  copyOf(value: Uint8Array, off: number, len: number): LargeString {
    const spare = (isKept(len) && this.spare?.deref()) || [];
    for (let i = spare.length - 1; i >= 0; i--) {
      if (spare[i]!.overwrite(value, off, len))
        return new LargeString(spare.splice(i, 1)[0]!.buf, len);
    }
    const buf = Buffer.allocUnsafeSlow(len);
    buf.set(value.subarray(off, off + len));
    return new LargeString(buf, len);
  }
}

/** The longest ones go back to the system at once. */
function isKept(bytes: number): boolean {
  return bytes >= SPARE_MIN_BYTES && bytes < RELEASE_MIN;
}
