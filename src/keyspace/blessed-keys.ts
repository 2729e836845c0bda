/**
 * The keys of a database that BLESS protects from eviction: a bitset over its entry numbers.
 *
 * Compaction only ever gives a key a lower number. A scan from the highest number down therefore
 * meets every key that is blessed throughout, which is SCAN's guarantee.
 */

/** One `scan` reads at most this many bits: about 50 microseconds. */
const SCANNED_AT_ONCE = 1 << 21;

export class BlessedKeys {
  size = 0;
  /** How many of them have a TTL. */
  volatile = 0;
  private words = new Int32Array(0);

  get bytes(): number {
    return this.words.byteLength;
  }

  has(e: number): boolean {
    return (this.word(e) & (1 << e)) !== 0;
  }

  /** Adds an entry if it is missing, and otherwise removes it. */
  toggle(e: number, isVolatile: boolean): void {
    const at = e >>> 5;
    if (at >= this.words.length) {
      const words = new Int32Array(at + (at >>> 2) + 16);
      words.set(this.words);
      this.words = words;
    }
    this.words[at]! ^= 1 << e;
    const change = this.has(e) ? 1 : -1;
    this.size += change;
    if (isVolatile) this.volatile += change;
  }

  /** Adds up to `count` entries to `found`. @returns the next cursor, or 0 at the end */
  scan(cursor: number, count: number, found: number[]): number {
    const top = 32 * this.words.length;
    let e = Math.min(cursor || top, top);
    const floor = Math.max(e - SCANNED_AT_ONCE, 0);
    while (e > floor && found.length < count) {
      if (this.has(--e)) found.push(e);
      else if (this.word(e) === 0) e &= ~31;
    }
    return e;
  }

  /** The highest entry number below `top` that is not blessed. */
  unblessedBelow(top: number): number {
    let e = top - 1;
    while (this.has(e)) e -= this.word(e) === -1 ? (e & 31) + 1 : 1;
    return e;
  }

  private word(e: number): number {
    return e >>> 5 < this.words.length ? this.words[e >>> 5]! : 0;
  }
}
