/**
 * Where a structure keeps its tables: arrays of words, such as a dict's buckets and entries. Those
 * of a database come from slabs (slab.ts), and those of a collection from the database's arena
 * (arena-tables.ts).
 *
 * A table that grows is a list of segments, so that growing never copies much. All segments but
 * the last have the same length.
 */
export interface TableMemory {
  zeroed(words: number): Int32Array;
  /** Replaces a table with one of another length and the same prefix. */
  resized(table: Int32Array, words: number): Int32Array;
  /**
   * Lengthens the last segment, or adds one. The new words are not initialized.
   * @param recordWords each length is a multiple of this
   * @returns the number of bytes added
   */
  extend(segments: Int32Array[], segmentWords: number, recordWords: number): number;
  /** Segments must be freed from the last to the first. */
  free(table: Int32Array): void;
  /** Whether the table's buffer may be released once the whole structure is discarded. */
  hasOwnBuffer(table: Int32Array): boolean;
}

/** Returns the table that takes the place of `table`, with the same content. */
export type TableMap = (table: Int32Array) => Int32Array;

/** Applies `map` to each segment, in place. */
export function mapSegments(segments: Int32Array[], map: TableMap): void {
  for (let i = 0; i < segments.length; i++) segments[i] = map(segments[i]!);
}
