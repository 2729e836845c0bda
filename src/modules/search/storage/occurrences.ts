/**
 * The payload of a posting: where a term occurs in a document. It is a sequence of varints. An even one is an
 * occurrence: twice the distance from the previous position. An odd one changes the field: twice its number,
 * plus 1. The field starts as 0. Positions count the words of all TEXT fields, in schema order.
 */
import { lengthBytes, readLength, writeLength } from '../../../datastructs/block-lengths.js';
import type { PostingCursor } from './posting-cursor.js';

/** The most bytes that one occurrence takes. */
export const OCCURRENCE_BYTES = 8;

/** For each field number, whether it is wanted. */
export type FieldMask = Uint8Array;

export class OccurrenceWriter {
  length = 0;
  private field = 0;
  private position = 0;

  constructor(readonly bytes: Uint8Array) {}

  /** Starts the next payload. */
  reset(): void {
    this.length = 0;
    this.field = 0;
    this.position = 0;
  }

  add(field: number, position: number): void {
    const { bytes } = this;
    if (field !== this.field) this.length = writeLength(bytes, this.length, 2 * field + 1);
    this.length = writeLength(bytes, this.length, 2 * (position - this.position));
    this.field = field;
    this.position = position;
  }
}

/** The sum of the weights of the fields of all occurrences. */
export function weightOf({ bytes, end, start }: PostingCursor, weights: ArrayLike<number>): number {
  let sum = 0;
  let weight = weights[0];
  for (let at = start; at < end; at++) {
    if ((bytes[at] & 1) === 0) sum += weight;
    else weight = weights[readLength(bytes, at) >> 1] ?? 0;
    while (bytes[at] >= 0x80) at++;
  }
  return sum;
}

/** Writes the positions in the wanted fields to `into`, from index `from` on. @returns the next index */
export function readPositions(
  { bytes, end, start }: PostingCursor,
  mask: FieldMask,
  into: number[],
  from: number,
): number {
  let count = from;
  let position = 0;
  let field = 0;
  for (let at = start; at < end;) {
    const value = readLength(bytes, at);
    at += lengthBytes(value);
    if ((value & 1) === 1) field = value >> 1;
    else {
      position += value >> 1;
      if (mask[field] === 1) into[count++] = position;
    }
  }
  return count;
}
