/**
 * The tracking table: which clients may have cached which key (TrackingTable in Redis's
 * tracking.c).
 *
 *     rax:  key -> place        owners[place]:  17            the ID of one client
 *                                               Set(3, 9)     several IDs
 *
 * Most keys are read by one client, so the usual entry is a radix tree leaf and one number. A
 * million of those add no objects for the garbage collector to trace.
 *
 * As in Redis, the table ignores databases, and a disconnected client is not removed: its ID stays
 * until the key changes, and is then skipped. When the table is over its limit, keys are evicted
 * cyclically in key order, so that every key is reached (Redis picks them at random).
 */
import { Arena } from '../../datastructs/memory/arena.js';
import type { MemoryMeter } from '../../datastructs/memory/memory-meter.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { NOT_FOUND, Rax } from '../../datastructs/rax/rax.js';

/** The clients that track a key: one ID or a set of IDs. */
export type Owners = number | ReadonlySet<number>;

/** The approximate size in V8 of an array element and of a set member. */
const PLACE_BYTES = 8;
const MEMBER_BYTES = 32;
/** The overhead of a set, expressed in members. */
const SET_MEMBERS = 4;

export class TrackingTable {
  /** The number of (key, client) pairs. */
  items = 0;
  private arena = new Arena();
  private keys = new Rax(this.arena);
  private owners: (number | Set<number>)[] = [];
  private vacant: number[] = [];
  /** The members of all sets, plus SET_MEMBERS per set. */
  private members = 0;
  private readonly sweep = new RaxIterator();
  /** The last key that `next` returned. */
  private swept: Buffer = Buffer.alloc(0);

  /** @param meter the shared meter to which `bytes` is charged */
  constructor(private readonly meter: MemoryMeter) {
    this.arena.setMeter(meter);
  }

  /** The number of keys. */
  get size(): number {
    return this.keys.size;
  }

  get bytes(): number {
    return this.arena.usedBytes + this.owners.length * PLACE_BYTES + this.members * MEMBER_BYTES;
  }

  /** Records that this client has read the key. */
  add(key: Uint8Array, off: number, len: number, id: number): void {
    const place = this.keys.find(key, off, len);
    if (place === NOT_FOUND) {
      const free = this.vacant.pop() ?? this.owners.length;
      if (free === this.owners.length) this.meter.add(PLACE_BYTES);
      this.owners[free] = id;
      this.keys.set(key, off, len, free);
      this.items++;
      return;
    }
    const owners = this.owners[place]!;
    if (typeof owners === 'number') {
      if (owners === id) return;
      this.owners[place] = new Set([owners, id]);
      this.accountMembers(SET_MEMBERS + 2);
    } else {
      if (owners.has(id)) return;
      owners.add(id);
      this.accountMembers(1);
    }
    this.items++;
  }

  /** Removes the key. @returns its clients, or undefined if it was not tracked */
  take(key: Uint8Array, off: number, len: number): Owners | undefined {
    const place = this.keys.remove(key, off, len);
    if (place === NOT_FOUND) return undefined;
    const owners = this.owners[place]!;
    this.owners[place] = 0;
    this.vacant.push(place);
    if (typeof owners === 'number') {
      this.items--;
    } else {
      this.items -= owners.size;
      this.accountMembers(-SET_MEMBERS - owners.size);
    }
    return owners;
  }

  /** The next key to evict; undefined if the table is empty. */
  next(): Buffer | undefined {
    const { sweep, swept } = this;
    sweep.attach(this.keys);
    if (!sweep.seekGt(swept, 0, swept.length) && !sweep.first()) return undefined;
    this.swept = Buffer.from(sweep.key.subarray(0, sweep.len));
    return this.swept;
  }

  clear(): void {
    if (this.keys.size === 0) return;
    this.meter.add(-this.bytes);
    this.arena = new Arena();
    this.arena.setMeter(this.meter);
    this.keys = new Rax(this.arena);
    this.owners = [];
    this.vacant = [];
    this.items = 0;
    this.members = 0;
  }

  private accountMembers(count: number): void {
    this.members += count;
    this.meter.add(count * MEMBER_BYTES);
  }
}
