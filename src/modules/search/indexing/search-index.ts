/**
 * One index: its documents, and one `Field` for each field of the schema.
 *
 * `update` re-reads a key from the keyspace, and replaces the fields whose fingerprints have changed:
 *
 *     key ──Source──▶ raw values ──Field.parse──▶ validated values ──▶ postings, columns, range indexes, graph
 *
 * The TEXT fields of a document share their postings and positions, so they are replaced together.
 *
 * All of that, apart from vectors and shapes, is in an arena and in typed arrays (../storage), so V8's
 * garbage collector does not scan it, and its size is known exactly.
 *
 * A document is in the index completely or not at all. If one field cannot be parsed, the document
 * is left out and FT.INFO counts an indexing failure, as in RediSearch. The index holds no copy of
 * the content: replies load it from the keyspace.
 */

import { Arena } from '../../../datastructs/memory/arena.js';
import type { Work } from '../../../datastructs/work.js';
import type { Database } from '../../../keyspace/database.js';
import { BLOCK_SLOTS } from '../../../keyspace/expiry-table.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { ownString } from '../../../text/own-string.js';
import { Expression } from '../expression/expression.js';
import { isTrue } from '../expression/functions.js';
import { checkLimit } from '../limits.js';
import type { Definition, FieldSpec } from '../schema.js';
import { freeBlob } from '../storage/blobs.js';
import { TextColumn } from '../storage/columns.js';
import { Documents, Fact, NO_DOCUMENT } from '../storage/documents.js';
import {
  type FieldState,
  fingerprintOf,
  readStates,
  writeStates,
} from '../storage/field-states.js';
import { TermBatch, termsIn } from '../storage/term-batch.js';
import { Space, Terms } from '../storage/terms.js';
import { LANGUAGES } from '../text/languages.js';
import { StopWords, type WordList } from '../text/word-list.js';
import { STOP_WORDS, sortForm } from '../text/words.js';
import { numberOf, type Value } from '../value.js';
import {
  type Field,
  GeoField,
  type IndexDirectives,
  NumericField,
  OrderedField,
  ShapeField,
  TagField,
  TextField,
  type Values,
} from './fields.js';
import { entryOf, HashSource, JsonSource, type Source } from './source.js';
import { VectorField } from './vector-field.js';

const CLASSES = {
  NUMERIC: NumericField,
  GEO: GeoField,
  TAG: TagField,
  VECTOR: VectorField,
  GEOSHAPE: ShapeField,
};
/** Approximate sizes on V8's heap. */
const BYTES = { index: 8000, field: 1000 };

/** The new content of one field. */
interface Change {
  readonly field: Field;
  readonly fingerprint: string;
  /** Validated. Undefined if the field is missing. */
  readonly values: Values | undefined;
  readonly sortText: string | undefined;
}

const NO_PAYLOAD = new Uint8Array(0);
const HEAP_FULL = new ReplyError('The JavaScript heap is full: raise --max-old-space-size');

function isIndexedText(field: Field): field is TextField {
  return field instanceof TextField && !field.spec.options.has('NOINDEX');
}

/** A field's share of `Fact.Size`, apart from words. */
function recordsOf(field: Field, { size, terms }: FieldState): number {
  return size === 0 || field instanceof OrderedField ? size : terms.length;
}

interface Scan {
  cursor: number;
  seen: number;
  /** The only keys to visit. */
  readonly keys: string[] | undefined;
  /** Whether the writes of an AOF have been left to it. */
  isForAof: boolean;
}

