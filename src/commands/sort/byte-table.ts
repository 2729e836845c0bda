/**
 * A growable list of byte strings, packed into one buffer:
 *
 *     buf    a b c | d e | | f …
 *     offs   0       3   5 5
 *     lens   3       2   0 1
 *
 * SORT copies its elements because the lookups for BY and GET may delete keys and move others.
 */
import { copyBytes } from '../../datastructs/memory/move-bytes.js';

/** Small enough to come from Node's Buffer pool. */
const FIRST_BYTES = 2048;

export class ByteTable {
  buf = Buffer.allocUnsafe(FIRST_BYTES);
  readonly offs: number[];
  readonly lens: number[];
  count = 0;
  /** Bytes in use. */
  private end = 0;

  /** @param count how many strings will be added, if that is known */
  constructor(count = 0) {
    this.offs = new Array<number>(count);
    this.lens = new Array<number>(count);
  }

  /** @returns the new string's index */
  add(bytes: Uint8Array, off: number, len: number): number {
    this.growBy(len);
    const { buf, end } = this;
    copyBytes(bytes, off, len, buf, end);
    this.offs[this.count] = end;
    this.lens[this.count] = len;
    this.end = end + len;
    return this.count++;
  }

  /** Lengths as C sees them: up to the first NUL. */
  textLengths(): readonly number[] {
    const { buf, offs, lens, count } = this;
    if (buf.subarray(0, this.end).indexOf(0) < 0) return lens;
    return Array.from({ length: count }, (_, i) => {
      const nul = buf.subarray(offs[i]!, offs[i]! + lens[i]!).indexOf(0);
      return nul < 0 ? lens[i]! : nul;
    });
  }

  private growBy(len: number): void {
    if (this.end + len > this.buf.length) {
      const bigger = Buffer.allocUnsafe(Math.max(this.end + len, this.buf.length * 2));
      bigger.set(this.buf.subarray(0, this.end));
      this.buf = bigger;
    }
  }
}
