/** The output of a request parser: its most recent batch of requests. */
export interface ParsedRequests {
  readonly buf: Buffer;
  /** Per argument: its offset in `buf`, its length, and its hash or 0. */
  readonly offs: Int32Array;
  readonly lens: Int32Array;
  readonly hashes: Int32Array;
  /** Per request: the index of its first argument, and its number of arguments. */
  readonly first: Int32Array;
  readonly argc: Int32Array;
  readonly count: number;
}
