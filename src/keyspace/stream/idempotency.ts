/**
 * The state of idempotent XADD (IDMP), which adds a message only once even if it is sent twice. For
 * each producer it maps the most recent message IDs to the entry IDs that they were given. Names
 * are latin1 strings.
 *
 * A record is valid until its entry ID is `durationS` seconds old. Later messages sweep out expired
 * records.
 */

import { SteadyMap } from '../../datastructs/steady-map.js';
import type { EncodingLimits } from '../encoding-limits.js';
import { StreamId } from './stream-id.js';

export const IDMP_DURATION_MAX_S = 86_400;
export const IDMP_SIZE_MAX = 10_000;

/** Approximate sizes on the JavaScript heap, excluding the name. */
const PRODUCER_BYTES = 310;
const MESSAGE_BYTES = 180;
/** The maximum number of expired records that one sweep removes. */
const SWEPT_MAX = 8;

interface Producer {
  readonly name: string;
  /** Oldest first; never empty. */
  readonly messages: Map<string, StreamId>;
  older: Producer | undefined;
  newer: Producer | undefined;
}

export class Idempotency {
  readonly producers = new SteadyMap<string, Producer>();
  /** The producers by their last addition. Moving a key to the end of a Map would take linear time. */
  private oldest: Producer | undefined = undefined;
  private newest: Producer | undefined = undefined;
  added = 0;
  duplicates = 0;
  memoryBytes = 0;

  /** @param maxSize the maximum number of messages per producer */
  constructor(
    readonly durationS: number,
    readonly maxSize: number,
  ) {}

  /** Returns a stream's state or, if it has none, an empty one with the configured limits. */
  static of(
    { idempotency }: { idempotency: Idempotency | undefined },
    limits: EncodingLimits,
  ): Idempotency {
    return idempotency ?? new Idempotency(limits.streamIdmpDuration, limits.streamIdmpMaxSize);
  }

  /** Whether no message was ever recorded. */
  get isUnused(): boolean {
    return this.added + this.duplicates === 0 && this.producers.size === 0;
  }

  /** Whether this state equals the one that `of` creates for a stream without any. */
  isDefault({ streamIdmpDuration, streamIdmpMaxSize }: EncodingLimits): boolean {
    return (
      this.isUnused && this.durationS === streamIdmpDuration && this.maxSize === streamIdmpMaxSize
    );
  }

  find(producer: string, message: string, nowMs: number): StreamId | undefined {
    const id = this.producers.get(producer)?.messages.get(message);
    return id === undefined || this.isOld(id, nowMs) ? undefined : id;
  }

  add(producer: string, message: string, id: StreamId): void {
    this.forget(producer, message);
    const known = this.producers.get(producer);
    if (known === undefined) this.memoryBytes += PRODUCER_BYTES + producer.length;
    else this.unlink(known);
    const messages = known?.messages ?? new Map<string, StreamId>();
    this.append(known?.name ?? producer, messages.set(message, new StreamId().copyFrom(id)));
    this.memoryBytes += MESSAGE_BYTES + message.length;
    this.added++;
    if (messages.size > this.maxSize) this.forget(producer, messages.keys().next().value!);
  }

  sweep(nowMs: number): void {
    let left = SWEPT_MAX;
    for (const [producer, message, id] of this.records()) {
      if (left-- === 0 || !this.isOld(id, nowMs)) return;
      this.forget(producer, message);
    }
  }

  /** The producers by their last addition, oldest first. */
  *inOrder(): Generator<[producer: string, messages: Map<string, StreamId>]> {
    for (let one = this.oldest; one !== undefined; one = one.newer) yield [one.name, one.messages];
  }

  *records(): Generator<[producer: string, message: string, id: StreamId]> {
    for (const [producer, messages] of this.inOrder())
      for (const [message, id] of messages) yield [producer, message, id];
  }

  /** Counts the unexpired messages and their producers. */
  tracked(nowMs: number): { producers: number; messages: number } {
    const counts = { producers: 0, messages: 0 };
    for (const { messages } of this.producers.values()) {
      const before = counts.messages;
      for (const id of messages.values()) if (!this.isOld(id, nowMs)) counts.messages++;
      if (counts.messages > before) counts.producers++;
    }
    return counts;
  }

  /** Returns a state with new limits, the same counters and no records. */
  withLimits(durationS: number, maxSize: number): Idempotency {
    const other = new Idempotency(durationS, maxSize);
    other.added = this.added;
    other.duplicates = this.duplicates;
    return other;
  }

  copy(): Idempotency {
    const copy = this.withLimits(this.durationS, this.maxSize);
    for (const [producer, messages] of this.inOrder()) copy.append(producer, new Map(messages));
    copy.memoryBytes = this.memoryBytes;
    return copy;
  }

  private append(name: string, messages: Producer['messages']): void {
    const producer: Producer = { name, messages, older: this.newest, newer: undefined };
    if (this.newest === undefined) this.oldest = producer;
    else this.newest.newer = producer;
    this.newest = producer;
    this.producers.set(name, producer);
  }

  /** It keeps its own links, so that an iteration can continue from it. */
  private unlink({ newer, older }: Producer): void {
    if (older === undefined) this.oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.newest = older;
    else newer.older = older;
  }

  private isOld(id: StreamId, nowMs: number): boolean {
    return id.ms + this.durationS * 1000 <= nowMs;
  }

  private forget(producer: string, message: string): void {
    const known = this.producers.get(producer);
    if (!known?.messages.delete(message)) return;
    this.memoryBytes -= MESSAGE_BYTES + message.length;
    if (known.messages.size > 0) return;
    this.unlink(known);
    this.producers.delete(producer);
    this.memoryBytes -= PRODUCER_BYTES + producer.length;
  }
}
