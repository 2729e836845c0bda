/**
 * A sequence of word lists, stored outside the JavaScript heap. A Buffer for each word would take about
 * 100 bytes of it.
 *
 *     list   | number of words | length | bytes | length | bytes | … |       numbers have 32 bits
 *
 * A list never spans two chunks. Chunks start small, because most copies of test data are.
 */

const NUMBER_BYTES = 4;
const FIRST_CHUNK_BYTES = 1024;
const MAX_CHUNK_BYTES = 1024 * 1024;

export class WordLists implements Iterable<Buffer[]> {
  private readonly chunks: { readonly bytes: Buffer; used: number }[] = [];

  /** Copies the words. Strings must be ASCII. */
  add(words: readonly (Buffer | string)[]): void {
    const size = words.reduce((sum, word) => sum + NUMBER_BYTES + word.length, NUMBER_BYTES);
    let chunk = this.chunks.at(-1);
    if (chunk === undefined || chunk.used + size > chunk.bytes.length) {
      const usual = Math.min(chunk ? 2 * chunk.bytes.length : FIRST_CHUNK_BYTES, MAX_CHUNK_BYTES);
      chunk = { bytes: Buffer.allocUnsafeSlow(Math.max(size, usual)), used: 0 };
      this.chunks.push(chunk);
    }
    const { bytes } = chunk;
    let at = bytes.writeUInt32LE(words.length, chunk.used);
    for (const word of words) {
      at = bytes.writeUInt32LE(word.length, at);
      at += typeof word === 'string' ? bytes.write(word, at, 'latin1') : word.copy(bytes, at);
    }
    chunk.used = at;
  }

  /** The words are views, which must not be changed. */
  *[Symbol.iterator](): Generator<Buffer[]> {
    for (const { bytes, used } of this.chunks) {
      for (let at = 0; at < used;) {
        const count = bytes.readUInt32LE(at);
        const words: Buffer[] = [];
        at += NUMBER_BYTES;
        while (words.length < count) {
          const start = at + NUMBER_BYTES;
          at = start + bytes.readUInt32LE(at);
          words.push(bytes.subarray(start, at));
        }
        yield words;
      }
    }
  }
}
