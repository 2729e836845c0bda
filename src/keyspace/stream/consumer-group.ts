/**
 * A consumer group: a set of consumers that divide a stream's entries among them. Each entry is
 * delivered to one consumer. It then stays in the pending entries list (PEL) of both the group and
 * that consumer until it is acknowledged.
 *
 *     group   last-delivered ID ──────────────┐
 *     stream  ... 1-0  2-0  3-0  4-0  5-0 ... │ new: delivered to the first consumer that reads
 *     PEL         1-0 -> Alice     4-0 -> Bob ┘ 2-0, 3-0, 5-0 are acknowledged
 *
 * Invariant: an ID in a consumer's PEL is also in the group's PEL, and in no other consumer's. Both
 * PELs point to the same block (pending.ts). An ID that is only in the group's PEL was released by
 * XNACK, and its delivery time is 0.
 *
 * Source: https://redis.io/docs/latest/develop/data-types/streams/#consumer-groups
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import { FREED_AT_ONCE } from '../../datastructs/memory/lazy-free.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { NOT_FOUND, Rax } from '../../datastructs/rax/rax.js';
import type { RecordPart } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { Counter } from './counter.js';
import { evacuateTree } from './evacuate-tree.js';
import type { StreamHome } from './home.js';
import { IdleQueue } from './idle-queue.js';
import { type Named, NameIndex } from './name-index.js';
import {
  addPending,
  copyPending,
  freePending,
  NO_CONSUMER,
  pendingConsumer,
  setDeliveries,
  setDeliveryTime,
  setPendingConsumer,
} from './pending.js';
import { ID_KEY_BYTES, StreamId } from './stream-id.js';

/** The value of `entriesRead` when the number of entries read cannot be determined. */
export const ENTRIES_READ_UNKNOWN = -1;
/** `activeTime` of a consumer that never got an entry. */
export const NEVER_ACTIVE = -1;

/** Approximate sizes on the JavaScript heap, for used_memory. */
export const CONSUMER_BYTES = 600;
export const GROUP_BYTES = 1250;

export class Consumer implements Named {
  index = 0;
  /** Time of the last attempt to read or claim, in Unix ms. */
  seenTime = DOUBLE_FIELD;
  /** Time of the last successful read or claim, in Unix ms, or NEVER_ACTIVE. */
  activeTime = DOUBLE_FIELD;
  /** The `seenTime` that replicas and the AOF have. */
  propagatedSeenTime = DOUBLE_FIELD;

  constructor(
    readonly name: Uint8Array,
    /** The consumer's PEL. */
    readonly pel: Rax,
    nowMs: number,
  ) {
    this.seenTime = nowMs;
    this.propagatedSeenTime = nowMs;
    this.activeTime = NEVER_ACTIVE;
  }
}

/** The consumers of an unpacked group, until a command needs them (packer.ts). */
export interface PackedConsumers {
  readonly part: RecordPart;
  readonly hasOwnActiveTimes: boolean;
  unpack(home: StreamHome): NameIndex<Consumer>;
}

export class ConsumerGroup implements Named {
  index = 0;
  /** The last-delivered ID. Only entries after it are new. */
  readonly lastId = new StreamId();
  /** The number of entries read since the stream was created, or ENTRIES_READ_UNKNOWN. */
  entriesRead: Counter = ENTRIES_READ_UNKNOWN;
  /** Created by the first call to `release` or `byIdleTime`. */
  queue: IdleQueue | undefined = undefined;

  constructor(
    readonly name: Uint8Array,
    private readonly home: StreamHome,
    /** The group's PEL. */
    readonly pel = new Rax(home.arena),
    public members: NameIndex<Consumer> | PackedConsumers = new NameIndex(home.arena),
  ) {}

  get consumers(): NameIndex<Consumer> {
    if (!(this.members instanceof NameIndex)) this.members = this.members.unpack(this.home);
    return this.members;
  }

  /** Whether a consumer's active time differs from its seen time. */
  get hasOwnActiveTimes(): boolean {
    const { members } = this;
    if (!(members instanceof NameIndex)) return members.hasOwnActiveTimes;
    return members.some(({ activeTime, seenTime }) => activeTime !== seenTime);
  }

