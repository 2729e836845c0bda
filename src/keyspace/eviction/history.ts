/**
 * The access clocks of recently evicted keys, by the hash of the key.
 *
 *     slot   | access clock: 24 bits | fingerprint: 8 bits |        0 if empty
 *
 * A hash has one slot, and a later eviction overwrites it. Up to one new key in 255 matches the
 * fingerprint of another key and inherits its clock, which affects only the order of eviction.
 */

export const SLOT_BYTES = 4;
export const NO_CLOCK = -1;

/** From 1 to 255. The multiplication makes it independent of the slot. */
function fingerprintOf(hash: number): number {
  return Math.imul(hash, 0x9e3779b1) >>> 24 || 1;
}

export class EvictionHistory {
  private readonly slots: Int32Array;

  constructor(readonly size: number) {
    this.slots = new Int32Array(size);
  }

  add(hash: number, clock: number): void {
    this.slots[(hash >>> 0) % this.size] = (clock << 8) | fingerprintOf(hash);
  }

  /** Removes a key. @returns its clock, or NO_CLOCK */
  take(hash: number): number {
    const at = (hash >>> 0) % this.size;
    const slot = this.slots[at]!;
    if ((slot & 0xff) !== fingerprintOf(hash)) return NO_CLOCK;
    this.slots[at] = 0;
    return slot >>> 8;
  }

  /** The clock in a slot, or NO_CLOCK. */
  clockAt(at: number): number {
    const slot = this.slots[at]!;
    return slot === 0 ? NO_CLOCK : slot >>> 8;
  }
}
