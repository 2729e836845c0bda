/** Long strings in the buffers of those that were removed a moment ago: in a cache of pages, one goes and another comes. */
import { SpareBuffers } from '../datastructs/spare-buffers.js';
import { LargeString } from './object-table.js';

export class SpareStrings extends SpareBuffers {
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
}