export class SearchIndex {
  readonly fields: Field[] = [];
  readonly arena = new Arena();
  readonly docs = new Documents(this.arena);
  readonly terms = new Terms(this.arena);
  readonly payloads = new TextColumn(this.arena);
  /** Counts changes, so that a query notices them between its time slices. */
  version = 0;
  /** Running queries, which are called with the ID of each document that changes. */
  readonly listeners = new Set<(id: number) => void>();
  /** The most values that any document has had. */
  mostValues = 0;
  readonly stopWords: ReadonlySet<string>;
  readonly source: Source;
  /** Undefined when the initial scan has finished. */
  scan: Scan | undefined = undefined;
  /** If SKIPINITIALSCAN has left out keys: the sequence number of the last write that the index ignores. */
  skippedOrder: number | undefined = undefined;
  /** What `used_memory` has counted of `bytes`. */
  accountedBytes = 0;
  hasVectors = false;
  // Totals over all documents.
  length = 0;
  records = 0;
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
    readonly directives: IndexDirectives,
  ) {
    this.source = definition.on === 'JSON' ? new JsonSource() : new HashSource();
    this.stopWords = definition.stopWords ?? STOP_WORDS;
    if (definition.filter !== undefined) this.filter = new Expression(definition.filter);
    this.addFields(definition.fields);
  }

  get bytes(): number {
    const { aliases, synonyms } = this.definition;
    const { arena, docs, payloads, terms } = this;
    const tables = docs.records.usedBytes + terms.bytes + payloads.records.usedBytes;
    return this.fields.reduce(
      (sum, { bytes }) => sum + BYTES.field + bytes,
      BYTES.index + aliases.bytes + synonyms.bytes + arena.usedBytes + tables,
    );
  }

  /** Adds all of the fields or, if one is invalid, none. */
  addFields(specs: readonly FieldSpec[]): void {
    checkLimit('fields', this.fields.length + specs.length);
    const names = new Set(this.byName.keys());
    const stopWords = new StopWords(this.stopWords);
    const fields = specs.map((spec, i): Field => {
      if (names.has(spec.name)) throw new ReplyError(`Duplicate field in schema - ${spec.name}`);
      names.add(spec.name);
      const number = this.fields.length + i;
      return spec.type === 'TEXT'
        ? new TextField(spec, number, this.arena, stopWords, this.directives)
        : new CLASSES[spec.type](spec, number, this.arena);
    });
    for (const field of fields) this.byName.set(field.spec.name, field);
    this.fields.push(...fields);
    this.hasVectors ||= fields.some((field) => field instanceof VectorField);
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
  property(name: string): Value | undefined {
    const text = this.text(name);
    const number = this.field(name) instanceof NumericField ? numberOf(text) : Number.NaN;
    return Number.isNaN(number) ? text : number;
  }

  /**
   * Brings the index up to date with the current value of a key, which may be gone.
   * @param order the document's new place in the write order, if an indexed value has changed
   * @param wasDeleted whether the key has been deleted in between, which counts as a change
   * @param now hash fields that have expired by then are left out
   */
  update(db: Database, key: string, order: number, wasDeleted: boolean, now = 0): void {
    const { records } = this.docs;
    let id = this.docs.idOf(key);
    const states = id === NO_DOCUMENT ? [] : this.statesOf(id);
    const e = this.open(db, key, now);
    const changes = e !== 0 && this.passesFilter(key) ? this.changesOf(key, states) : undefined;
    if (id === NO_DOCUMENT && changes === undefined) return;
    this.version++;
    const isNew = id === NO_DOCUMENT;
    if (isNew) id = this.docs.add(key, this.version);
    if (this.listeners.size > 0) for (const listener of this.listeners) listener(id);
    let isIndexed = false;
    try {
      if (changes === undefined) return;
      const hasChanges = isNew || changes.length > 0;
      if (hasChanges) this.store(id, changes, states);
      const moves = this.describe(id, db.expiry(e)) || hasChanges || wasDeleted;
      if (moves) this.added++;
      // An initial scan may have got to the key ahead of its queued write.
      if (moves || order < records.get(id, Fact.Order)) records.set(id, Fact.Order, order);
      isIndexed = true;
    } finally {
      if (!isIndexed) this.remove(id, key, states);
    }
  }

  /** For a key of which only the TTL has changed. @returns false if it needs `update` all the same */
  updateExpiry(db: Database, key: string): boolean {
    const id = this.docs.idOf(key);
    const e = id === NO_DOCUMENT ? 0 : this.open(db, key, 0);
    if (e === 0 || this.statesOf(id).length < this.fields.length) return false;
    this.docs.records.set(id, Fact.ExpiresMs, db.expiry(e));
    return true;
  }

  statesOf(id: number): FieldState[] {
    return readStates(this.arena, this.docs.records.get(id, Fact.States));
  }

  /** Updates a key if it is a document, and keeps its place in the write order. */
  reindex(db: Database, key: string, now: number): void {
    const id = this.docs.idOf(key);
    if (id !== NO_DOCUMENT) this.update(db, key, this.docs.records.get(id, Fact.Order), false, now);
  }

  /**
   * Leaves out the hash fields that have expired, but have not been deleted yet. Deleting them is up to the
   * expire cycle, or to a replica's master.
   */
  *hideExpiredFields(db: Database, now: number): Work {
    if (this.definition.on === 'JSON') return;
    const table = db.content.fieldExpires;
    // Backwards, because a slot that is freed meanwhile is filled with the last one.
    let block = table.expiredBlockBelow(table.blocks, now);
    for (; block >= 0; block = table.expiredBlockBelow(block, now)) {
      for (let slot = (block + 1) * BLOCK_SLOTS - 1; slot >= block * BLOCK_SLOTS; slot--) {
        if (slot >= table.size || table.get(slot) >= now) continue;
        this.reindex(db, db.keyName(table.entryOf(slot)).toString('latin1'), now);
        yield;
      }
    }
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

  /** Parses the fields that must be replaced. @returns undefined if the document cannot be indexed */
  private changesOf(key: string, states: readonly FieldState[]): Change[] | undefined {
    const { fields, source } = this;
    const changes: Change[] = [];
    let number = 0;
    try {
      const language = this.language();
      const sameTexts: Field[] = [];
      let size = 0;
      for (; number < fields.length; number++) {
        const field = fields[number];
        const texts = source.select(field.spec.path);
        const fingerprint = fingerprintOf(
          texts,
          isIndexedText(field) ? field.settings(language) : '',
        );
        if (number < states.length && fingerprint === states[number].fingerprint) {
          size += states[number].size;
          if (isIndexedText(field)) sameTexts.push(field);
        } else {
          if (changes.length === 0 && !this.hasRoom()) throw HEAP_FULL;
          const change = this.parse(field, texts, fingerprint, language);
          size += change.values?.length ?? 0;
          changes.push(change);
        }
        checkLimit('values in a document', size);
      }
      this.mostValues = Math.max(this.mostValues, size);
      if (sameTexts.length === 0 || !changes.some(({ field }) => isIndexedText(field)))
        return changes;
      for (const field of sameTexts) {
        const { fingerprint } = states[field.number];
        changes.push(this.parse(field, source.select(field.spec.path), fingerprint, language));
      }
      return changes.sort((a, b) => a.field.number - b.field.number);
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      for (const each of [this, ...fields.slice(number, number + 1)]) {
        each.failures++;
        each.lastFailure = { reason: ownString(error.text), key };
      }
      return undefined;
    }
  }

  private parse(field: Field, texts: string[], fingerprint: string, language: string): Change {
    const { options, type } = field.spec;
    const isJson = this.definition.on === 'JSON';
    const raw: unknown[] = isJson ? texts.map((text) => JSON.parse(text)) : texts;
    let values = raw.length === 0 ? undefined : field.parse(raw, isJson, language);
    let sortText: string | undefined;
    // A number is sorted by its column, so it is stored even with NOINDEX.
    if (values !== undefined && type !== 'NUMERIC') {
      if (options.has('NOINDEX')) values = [];
      const first = options.has('SORTABLE')
        ? raw.flat().find((value) => value !== null)
        : undefined;
      if (first !== undefined)
        sortText = options.has('UNF') ? String(first) : sortForm(String(first));
    }
    return { field, fingerprint, values, sortText };
  }

  /** @param states is kept up to date, so that `remove` can clean up after a failed allocation */
  private store(id: number, changes: readonly Change[], states: FieldState[]): void {
    const { terms } = this;
    for (const change of changes) {
      const { field, fingerprint, sortText, values } = change;
      field.store?.(id, values ?? []);
      field.sortTexts.set(id, sortText);
      if (field.number < states.length) {
        terms.unindex(id, states[field.number].terms);
        this.countRecords(id, -recordsOf(field, states[field.number]));
      }
      const state: FieldState = { fingerprint, size: values?.length ?? 0, terms: [] };
      states[field.number] = state;
      for (const term of this.ownTermsOf(change)) {
        terms.postings.add(term, id, NO_PAYLOAD, 0);
        state.terms.push(term);
      }
      this.countRecords(id, recordsOf(field, state));
    }
    if (changes.some(({ field }) => isIndexedText(field))) this.storeTexts(id, changes);
    this.setBlob(id, Fact.States, writeStates(this.arena, states));
  }

  /** Interns the terms for `FieldState.terms`. */
  private ownTermsOf({ field, values }: Change): number[] {
    const { name, options } = field.spec;
    if (values === undefined)
      return options.has('INDEXMISSING') ? [this.terms.intern(Space.Missing, name)] : [];
    if (!(field instanceof TagField)) return [];
    const ids = (values as string[]).map((tag) => this.terms.intern(field.space, tag));
    return ids.length > 1 ? [...new Set(ids)] : ids;
  }

  private storeTexts(id: number, changes: readonly Change[]): void {
    const { records } = this.docs;
    this.removeTexts(id);
    const batch = new TermBatch(this.terms);
    const language = this.language();
    for (const { field, values } of changes)
      if (isIndexedText(field) && values?.length)
        field.addTerms(batch, values as WordList, language);
    records.set(id, Fact.Forward, batch.write(id));
    records.set(id, Fact.Length, batch.length);
    records.set(id, Fact.TopFrequency, batch.topFrequency);
    this.length += batch.length;
    this.countRecords(id, batch.size);
  }

  private removeTexts(id: number): void {
    const { records } = this.docs;
    if (records.get(id, Fact.Forward) === 0) return;
    const old = termsIn(this.terms, records.get(id, Fact.Forward));
    this.terms.unindex(id, old);
    this.setBlob(id, Fact.Forward, 0);
    this.length -= records.get(id, Fact.Length);
    this.countRecords(id, -old.length);
  }

  private countRecords(id: number, added: number): void {
    const { records } = this.docs;
    records.set(id, Fact.Size, records.get(id, Fact.Size) + added);
    this.records += added;
  }

  /** Frees the blob that a fact refers to, and replaces its address. */
  private setBlob(id: number, fact: number, address: number): void {
    const { records } = this.docs;
    if (records.get(id, fact) !== 0) freeBlob(this.arena, records.get(id, fact));
    records.set(id, fact, address);
  }

  /** Stores the facts that no field has. @returns whether the score or the payload has changed */
  private describe(id: number, expiresMs: number): boolean {
    const { definition, docs, payloads, source } = this;
    const read = (path: string | undefined) => (path === undefined ? undefined : source.text(path));
    const given = numberOf(read(definition.scoreField));
    const score = Number.isFinite(given) ? given : definition.score;
    const payload = read(definition.payloadField);
    docs.records.set(id, Fact.Updated, this.version);
    docs.records.set(id, Fact.ExpiresMs, expiresMs);
    if (Object.is(score, docs.records.get(id, Fact.Score)) && payload === payloads.get(id))
      return false;
    docs.records.set(id, Fact.Score, score);
    payloads.set(id, payload);
    return true;
  }

  private remove(id: number, key: string, states: readonly FieldState[]): void {
    this.removeTexts(id);
    for (const { terms } of states) this.terms.unindex(id, terms);
    for (const field of this.fields) {
      field.store?.(id, []);
      field.sortTexts.set(id, undefined);
    }
    this.records -= this.docs.records.get(id, Fact.Size);
    this.setBlob(id, Fact.States, 0);
    this.payloads.set(id, undefined);
    this.docs.delete(id, key);
  }

  /** The language of the document that is open. */
  language(): string {
    const { definition, source } = this;
    const language =
      definition.languageField && source.text(definition.languageField)?.toLowerCase();
    return language !== undefined && LANGUAGES.includes(language) ? language : definition.language;
  }
}
