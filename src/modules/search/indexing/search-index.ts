/**
 * One index: its documents, and one `Field` for each field of the schema.
 *
 * `update` re-reads a key from the keyspace, builds a new immutable `Doc`, adds it to each field,
 * and then removes the previous version:
 *
 *     key ──Source──▶ raw values ──Field.parse──▶ validated values ──Field.add──▶ postings, sorted lists, graph
 *
 * A document is in the index completely or not at all. If one field cannot be parsed, the document
 * is left out and FT.INFO counts an indexing failure, as in RediSearch. The index holds no copy of
 * the content: replies load it from the keyspace.
 */
import type { Database } from '../../../keyspace/database.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { Expression } from '../aggregate/expression.js';
import { isTrue } from '../aggregate/functions.js';
import { checkLimit } from '../limits.js';
import type { Definition, FieldSpec } from '../schema.js';
import { LANGUAGES } from '../text/languages.js';
import { lowerCased, STOP_WORDS } from '../text/words.js';
import { bytesOf, numberOf, type Value } from '../value.js';
import { Doc } from './doc.js';
import { type Field, GeoField, NumericField, ShapeField, TagField, TextField } from './fields.js';
import { SortedDocs } from './sorted-docs.js';
import { entryOf, HashSource, JsonSource, type Source } from './source.js';
import { SpreadMap } from './spread-map.js';
import { Terms } from './terms.js';
import { VectorField } from './vector-field.js';

const CLASSES = {
  NUMERIC: NumericField,
  GEO: GeoField,
  TAG: TagField,
  VECTOR: VectorField,
  GEOSHAPE: ShapeField,
};
/** Approximate sizes on V8's heap. */
const BYTES = { index: 5700, doc: 280, field: 56, value: 28 };

const HEAP_FULL = new ReplyError('The JavaScript heap is full: raise --max-old-space-size');

export class SearchIndex {
  readonly fields: Field[] = [];
  readonly docs = new SpreadMap<Doc>();
  readonly all = new SortedDocs();
  /** The inverted index of all TEXT fields. */
  readonly terms = new Terms();
  readonly stopWords: ReadonlySet<string>;
  readonly source: Source;
  /** The state of the initial scan of existing keys; undefined when it has finished. */
  scan: { cursor: number; seen: number } | undefined = undefined;
  // Totals over all documents.
  length = 0;
  records = 0;
  docBytes = 0;
  // For FT.INFO.
  added = 0;
  failures = 0;
  lastFailure = { reason: 'N/A', key: 'N/A' };
  indexingMicros = 0;
  uses = 0;
  readonly dialects = new Set<number>();
  private readonly byName = new Map<string, Field>();
  private readonly filter: Expression | undefined = undefined;

  /**
   * @param usedMs the time of last use, by the monotonic clock
   * @param hasRoom whether the heap can take another document
   */
  constructor(
    readonly definition: Definition,
    public usedMs: number,
    private readonly hasRoom: () => boolean,
  ) {
    this.source = definition.on === 'JSON' ? new JsonSource() : new HashSource();
    this.stopWords = definition.stopWords ?? STOP_WORDS;
    if (definition.filter !== undefined) this.filter = new Expression(definition.filter);
    this.addFields(definition.fields);
  }

  get bytes(): number {
    const { aliases, synonyms } = this.definition;
    return this.fields.reduce(
      (sum, { bytes }) => sum + bytes,
      BYTES.index + aliases.bytes + synonyms.bytes + this.docBytes + this.terms.bytes,
    );
  }

  /** Adds all of the fields or, if one is invalid, none. */
  addFields(specs: readonly FieldSpec[]): void {
    checkLimit('fields', this.fields.length + specs.length);
    const names = new Set(this.byName.keys());
    const fields = specs.map((spec, i): Field => {
      if (names.has(spec.name)) throw new ReplyError(`Duplicate field in schema - ${spec.name}`);
      names.add(spec.name);
      const number = this.fields.length + i;
      return spec.type === 'TEXT'
        ? new TextField(spec, number, this.terms, this.stopWords)
        : new CLASSES[spec.type](spec, number);
    });
    for (const field of fields) this.byName.set(field.spec.name, field);
    this.fields.push(...fields);
    this.definition.fields = this.fields.map(({ spec }) => spec);
  }

  field(name: string): Field | undefined {
    return this.byName.get(name);
  }

  covers(key: string): boolean {
    return this.definition.prefixes.some((prefix) => key.startsWith(prefix));
  }

