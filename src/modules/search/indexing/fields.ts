/**
 * The per-field indexes, one class for each field type. VECTOR is in vector-field.ts.
 *
 *     TEXT       term → documents, in one dictionary shared by all TEXT fields of the index
 *     TAG        tag → documents
 *     NUMERIC    documents sorted by value
 *     GEO        documents sorted by latitude
 *     GEOSHAPE   documents sorted by the left edge of the shape
 *
 * Indexing has two phases. `parse` validates the values and may throw; `add` then stores them. So a
 * document is indexed either completely or not at all.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import { checkLimit, LIMITS } from '../limits.js';
import type { FieldSpec } from '../schema.js';
import { isOnEarth, type Point, parsePoint, parseShape, type Shape } from '../shapes.js';
import { soundOf, stemOf } from '../text/languages.js';
import { folded, trimmed, wordsOf } from '../text/words.js';
import { numberOf } from '../value.js';
import type { Doc } from './doc.js';
import { SortedDocs } from './sorted-docs.js';
import { Term, Terms } from './terms.js';

const NOTHING: readonly never[] = [];
const SHORTEST_STEMMED = 4;
const EDGE_BYTES = 136;
/** Separates the strings of a JSON array, so that a phrase cannot span two of them. */
export const GAP = new Term('');

export abstract class Field<Parsed = unknown, Kept = unknown> {
  failures = 0;
  lastFailure = { reason: 'N/A', key: 'N/A' };

  constructor(
    readonly spec: FieldSpec,
    readonly number: number,
  ) {}

  /** The field's own memory, apart from the bytes that are counted per document value. */
  get bytes(): number {
    return 0;
  }

  of(doc: Doc): readonly Kept[] {
    return (doc.values[this.number] as Kept[] | undefined) ?? NOTHING;
  }

  /** Has no side effects. @throws ReplyError if the document cannot be indexed */
  abstract parse(values: unknown[], isJson: boolean, language: string): Parsed[];
  /** @param old the previous version of the document, which is deleted afterwards */
  abstract add(doc: Doc, values: Parsed[], language: string, old: Doc | undefined): Kept[];
  abstract delete(doc: Doc): void;

  protected unusable(): ReplyError {
    return new ReplyError(`Invalid value for the ${this.spec.type} field ${this.spec.name}`);
  }

  /** Flattens arrays and drops nulls. @param types the accepted results of `typeof` */
  protected scalars(values: unknown[], ...types: string[]): string[] {
    if (values.length === 1 && types.includes(typeof values[0])) return [String(values[0])];
    const all = values.flat().filter((value) => value !== null);
    if (!all.every((value) => types.includes(typeof value))) throw this.unusable();
    return all.map(String);
  }
}

/**
 * A document keeps its terms in text order. Frequencies and positions are computed from that list
 * at query time.
 */
export class TextField extends Field<string | undefined, Term> {
  constructor(
    spec: FieldSpec,
    number: number,
    private readonly terms: Terms,
    private readonly stopWords: ReadonlySet<string>,
  ) {
    super(spec, number);
  }

  parse(values: unknown[], _isJson: boolean, language: string) {
    const words: (string | undefined)[] = [];
    for (const text of this.scalars(values, 'string')) {
      if (words.length > 0) words.push(undefined);
      if (text === '' && this.spec.options.has('INDEXEMPTY')) words.push('');
      for (const { word } of wordsOf(text, language)) {
        if (!this.stopWords.has(word)) checkLimit('values in a document', words.push(word));
      }
    }
    return words;
  }

  add(doc: Doc, words: (string | undefined)[], language: string) {
    const { terms, spec } = this;
    const stems = !spec.options.has('NOSTEM');
    const sounds = spec.options.has('PHONETIC');
    return words.map((word) => {
      if (word === undefined) return GAP;
      doc.length += spec.weight;
      const term = terms.add(doc, word);
      if (stems && term.language !== language && word.length >= SHORTEST_STEMMED) {
        term.language = language;
        const stem = stemOf(term.text, language);
        // A word that is its own stem is found directly, so it joins no family.
        if (stem !== `+${word}`) terms.join(term, stem);
      }
      if (sounds && !term.hasSound) {
        term.hasSound = true;
        terms.join(term, soundOf(term.text));
      }
      return term;
    });
  }

  delete(doc: Doc): void {
    for (const term of this.of(doc)) this.terms.delete(doc, term);
  }
}

export class TagField extends Field<string, Term> {
  readonly terms = new Terms();

  override get bytes(): number {
    return this.terms.bytes;
  }

  normal(tag: string): string {
    return this.spec.isCaseSensitive ? tag : folded(tag);
  }

  parse(values: unknown[]) {
    const { separator, options } = this.spec;
    const tags: string[] = [];
    for (const text of this.scalars(values, 'string', 'boolean')) {
      const parts =
        separator === '' ? [text] : text.split(separator, LIMITS['values in a document'] + 1);
      checkLimit('values in a document', parts.length);
      for (const tag of parts.map(trimmed))
        if (tag !== '' || options.has('INDEXEMPTY')) tags.push(this.normal(tag));
    }
    return tags;
  }

  add(doc: Doc, tags: string[]) {
    return tags.map((tag) => this.terms.add(doc, tag));
  }

  delete(doc: Doc): void {
    for (const term of this.of(doc)) this.terms.delete(doc, term);
  }
}

export abstract class OrderedField<T> extends Field<T, T> {
  readonly docs = new SortedDocs();
  /** Whether any document has had several values, so that a range can list it twice. */
  repeats = false;

  protected abstract keyOf(value: T): number;

  add(doc: Doc, values: T[]) {
    for (const value of values) this.docs.add(doc, this.keyOf(value));
    this.repeats ||= values.length > 1;
    return values;
  }

  delete(doc: Doc): void {
    for (const value of this.of(doc)) this.docs.delete(doc, this.keyOf(value));
  }
}

export class NumericField extends OrderedField<number> {
  parse(values: unknown[], isJson: boolean) {
    const numbers = this.scalars(values, isJson ? 'number' : 'string').map(numberOf);
    if (numbers.some(Number.isNaN)) throw this.unusable();
    return numbers;
  }

  protected keyOf(value: number): number {
    return value;
  }
}

/** Sorted by latitude. */
export class GeoField extends OrderedField<Point> {
  parse(values: unknown[]) {
    return this.scalars(values, 'string').map((text) => {
      const point = parsePoint(text);
      if (point === undefined || !isOnEarth(point)) throw this.unusable();
      return point;
    });
  }

  protected keyOf(point: Point): number {
    return point[1];
  }
}

/** Sorted by the smallest x of each shape. */
export class ShapeField extends OrderedField<Shape> {
  /** The most edges of any shape so far, for estimating the cost of a query. */
  mostEdges = 0;

  parse(values: unknown[]) {
    return this.scalars(values, 'string').map(parseShape);
  }

  override add(doc: Doc, shapes: Shape[]) {
    for (const { length } of shapes) {
      doc.bytes += length * EDGE_BYTES;
      this.mostEdges = Math.max(this.mostEdges, length);
    }
    return super.add(doc, shapes);
  }

  protected keyOf(shape: Shape): number {
    return Math.min(...shape.map(([[x]]) => x));
  }
}
