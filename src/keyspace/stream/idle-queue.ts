/**
 * An index of a group's PEL by idle time, longest idle first. It is a radix tree that keeps all its
 * data in the keys; `sequence` is a counter that orders entries with the same delivery time.
 *
 *     | delivery time: 8 | sequence: 4 | ID: 16 |
 *
 * An entry must be removed before its delivery time changes. Only groups that use XREADGROUP CLAIM
 * or XNACK have this index.
 */

import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { Rax } from '../../datastructs/rax/rax.js';
import type { StreamHome } from './home.js';
import {
  deliveryTime,
  NEVER_QUEUED,
  NO_CONSUMER,
  pendingConsumer,
  pendingSequence,
  setPendingSequence,
} from './pending.js';
import { ID_KEY_BYTES } from './stream-id.js';

const SEQUENCE_AT = 8;
/** The offset of the ID in a key. */
export const ID_AT = 12;
const KEY_BYTES = ID_AT + ID_KEY_BYTES;

export class IdleQueue {
  constructor(
    private readonly home: StreamHome,
    readonly rax = new Rax(home.arena),
    private sequence = 0,
    /** Until the first CLAIM, the index holds only the released entries. */
    private hasAll = false,
  ) {}

  add(id: Uint8Array, address: number): void {
    if (!this.hasAll && this.isOwned(address)) return;
    this.sequence = (this.sequence + 1) | 0;
    if (this.sequence === NEVER_QUEUED) this.sequence++;
    setPendingSequence(this.home.arena, address, this.sequence);
    this.rax.set(this.keyOf(id, address), 0, KEY_BYTES, 0);
  }

  /** Extends the index to all pending entries. @param pel the group's PEL */
  complete(pel: Rax): this {
    if (this.hasAll) return this;
    this.hasAll = true;
    const it = new RaxIterator().attach(pel);
    for (let ok = it.first(); ok; ok = it.next())
      if (this.isOwned(it.value)) this.add(it.key, it.value);
    return this;
  }

  remove(id: Uint8Array, address: number): void {
    if (pendingSequence(this.home.arena, address) === NEVER_QUEUED) return;
    this.rax.remove(this.keyOf(id, address), 0, KEY_BYTES);
  }

  /** Yields the IDs, encoded as rax keys. Blocks may be relocated between steps. */
  *[Symbol.iterator](): Generator<Uint8Array> {
    const it = new RaxIterator().attach(this.rax);
    for (let ok = it.first(); ok;) {
      const at = it.key.slice(0, KEY_BYTES);
      yield at.slice(ID_AT);
      ok = it.attach(this.rax).seekGt(at, 0, KEY_BYTES);
    }
  }

  copy(home: StreamHome): IdleQueue {
    return new IdleQueue(
      home,
      this.rax.copy(home.arena, (value) => value),
      this.sequence,
      this.hasAll,
    );
  }

  private isOwned(address: number): boolean {
    return pendingConsumer(this.home.arena, address) !== NO_CONSUMER;
  }

  private keyOf(id: Uint8Array, address: number): Uint8Array {
    const { arena } = this.home;
    // Non-negative doubles sort in the same order as their big-endian bytes.
    keyView.setFloat64(0, Math.max(0, deliveryTime(arena, address)));
    keyView.setInt32(SEQUENCE_AT, pendingSequence(arena, address));
    copyBytes(id, 0, ID_KEY_BYTES, key, ID_AT);
    return key;
  }
}

// Scratch buffer.
const key = new Uint8Array(KEY_BYTES);
const keyView = new DataView(key.buffer);