  /** Opens `source` on a key. @returns its entry; 0 if the key is missing or has another type */
  open(db: Database, key: string, now: number): number {
    const e = entryOf(db, key);
    return e !== 0 && this.source.open(db, e, now) ? e : 0;
  }

  /** A value of the open key. @param name a field of the schema, or else a path */
  text(name: string, dialect?: number): string | undefined {
    return this.source.text(this.field(name)?.spec.path ?? name, dialect);
  }

  /** Like `text`, but a NUMERIC field gives a number. */
  property(name: string, dialect?: number): Value | undefined {
    const text = this.text(name, dialect);
    const number = this.field(name) instanceof NumericField ? numberOf(text) : Number.NaN;
    return Number.isNaN(number) ? text : number;
  }

  /** Brings the index up to date with the current value of a key, which may be gone. */
  update(db: Database, key: string, order: number): void {
    const old = this.docs.get(key);
    // Time 0: expired hash fields count until they are deleted, because a replica must not use its
    // own clock.
    const e = this.open(db, key, 0);
    if (e !== 0 && this.passesFilter(key)) this.add(new Doc(key, order, db.expiry(e)), old);
    if (old === undefined) return;
    for (const field of this.fields) field.delete(old);
    this.all.delete(old);
    this.count(old, -1);
    if (this.docs.get(key) === old) this.docs.delete(key);
  }

  /** Inserts one pending vector into its HNSW graph. @returns whether there was one */
  linkSome(): boolean {
    return this.fields.some((field) => field instanceof VectorField && field.vectors.linkSome());
  }

  private passesFilter(key: string): boolean {
    if (this.filter === undefined) return true;
    try {
      return isTrue(
        this.filter.evaluate({ get: (name) => (name === '__key' ? key : this.property(name)) }),
      );
    } catch (error) {
      if (error instanceof ReplyError) return false;
      throw error;
    }
  }

  private add(doc: Doc, old: Doc | undefined): void {
    const parsed: (unknown[] | undefined)[] = [];
    let language: string;
    try {
      if (!this.hasRoom()) throw HEAP_FULL;
      language = this.language();
      for (const field of this.fields) parsed.push(this.parse(doc, field, language));
      this.readSpecialFields(doc);
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      for (const each of [this, ...this.fields.slice(parsed.length, parsed.length + 1)]) {
        each.failures++;
        each.lastFailure = { reason: error.text, key: doc.key };
      }
      return;
    }
    doc.values = parsed.map(
      (values, i) => values && this.fields[i].add(doc, values, language, old),
    );
    doc.bytes += BYTES.doc + doc.key.length + BYTES.field * parsed.length + BYTES.value * doc.size;
    this.docs.set(doc.key, doc);
    this.all.add(doc);
    this.count(doc, 1);
    this.added++;
  }

  private parse(doc: Doc, field: Field, language: string): unknown[] | undefined {
    const { options, path, type } = field.spec;
    const values = this.source.values(path);
    if (values.length === 0) return undefined;
    const parsed = field.parse(values, this.definition.on === 'JSON', language);
    const first = options.has('SORTABLE')
      ? values.flat().find((value) => value !== null)
      : undefined;
    if (first !== undefined) {
      const text = options.has('UNF') ? String(first) : lowerCased(String(first));
      doc.sortKeys ??= this.fields.map(() => null);
      doc.sortKeys[field.number] = type === 'NUMERIC' ? (parsed[0] as number) : text;
      doc.bytes += bytesOf(text);
    }
    if (options.has('NOINDEX')) return [];
    doc.size += parsed.length;
    checkLimit('values in a document', doc.size);
    return parsed;
  }

  /** Reads SCORE_FIELD and PAYLOAD_FIELD. */
  private readSpecialFields(doc: Doc): void {
    const { definition, source } = this;
    const read = (path: string | undefined) => (path === undefined ? undefined : source.text(path));
    const score = numberOf(read(definition.scoreField));
    doc.score = Number.isFinite(score) ? score : definition.score;
    doc.payload = read(definition.payloadField);
    doc.bytes += doc.payload?.length ?? 0;
  }

  /** The language of the document that is open. */
  language(): string {
    const { definition, source } = this;
    const language =
      definition.languageField && source.text(definition.languageField)?.toLowerCase();
    return language !== undefined && LANGUAGES.includes(language) ? language : definition.language;
  }

  private count(doc: Doc, sign: number): void {
    this.length += sign * doc.length;
    this.records += sign * doc.size;
    this.docBytes += sign * doc.bytes;
  }
}
