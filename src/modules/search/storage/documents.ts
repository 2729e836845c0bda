/**
 * The document table of an index: a radix tree from each key to its document ID, and a record for each ID.
 *
 * A key keeps its ID across updates. A query goes through the IDs in ascending order, so it sees a document
 * once, in one version, even if writes run between its time slices. The ID of a deleted document is reused.
 */
import type { Arena } from '../../../datastructs/memory/arena.js';
import { RaxIterator } from '../../../datastructs/rax/iterator.js';
import { NOT_FOUND, Rax } from '../../../datastructs/rax/rax.js';
import {
  blobLength,
  blobStart,
  blobText,
  bytesOfText,
  freeBlob,
  newBlob,
  segmentOf,
  textAt,
} from './blobs.js';
import { Records } from './records.js';

export const NO_DOCUMENT = NOT_FOUND;

/** The fields of a document's record. */
export const Fact = {
  /** The address of its key. */
  Key: 0,
  /** The index's version when the key got this ID. */
  Created: 1,
  /** The sequence number of the last write that changed an indexed value. It breaks ties. */
  Order: 2,
  /** The key's expiry time, or -1. */
  ExpiresMs: 3,
  Score: 4,
  /** The number of words, each multiplied by its field's weight. */
  Length: 5,
  TopFrequency: 6,
  /** The address of the forward index of its texts (term-batch.ts), or 0. */
  Forward: 7,
  /** Its share of `num_records`: one for each distinct term, number, point and shape. */
  Size: 8,
  /** The index's version when the key's value was last written, also outside the schema. */
  Updated: 9,
  /** The address of the states of its fields (field-states.ts). */
  States: 10,
} as const;

export class Documents {
  readonly records = new Records(Fact.States + 1);
  private readonly ids: Rax;

  constructor(private readonly arena: Arena) {
    this.ids = new Rax(arena);
  }

  get size(): number {
    return this.records.size;
  }

  /** @returns NO_DOCUMENT if the key is not indexed */
  idOf(key: string): number {
    return this.ids.find(bytesOfText(key), 0, key.length);
  }

  has(key: string): boolean {
    return this.idOf(key) !== NO_DOCUMENT;
  }

  keyOf(id: number): string {
    return blobText(this.arena, this.records.get(id, Fact.Key));
  }

  /** Compares a document's key with another, like `<` on strings: negative, 0 or positive. */
  compareKey(id: number, other: string): number {
    const { arena } = this;
    const key = this.records.get(id, Fact.Key);
    const bytes = segmentOf(arena, key);
    const start = blobStart(arena, key);
    const length = blobLength(arena, key);
    for (let i = 0; i < length && i < other.length; i++)
      if (bytes[start + i] !== other.charCodeAt(i)) return bytes[start + i] - other.charCodeAt(i);
    return length - other.length;
  }

  /** @returns the ID of the new document */
  add(key: string, version: number): number {
    const { records } = this;
    const id = records.freeId();
    const bytes = bytesOfText(key);
    records.add(id, newBlob(this.arena, bytes, key.length));
    records.set(id, Fact.Created, version);
    this.ids.set(bytes, 0, key.length, id);
    return id;
  }

  delete(id: number, key: string): void {
    this.ids.remove(bytesOfText(key), 0, key.length);
    freeBlob(this.arena, this.records.get(id, Fact.Key));
    this.records.delete(id);
  }

  /** The table may change between two keys. */
  *keys(): Generator<string> {
    const iterator = new RaxIterator().attach(this.ids);
    for (let isValid = iterator.first(); isValid; isValid = iterator.next())
      yield textAt(iterator.key, 0, iterator.len);
  }
}
