/**
 * The queue of a keyspace's open values (packed-values.ts). The newest stay open, so that a busy key
 * is not unpacked for each command. They are so few that their objects die young.
 */

import Denque from 'denque';
import type { SipHasher } from '../../datastructs/hashing/siphash.js';

const KEPT_OPEN = 128;

interface Owner {
  pack(e: number): void;
}

export class OpenValues {
  /** How many must be packed. Hot callers test this before they call `packExcess`. */
  excess: number;
  /** An owner and an entry for each value. */
  private readonly queue = new Denque<Owner | number>();

  /**
   * @param hasher the keyspace's, for unpacked collections
   * @param isStrict for tests: keeps none open, and makes a write to a packed value's object throw
   */
  constructor(
    readonly hasher: SipHasher,
    readonly isStrict = false,
  ) {
    this.excess = isStrict ? 0 : -KEPT_OPEN;
  }

  add(owner: Owner, e: number): void {
    this.queue.push(owner);
    this.queue.push(e);
    this.excess++;
  }

  /** Packs the oldest values. Call it only between commands: it moves blocks, and outdates objects. */
  packExcess(): void {
    const { queue } = this;
    while (this.excess > 0) {
      this.excess--;
      (queue.shift() as Owner).pack(queue.shift() as number);
    }
  }

  /** Removes the values of discarded content. */
  forget(owner: Owner): void {
    const { queue } = this;
    for (let left = queue.length / 2; left > 0; left--) {
      const [other, e] = [queue.shift() as Owner, queue.shift() as number];
      this.excess--;
      if (other !== owner) this.add(other, e);
    }
  }
}
