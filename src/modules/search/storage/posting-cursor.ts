/** Reads one posting list (postings.ts). It is invalid after any change to the index, until `open` is called. */
import { lengthBytes, readLength } from '../../../datastructs/block-lengths.js';
import { offsetOf, segmentOf } from './blobs.js';
import { HEADER_BYTES, type Postings } from './postings.js';

/** An ID above all others. It is a small integer for V8, also with pointer compression. */
export const END = 0x3fffffff;
const NO_BYTES = new Uint8Array(0);

export class PostingCursor {
  /** The current document: -1 before the first, and END after the last. */
  id = END;
  /** Its payload is bytes[start .. end). */
  bytes: Uint8Array = NO_BYTES;
  start = 0;
  end = 0;
  private term = 0;
  private block = 0;
  /** The last ID of the current block. */
  private lastId = -1;

  constructor(private readonly postings: Postings) {}

  /** Goes to the start of a term's list. @param term -1 for an empty list */
  open(term: number): void {
    this.term = term;
    this.id = term < 0 || this.postings.count(term) === 0 ? END : -1;
    this.block = 0;
    this.lastId = -1;
  }

  /** Moves forward to the first document whose ID is at least `target`. @returns its ID, or END */
  seek(target: number): number {
    let { id } = this;
    if (id >= target) return id;
    if (target > this.lastId) {
      if (!this.enterBlock(target)) {
        this.id = END;
        return END;
      }
      id = 0;
    }
    const { bytes } = this;
    let at = this.end;
    let length: number;
    do {
      let delta = bytes[at++];
      if (delta >= 0x80) {
        delta = readLength(bytes, at - 1);
        at += lengthBytes(delta) - 1;
      }
      id += delta;
      length = bytes[at++];
      if (length >= 0x80) {
        length = readLength(bytes, at - 1);
        at += lengthBytes(length) - 1;
      }
      at += length;
    } while (id < target);
    this.start = at - length;
    this.end = at;
    this.id = id;
    return id;
  }

  /** Skips to the first block that reaches `target`. @returns whether there is one */
  private enterBlock(target: number): boolean {
    const { postings, term } = this;
    const blocks = postings.blocks(term);
    let n = this.lastId < 0 ? 0 : this.block + 1;
    if (n < blocks && postings.lastIdOf(postings.block(term, n)) < target) {
      n = postings.blockFor(term, target, n);
      if (postings.lastIdOf(postings.block(term, n)) < target) n++;
    }
    if (n === blocks) return false;
    const address = postings.block(term, n);
    this.block = n;
    this.lastId = postings.lastIdOf(address);
    this.bytes = segmentOf(postings.arena, address);
    this.end = offsetOf(address) + HEADER_BYTES;
    return true;
  }
}