  /** Bytes of its blocks. */
  get blockBytes(): number {
    let bytes = this.pel.bytes + this.consumers.rax.bytes + (this.queue?.rax.bytes ?? 0);
    for (const consumer of this.consumers.inAnyOrder()) bytes += consumer.pel.bytes;
    return bytes;
  }

  /** Adds a consumer. The name must not exist yet. */
  addConsumer(name: Uint8Array, nowMs: number): Consumer {
    // A copy, because a short Buffer keeps a slab of Node's pool alive.
    const consumer = new Consumer(new Uint8Array(name), new Rax(this.home.arena), nowMs);
    this.consumers.add(consumer);
    this.home.consumers++;
    return consumer;
  }

  /** Removes a consumer and its pending entries. */
  removeConsumer(consumer: Consumer): void {
    const it = new RaxIterator().attach(consumer.pel);
    for (let ok = it.first(); ok; ok = it.next()) {
      this.queue?.remove(it.key, it.value);
      this.pel.remove(it.key, 0, it.len);
    }
    consumer.pel.clear((address) => this.freeBlock(address));
    this.consumers.remove(consumer);
    this.home.consumers--;
  }

  /** The block address of a pending entry, or NOT_FOUND. @param key an ID encoded as a rax key */
  pending(key: Uint8Array): number {
    return this.pel.find(key, 0, ID_KEY_BYTES);
  }

  /** The consumer that owns a pending entry, if it has one. */
  ownerOf(address: number): Consumer | undefined {
    const index = pendingConsumer(this.home.arena, address);
    return index === NO_CONSUMER ? undefined : this.consumers.at(index);
  }

  /**
   * Records the delivery of an entry to a consumer. If the entry is already pending (because the
   * last-delivered ID was set back), it is taken from its previous owner.
   * @returns its block address
   */
  deliver(key: Uint8Array, consumer: Consumer, nowMs: number): number {
    const { arena } = this.home;
    const address = addPending(arena, consumer.index, nowMs);
    const before = this.pel.add(key, 0, ID_KEY_BYTES, address);
    if (before !== NOT_FOUND) {
      freePending(arena, address);
      this.give(key, before, consumer);
      this.stamp(key, before, nowMs);
      setDeliveries(arena, before, 1);
      return before;
    }
    this.home.pending++;
    this.queue?.add(key, address);
    consumer.pel.set(key, 0, ID_KEY_BYTES, address);
    return address;
  }

  /**
   * Adds a pending entry without an owner. `give` or `release` must follow.
   * @returns its block address
   */
  addUnowned(key: Uint8Array, nowMs: number): number {
    const address = addPending(this.home.arena, NO_CONSUMER, nowMs);
    this.pel.set(key, 0, ID_KEY_BYTES, address);
    this.home.pending++;
    this.queue?.add(key, address);
    return address;
  }

  /** Assigns a pending entry to a consumer. */
  give(key: Uint8Array, address: number, consumer: Consumer): void {
    const owner = this.ownerOf(address);
    if (owner === consumer) return;
    owner?.pel.remove(key, 0, ID_KEY_BYTES);
    consumer.pel.set(key, 0, ID_KEY_BYTES, address);
    setPendingConsumer(this.home.arena, address, consumer.index);
  }

  /** Sets the delivery time of a pending entry. */
  stamp(key: Uint8Array, address: number, ms: number): void {
    this.queue?.remove(key, address);
    setDeliveryTime(this.home.arena, address, ms);
    this.queue?.add(key, address);
  }

  /** Releases a pending entry from its consumer, so that any consumer can claim it immediately. */
  release(key: Uint8Array, address: number): void {
    this.queue ??= new IdleQueue(this.home);
    this.ownerOf(address)?.pel.remove(key, 0, ID_KEY_BYTES);
    setPendingConsumer(this.home.arena, address, NO_CONSUMER);
    this.stamp(key, address, 0);
  }

  get releasedCount(): number {
    if (this.queue === undefined) return 0;
    let count = this.pel.size;
    for (const { pel } of this.consumers.inAnyOrder()) count -= pel.size;
    return count;
  }

