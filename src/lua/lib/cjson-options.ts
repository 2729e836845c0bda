/** The options of cjson for encoding and decoding, with Redis's defaults. */

/** How to encode numbers that JSON cannot represent. */
export const InvalidNumbers = { Refuse: 0, Allow: 1, Null: 2 } as const;

/** The metatable field that marks a table as an array, so that an empty one is encoded as `[]`. */
export const ARRAY_MARK = '__is_cjson_array';

export class JsonOptions {
  /**
   * A table whose keys are all positive integers is an array up to its largest key. It is
   * excessively sparse if that key exceeds both `sparseSafe` and `sparseRatio` times the number of
   * keys (a ratio of 0 disables the check). It is then rejected, or encoded as an object if
   * `sparseConvert` is set.
   */
  sparseConvert = false;
  sparseRatio = 2;
  sparseSafe = 10;
  /** The maximum nesting depth of arrays and objects. */
  encodeMaxDepth = 1000;
  decodeMaxDepth = 1000;
  /** One of InvalidNumbers. */
  encodeInvalidNumbers: number = InvalidNumbers.Refuse;
  /** Whether to accept Infinity, NaN, hexadecimal numbers, a leading plus and leading zeros. */
  decodeInvalidNumbers = true;
  /** Significant digits of numbers. */
  precision = 14;
  keepBuffer = true;
  /** Whether decoded arrays get a metatable with ARRAY_MARK. */
  decodeArrayWithMark = false;

  /** @param knowsArrayMark whether the encoder looks for ARRAY_MARK, as in Redis 8 */
  constructor(readonly knowsArrayMark: boolean) {}
}
