/**
 * Writes and reads the RDB encoding of arrays.
 *
 *     count   0 | 1 index of the last insert   { index  tag  value }
 */

import type { Work } from '../../datastructs/work.js';
import { type ArrayIndex, INDEX_MAX, shifted } from '../../keyspace/array/array-index.js';
import { SparseArray } from '../../keyspace/array/sparse-array.js';
import type { DetachedValue } from '../../keyspace/detached-value.js';
import { Kind } from '../../keyspace/kinds.js';
import { formatDouble } from '../../text/double.js';
import { narrow } from '../../text/int64.js';
import type { ChunkWriter } from './chunk-writer.js';
import type { RdbInput } from './input.js';
import type { LoadContext } from './load-context.js';
import type { ValueLoader } from './value-loader.js';
import type { StepLimit } from './walk-collections.js';

const Tag = { String: 0, Integer: 1, Double: 2, Short: 3 } as const;
/** Minimum encoded size of an element. */
const ELEMENT_BYTES = 3;

export function* writeArray(out: ChunkWriter, limit: StepLimit, array: SparseArray): Work {
  out.count(array.count);
  out.count(array.next === 0 ? 0 : 1);
  if (array.next > 0) out.countSigned(shifted(array.next, -1));
  for (const cursor = array.cursor(); cursor.next();) {
    const { buf, off, len } = cursor.value();
    out.countSigned(cursor.index);
    out.count(Tag.String);
    out.string(buf, off, len);
    if (out.length >= limit.at) yield;
  }
}

export class ArrayLoader implements ValueLoader {
  private readonly array: SparseArray;
  /** Elements left to read; -1 until the count has been read. */
  private left = -1;

  constructor(private readonly context: LoadContext) {
    this.array = new SparseArray(context.db.arena);
  }

  read(input: RdbInput): void {
    const { array } = this;
    if (this.left < 0) {
      const count = input.elements(ELEMENT_BYTES);
      const flag = input.count();
      if (flag > 1) throw input.fault(`unknown array flag ${flag}`);
      if (flag === 1) array.next = shifted(readIndex(input), 1);
      this.left = count;
    }
    for (; this.left > 0; this.left--) {
      input.mark();
      const { count } = array;
      array.set(readIndex(input), this.readValue(input));
      if (array.count === count) throw input.fault('duplicate array index');
    }
  }

  finish(value: DetachedValue): void {
    if (this.array.count === 0) value.setNothing();
    else value.setObject(Kind.Module, this.array);
  }

  drop(): void {
    this.array.dispose();
  }

  private readValue(input: RdbInput): Uint8Array {
    const tag = input.count();
    if (tag === Tag.Integer) return Buffer.from(String(input.int64Exact()));
    // A whole number stored as a double originally had a decimal point, or it would be tagged as an
    // integer.
    if (tag === Tag.Double)
      return Buffer.from(formatDouble(input.double()).replace(/^-?\d+$/, '$&.0'));
    if (tag !== Tag.String && tag !== Tag.Short)
      throw input.fault(`unknown array element tag ${tag}`);
    input.string(this.context.first);
    return this.context.first.view();
  }
}

function readIndex(input: RdbInput): ArrayIndex {
  const index = BigInt.asUintN(64, input.signedExact());
  if (index > INDEX_MAX) throw input.fault('invalid array index');
  return narrow(index);
}
