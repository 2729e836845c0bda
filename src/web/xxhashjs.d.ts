/** Type declarations for the one function used from xxhashjs, which ships none: XXH32. */
declare module 'xxhashjs' {
  interface Uint32 {
    toString(radix: number): string;
  }
  const xxhash: {
    h32(bytes: ArrayBuffer, seed: number): Uint32;
  };
  export default xxhash;
}
