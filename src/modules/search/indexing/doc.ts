/**
 * The indexed form of one key. It is immutable once indexed: a write creates a new Doc, so a
 * running query never sees half of an update.
 */
import type { Value } from '../value.js';

export class Doc {
  /**
   * The indexed values, by field number: terms, numbers, points or vector ids. Undefined for a
   * missing field.
   */
  values: (readonly unknown[] | undefined)[] = [];
  /** The values of SORTABLE fields, by field number. */
  sortKeys: Value[] | undefined = undefined;
  /** The document length for scoring: its words, each multiplied by its field's weight. */
  length = 0;
  /** The number of indexed values in all fields. */
  size = 0;
  bytes = 0;
  score = 1;
  payload: string | undefined = undefined;

  /**
   * @param order a sequence number that increases with each write
   * @param expiresMs the key's expiry time; -1 if it has no TTL
   */
  constructor(
    readonly key: string,
    readonly order: number,
    readonly expiresMs: number,
  ) {}
}
