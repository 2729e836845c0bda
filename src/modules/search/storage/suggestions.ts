/**
 * The value type of FT.SUGADD: scored strings (latin1). They are bucketed by their first two
 * characters, so a prefix lookup skips most of them.
 */

import { SteadyMap } from '../../../datastructs/steady-map.js';
import type { Work } from '../../../datastructs/work.js';
import {
  type ModuleLoad,
  ModuleValue,
  type ModuleWriter,
} from '../../../keyspace/module/module-value.js';
import { decoded, foldedText } from '../text/words.js';

export interface Suggestion {
  readonly text: string;
  /** The text decoded from UTF-8 and case-folded. */
  readonly letters: string;
  readonly score: number;
  readonly payload: string;
}

const HEAD = 2;
const ENTRY_BYTES = 160;
const DICTIONARY_BYTES = 420;
const Since = { Payloads: 1, Counts: 2 };

/** Suggestions fold further than terms: ß matches ss, and İ matches i. */
export function lettersOf(text: string): string {
  return foldedText(decoded(text)).replaceAll('ß', 'ss').replaceAll('i\u0307', 'i');
}

function bytesOf({ text, payload }: Suggestion): number {
  return ENTRY_BYTES + 2 * text.length + payload.length;
}

export class Suggestions extends ModuleValue {
  readonly typeName = 'trietype0';
  readonly version = Since.Payloads;
  memoryBytes = DICTIONARY_BYTES;
  size = 0;
  private readonly byHead = new Map<string, SteadyMap<string, Suggestion>>();

  get(text: string): Suggestion | undefined {
    return this.byHead.get(lettersOf(text).slice(0, HEAD))?.get(text);
  }

  set(text: string, score: number, payload: string): void {
    this.delete(text);
    const entry = { text, letters: lettersOf(text), score: Math.fround(score), payload };
    const head = entry.letters.slice(0, HEAD);
    this.byHead.set(
      head,
      (this.byHead.get(head) ?? new SteadyMap<string, Suggestion>()).set(text, entry),
    );
    this.memoryBytes += bytesOf(entry);
    this.size++;
  }

  delete(text: string): boolean {
    const entry = this.get(text);
    if (entry === undefined) return false;
    const head = entry.letters.slice(0, HEAD);
    const group = this.byHead.get(head)!;
    group.delete(text);
    if (group.size === 0) this.byHead.delete(head);
    this.memoryBytes -= bytesOf(entry);
    this.size--;
    return true;
  }

  /** All entries that begin with `letters`, and some that do not. */
  *candidates(letters = ''): Generator<Suggestion> {
    if (letters.length >= HEAD) yield* this.byHead.get(letters.slice(0, HEAD))?.values() ?? [];
    else
      for (const [head, group] of this.byHead) if (head.startsWith(letters)) yield* group.values();
  }

  copy(): Suggestions {
    const copy = new Suggestions();
    for (const { text, score, payload } of this.candidates()) copy.set(text, score, payload);
    return copy;
  }

  *save(out: ModuleWriter, entries: Iterable<Suggestion> = this.candidates()): Work {
    out.unsigned(this.size);
    for (const { text, score, payload } of entries) {
      out.string(Buffer.from(`${text}\0`, 'latin1'));
      out.double(score);
      yield* out.longString(Buffer.from(`${payload}\0`, 'latin1'));
      if (out.isFull) yield;
    }
  }

  override digest(out: ModuleWriter): Work {
    return this.save(
      out,
      [...this.candidates()].sort((a, b) => (a.text < b.text ? -1 : 1)),
    );
  }
}

export const loadSuggestions: ModuleLoad = (input, version) => {
  if (version > Since.Counts) return undefined;
  const value = new Suggestions();
  const text = () => input.string().subarray(0, -1).toString('latin1');
  for (let left = input.unsigned(); left > 0; left--) {
    value.set(text(), input.double(), version >= Since.Payloads ? text() : '');
    if (version >= Since.Counts) input.unsigned();
  }
  return value;
};
