/** What an index knows of a key. It never changes once it is indexed: a write makes a new one. */
import type { Value } from '../value.js';

export class Doc {
  /** By the number of the field: what that has made of its values. Undefined: it is missing. */
  values: (readonly unknown[] | undefined)[] = [];
  /** By the number of the field, for SORTABLE ones. */
  sortKeys: Value[] | undefined = undefined;
  /** Words, each counted with the weight of its field. */
  length = 0;
  /** Values of all fields. */
  size = 0;
  bytes = 0;
  score = 1;
  payload: string | undefined = undefined;

  /** @param order rises with each write @param expiresMs -1: never */
  constructor(
    readonly key: string,
    readonly order: number,
    readonly expiresMs: number,
  ) {}
}
