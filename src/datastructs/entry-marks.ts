/** A bitset over a dict's entry numbers: the entries that an iteration has handled or must skip. */
export class EntryMarks {
  private readonly words: Int32Array;

  /** @param top an exclusive upper bound on the numbers that `has` is asked about */
  constructor(readonly top: number) {
    this.words = new Int32Array((top + 31) >>> 5);
  }

  add(e: number): void {
    // A typed array ignores writes beyond its end.
    this.words[e >>> 5]! |= 1 << (e & 31);
  }

  /** @param e below `top` */
  has(e: number): boolean {
    return (this.words[e >>> 5]! & (1 << (e & 31))) !== 0;
  }
}
