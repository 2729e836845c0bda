/** Splits a stream of chunks into lines. Lines stay buffers, because one may be too long for a string. */

const LF = 10;

export class LineSplitter {
  /** The length of the unfinished line. */
  pendingBytes = 0;
  private readonly parts: Uint8Array[] = [];

  /** The lines that end in this chunk, without their LF. The chunk must not be changed afterwards. */
  *push(chunk: Uint8Array): Generator<Buffer> {
    let start = 0;
    for (let end = chunk.indexOf(LF); end >= 0; end = chunk.indexOf(LF, start)) {
      this.parts.push(chunk.subarray(start, end));
      yield this.take();
      start = end + 1;
    }
    this.parts.push(chunk.subarray(start));
    this.pendingBytes += chunk.length - start;
  }

  /** Ends the unfinished line, which may be empty. */
  take(): Buffer {
    this.pendingBytes = 0;
    return Buffer.concat(this.parts.splice(0));
  }
}
