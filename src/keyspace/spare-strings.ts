/**
 * Allocates large strings in the buffers of recently removed ones. This helps workloads such as a
 * page cache, where one large value is deleted as another is added.
 */
import { SpareBuffers } from '../datastructs/memory/spare-buffers.js';
import { LargeString } from './object-table.js';

export class SpareStrings extends SpareBuffers {
  /** Creates a LargeString with a copy of these bytes. */
  copyOf(value: Uint8Array, off: number, len: number): LargeString {
    const buf = this.take(len)?.fill(0, len) ?? Buffer.allocUnsafeSlow(len);
    buf.set(value.subarray(off, off + len));
    return new LargeString(buf, len);
  }

  /** Returns a buffer of at least `capacity` bytes that holds the string, padded with zeros. */
  extended({ buf, length }: LargeString, capacity: number): Buffer {
    const longer = this.take(capacity)?.fill(0, length) ?? Buffer.alloc(capacity);
    longer.set(buf.subarray(0, length));
    return longer;
  }
}
