/**
 * A PEL entry: a stream entry that was delivered but not yet acknowledged (Redis: streamNACK). It
 * is a block of six 32-bit words.
 *
 *     | delivery time, ms: low, high | deliveries: low, high | consumer | sequence |
 *
 * The group's PEL and the consumer's PEL are radix trees that map the entry's ID to the address of
 * this shared block. `consumer` is the owner's index in the group.
 */
import {
  type Arena,
  blockBytes,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
} from '../../datastructs/memory/arena.js';
import { INT64_MAX } from '../../text/int64.js';
import { type Counter, counter, plus } from './counter.js';

export const PENDING_BYTES = blockBytes(24);

const WORD = 0x100000000;
const TIME = 0;
const COUNT = 2;
const CONSUMER = 4;
const SEQUENCE = 5;
/** The consumer index of an entry without an owner. */
export const NO_CONSUMER = -1;
/** The sequence number of an entry that has not been in an IdleQueue. */
export const NEVER_QUEUED = 0;

/** Allocates a PEL entry with one delivery, at `nowMs`. @returns its address */
export function addPending(arena: Arena, consumer: number, nowMs: number): number {
  const address = arena.alloc(PENDING_BYTES);
  setDeliveryTime(arena, address, nowMs);
  setDeliveries(arena, address, 1);
  setPendingConsumer(arena, address, consumer);
  setPendingSequence(arena, address, NEVER_QUEUED);
  return address;
}

export function freePending(arena: Arena, address: number): void {
  arena.free(address, PENDING_BYTES);
}

/** The time of the last delivery, in Unix ms. */
export function deliveryTime(arena: Arena, address: number): number {
  const words = arena.words[address >>> SEGMENT_SHIFT]!;
  const at = ((address & SEGMENT_MASK) << 1) + TIME;
  return words[at + 1]! * WORD + (words[at]! >>> 0);
}

export function setDeliveryTime(arena: Arena, address: number, ms: number): void {
  const words = arena.words[address >>> SEGMENT_SHIFT]!;
  const at = ((address & SEGMENT_MASK) << 1) + TIME;
  words[at] = ms;
  words[at + 1] = Math.floor(ms / WORD);
}

/** The delivery count. */
export function deliveries(arena: Arena, address: number): Counter {
  const words = arena.words[address >>> SEGMENT_SHIFT]!;
  const at = ((address & SEGMENT_MASK) << 1) + COUNT;
  const low = words[at]! >>> 0;
  const high = words[at + 1]!;
  const value = high * WORD + low;
  return Number.isSafeInteger(value) ? value : counter((BigInt(high) << 32n) | BigInt(low));
}

export function setDeliveries(arena: Arena, address: number, count: Counter): void {
  const words = arena.words[address >>> SEGMENT_SHIFT]!;
  const at = ((address & SEGMENT_MASK) << 1) + COUNT;
  if (typeof count === 'number') {
    words[at] = count;
    words[at + 1] = Math.floor(count / WORD);
  } else {
    words[at] = Number(BigInt.asIntN(32, count));
    words[at + 1] = Number(BigInt.asIntN(32, count >> 32n));
  }
}

/** Increments the delivery count. INT64_MAX is sticky: it marks an entry as unprocessable. */
export function countDelivery(arena: Arena, address: number): void {
  const count = deliveries(arena, address);
  if (count !== INT64_MAX) setDeliveries(arena, address, plus(count, 1));
}

/** The index of the owning consumer, or NO_CONSUMER. */
export function pendingConsumer(arena: Arena, address: number): number {
  return arena.words[address >>> SEGMENT_SHIFT]![((address & SEGMENT_MASK) << 1) + CONSUMER]!;
}

export function setPendingConsumer(arena: Arena, address: number, consumer: number): void {
  arena.words[address >>> SEGMENT_SHIFT]![((address & SEGMENT_MASK) << 1) + CONSUMER] = consumer;
}

/** The sequence number that orders entries with the same delivery time (idle-queue.ts). */
export function pendingSequence(arena: Arena, address: number): number {
  return arena.words[address >>> SEGMENT_SHIFT]![((address & SEGMENT_MASK) << 1) + SEQUENCE]!;
}

export function setPendingSequence(arena: Arena, address: number, sequence: number): void {
  arena.words[address >>> SEGMENT_SHIFT]![((address & SEGMENT_MASK) << 1) + SEQUENCE] = sequence;
}

/** Copies a PEL entry to the arena `to`. @returns the copy's address */
export function copyPending(from: Arena, address: number, to: Arena): number {
  const copy = to.alloc(PENDING_BYTES);
  const source = from.words[address >>> SEGMENT_SHIFT]!;
  const target = to.words[copy >>> SEGMENT_SHIFT]!;
  const at = (address & SEGMENT_MASK) << 1;
  const toAt = (copy & SEGMENT_MASK) << 1;
  for (let i = 0; i < PENDING_BYTES / 4; i++) target[toAt + i] = source[at + i]!;
  return copy;
}
