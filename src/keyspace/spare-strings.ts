/** Long strings in the buffers of those that were removed a moment ago: in a cache of pages, one goes and another comes. */
import { SpareBuffers } from '../datastructs/memory/spare-buffers.js';
import { LargeString } from './object-table.js';

export class SpareStrings extends SpareBuffers {
  /** A new string of these bytes. */
  copyOf(value: Uint8Array, off: number, len: number): LargeString {
    const buf = this.take(len)?.fill(0, len) ?? Buffer.allocUnsafeSlow(len);
    buf.set(value.subarray(off, off + len));
    return new LargeString(buf, len);
  }

  /** A buffer of at least `capacity` bytes: those of the string, then zeros. */
  extended({ buf, length }: LargeString, capacity: number): Buffer {
    const longer = this.take(capacity)?.fill(0, length) ?? Buffer.alloc(capacity);
    longer.set(buf.subarray(0, length));
    return longer;
  }
}
