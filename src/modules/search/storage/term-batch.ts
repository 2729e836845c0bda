/**
 * Inverts the texts of one document: collects the occurrences, grouped by term, and then writes one posting
 * for each term. The list of term IDs that results is the document's forward index, which deletion needs.
 */
import { lengthBytes, readLength, writeLength } from '../../../datastructs/block-lengths.js';
import { blobLength, blobStart, newBlob, segmentOf, temporaryBytes } from './blobs.js';
import { OCCURRENCE_BYTES, OccurrenceWriter } from './occurrences.js';
import type { Terms } from './terms.js';

const NONE = -1;
const ID_BYTES = 5;

export class TermBatch {
  /** The position of the last word. */
  position = 0;
  /** The number of words, each multiplied by its field's weight. */
  length = 0;
  // By slot, which is a distinct term: its ID, weighted frequency, and first and last occurrence.
  private readonly ids: number[] = [];
  private readonly frequencies: number[] = [];
  private readonly firsts: number[] = [];
  private readonly lasts: number[] = [];
  /** Three numbers for each occurrence: its field, its position, and the term's next occurrence. */
  private readonly occurrences: number[] = [];

  constructor(readonly terms: Terms) {}

  /** The number of distinct terms. */
  get size(): number {
    return this.ids.length;
  }

  /** The highest weighted frequency of any term. */
  get topFrequency(): number {
    return this.frequencies.reduce((top, frequency) => Math.max(top, frequency), 0);
  }

  /** Finds or creates a term's slot. */
  private slotFor(term: number): number {
    const { ids, terms } = this;
    const slot = terms.slotOf(term);
    if (slot < ids.length && ids[slot] === term) return slot;
    terms.setSlot(term, ids.length);
    this.frequencies.push(0);
    this.firsts.push(NONE);
    this.lasts.push(NONE);
    return ids.push(term) - 1;
  }

  /** Adds an occurrence at the current position. */
  occurs(term: number, field: number, weight: number): void {
    const { lasts, occurrences } = this;
    const slot = this.slotFor(term);
    const at = occurrences.push(field, this.position, NONE) - 3;
    if (lasts[slot] === NONE) this.firsts[slot] = at;
    else occurrences[lasts[slot] + 2] = at;
    lasts[slot] = at;
    this.frequencies[slot] += weight;
  }

  /** Writes the postings. @returns the address of the forward index */
  write(id: number): number {
    const { ids, occurrences } = this;
    const { postings } = this.terms;
    const bytes = temporaryBytes(
      Math.max((occurrences.length / 3) * OCCURRENCE_BYTES, ids.length * ID_BYTES),
    );
    for (const term of ids) postings.prefetch(term);
    const payload = new OccurrenceWriter(bytes);
    for (let slot = 0; slot < ids.length; slot++) {
      payload.reset();
      for (let at = this.firsts[slot]; at !== NONE; at = occurrences[at + 2])
        payload.add(occurrences[at], occurrences[at + 1]);
      postings.add(ids[slot], id, bytes, payload.length);
    }
    let length = 0;
    for (const term of ids) length = writeLength(bytes, length, term);
    return newBlob(postings.arena, bytes, length);
  }
}

/** The term IDs of a forward index, in the order of their first occurrences. */
export function termsIn({ postings: { arena } }: Terms, forward: number): number[] {
  const bytes = segmentOf(arena, forward);
  const start = blobStart(arena, forward);
  const ids: number[] = [];
  for (let at = start, end = start + blobLength(arena, forward); at < end;) {
    const term = readLength(bytes, at);
    at += lengthBytes(term);
    ids.push(term);
  }
  return ids;
}