  /** The keys of the released entries, in the order of their release. */
  *released(): Generator<Uint8Array> {
    let left = this.releasedCount;
    for (const key of this.queue ?? []) {
      if (left === 0) return;
      if (this.ownerOf(this.pending(key)) !== undefined) continue;
      left--;
      yield key;
    }
  }

  byIdleTime(): IdleQueue {
    this.queue ??= new IdleQueue(this.home);
    return this.queue.complete(this.pel);
  }

  /** @returns whether the entry was pending */
  acknowledge(key: Uint8Array): boolean {
    const address = this.pel.remove(key, 0, ID_KEY_BYTES);
    if (address === NOT_FOUND) return false;
    this.queue?.remove(key, address);
    this.ownerOf(address)?.pel.remove(key, 0, ID_KEY_BYTES);
    this.freeBlock(address);
    return true;
  }

  /** Frees all blocks. */
  *clear(): Work {
    if (this.queue !== undefined) yield* this.queue.rax.clearInSteps(ignore);
    for (const { pel } of this.consumers.inAnyOrder()) {
      yield* pel.clearInSteps(ignore);
      if (this.home.pending > FREED_AT_ONCE) yield;
    }
    this.home.consumers -= this.consumers.size;
    yield* this.consumers.rax.clearInSteps(ignore);
    yield* this.pel.clearInSteps((address) => this.freeBlock(address));
  }

  /** Returns a deep copy, allocated in `home`. */
  copy(home: StreamHome): ConsumerGroup {
    const { arena } = this.home;
    const moved = new Map<number, number>();
    const pel = this.pel.copy(home.arena, (address) => {
      const copy = copyPending(arena, address, home.arena);
      moved.set(address, copy);
      return copy;
    });
    const consumers = this.consumers.copy(home.arena, (consumer) => {
      const list = consumer.pel.copy(home.arena, (address) => moved.get(address)!);
      const copy = new Consumer(consumer.name, list, consumer.seenTime);
      copy.index = consumer.index;
      copy.activeTime = consumer.activeTime;
      return copy;
    });
    const copy = new ConsumerGroup(this.name, home, pel, consumers);
    copy.index = this.index;
    copy.lastId.copyFrom(this.lastId);
    copy.entriesRead = this.entriesRead;
    copy.queue = this.queue?.copy(home);
    home.pending += pel.size;
    home.consumers += consumers.size;
    return copy;
  }

  /** Moves all blocks to another arena. The caller must then update `home.arena`. */
  rehome(arena: Arena): void {
    const from = this.home.arena;
    const moved = new Map<number, number>();
    const move = (address: number): number => {
      const copy = copyPending(from, address, arena);
      moved.set(address, copy);
      freePending(from, address);
      return copy;
    };
    this.pel.rehome(arena, move);
    this.queue?.rax.rehome(arena, (value) => value);
    this.consumers.rax.rehome(arena, (value) => value);
    for (const consumer of this.consumers) {
      consumer.pel.rehome(arena, (address) => moved.get(address)!);
    }
  }

  /** See OwnedObject.evacuate. */
  *evacuate(count: number): Work {
    yield* evacuateTree(this.pel, count, (key, address) => this.moveBlock(key, address));
    for (const { pel } of this.consumers.inAnyOrder()) yield* evacuateTree(pel, count, ignore);
    yield* evacuateTree(this.consumers.rax, count, ignore);
    if (this.queue !== undefined) yield* evacuateTree(this.queue.rax, count, ignore);
  }

  /** Moves a pending entry's block, if its segment is being emptied. */
  private moveBlock(key: Uint8Array, address: number): void {
    const { arena } = this.home;
    if (!arena.isLeaving(address)) return;
    const moved = copyPending(arena, address, arena);
    freePending(arena, address);
    this.pel.set(key, 0, ID_KEY_BYTES, moved);
    this.ownerOf(moved)?.pel.set(key, 0, ID_KEY_BYTES, moved);
  }

  private freeBlock(address: number): void {
    freePending(this.home.arena, address);
    this.home.pending--;
  }
}

function ignore(): void {}
