/**
 * What a stream remembers so that a message that is sent twice is added once (XADD IDMP): for each producer, the
 * names of its last messages and the entries that they became. Names are latin1.
 *
 * A message counts until its entry's ID is `durationS` old. Later messages sweep it away.
 */

import type { EncodingLimits } from '../encoding-limits.js';
import { StreamId } from './stream-id.js';

export const IDMP_DURATION_MAX_S = 86_400;
export const IDMP_SIZE_MAX = 10_000;

/** Bytes on the JavaScript heap besides the name, about. */
const PRODUCER_BYTES = 250;
const MESSAGE_BYTES = 180;
/** Old messages that one sweep removes at most. */
const SWEPT_MAX = 8;

export class Idempotency {
  /** Both maps have what was added to last at their end. No producer is without messages. */
  readonly producers = new Map<string, Map<string, StreamId>>();
  added = 0;
  duplicates = 0;
  memoryBytes = 0;

  /** @param maxSize messages of each producer */
  constructor(
    readonly durationS: number,
    readonly maxSize: number,
  ) {}

  /** A stream's; an empty one as configured, if it has none. */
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

  /** Whether it is the same as what `of` gives a stream that has none. */
  isDefault({ streamIdmpDuration, streamIdmpMaxSize }: EncodingLimits): boolean {
    return (
      this.isUnused && this.durationS === streamIdmpDuration && this.maxSize === streamIdmpMaxSize
    );
  }

  find(producer: string, message: string, nowMs: number): StreamId | undefined {
    const id = this.producers.get(producer)?.get(message);
    return id === undefined || this.isOld(id, nowMs) ? undefined : id;
  }

  add(producer: string, message: string, id: StreamId): void {
    this.forget(producer, message);
    const messages = this.producers.get(producer) ?? new Map<string, StreamId>();
    if (!this.producers.delete(producer)) this.memoryBytes += PRODUCER_BYTES + producer.length;
    this.producers.set(producer, messages.set(message, new StreamId().copyFrom(id)));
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

  *records(): Generator<[producer: string, message: string, id: StreamId]> {
    for (const [producer, messages] of this.producers)
      for (const [message, id] of messages) yield [producer, message, id];
  }

  /** How many of both still count. */
  tracked(nowMs: number): { producers: number; messages: number } {
    const counts = { producers: 0, messages: 0 };
    for (const messages of this.producers.values()) {
      const before = counts.messages;
      for (const id of messages.values()) if (!this.isOld(id, nowMs)) counts.messages++;
      if (counts.messages > before) counts.producers++;
    }
    return counts;
  }

  /** One with the same counters, that remembers nothing. */
  withLimits(durationS: number, maxSize: number): Idempotency {
    const other = new Idempotency(durationS, maxSize);
    other.added = this.added;
    other.duplicates = this.duplicates;
    return other;
  }

  copy(): Idempotency {
    const copy = this.withLimits(this.durationS, this.maxSize);
    for (const [producer, messages] of this.producers)
      copy.producers.set(producer, new Map(messages));
    copy.memoryBytes = this.memoryBytes;
    return copy;
  }

  private isOld(id: StreamId, nowMs: number): boolean {
    return id.ms + this.durationS * 1000 <= nowMs;
  }

  private forget(producer: string, message: string): void {
    const messages = this.producers.get(producer);
    if (!messages?.delete(message)) return;
    this.memoryBytes -= MESSAGE_BYTES + message.length;
    if (messages.size > 0) return;
    this.producers.delete(producer);
    this.memoryBytes -= PRODUCER_BYTES + producer.length;
  }
}
