/** Type declarations for the part of lz4js that respd uses: LZ4 blocks, without frames. */
declare module 'lz4js' {
  /** The maximum compressed size of `n` bytes. */
  export function compressBound(n: number): number;

  /**
   * Compresses src[from .. from + length) to the start of `dst`.
   * @param hashTable 2^16 zeros
   * @returns the bytes written; 0 if the data does not compress
   */
  export function compressBlock(
    src: Uint8Array,
    dst: Uint8Array,
    from: number,
    length: number,
    hashTable: Uint32Array,
  ): number;

  /** Decompresses to dst[at ..). @returns the offset after the output */
  export function decompressBlock(
    src: Uint8Array,
    dst: Uint8Array,
    from: number,
    length: number,
    at: number,
  ): number;
}

declare module 'lz4js/xxh32.js' {
  /** XXH32, unsigned. */
  export function hash(seed: number, src: Uint8Array, from: number, length: number): number;
}
