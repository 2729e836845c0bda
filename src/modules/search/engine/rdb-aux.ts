/**
 * Index definitions and dictionaries in RDB files, in RediSearch's format: module aux records of
 * the types `ft_index0` and `scdtype00`. Documents are not saved; they are indexed again after
 * loading.
 *
 *     index   name, flags, fields, rule, [stop words], [synonyms], idle ms, aliases
 *     field   name, path?, type, options, index among the sortable fields, type-specific data
 *     rule    key type, prefixes, filter?, language field?, score field?, payload field?, score, language, INDEXALL
 *
 * A list begins with its length, and `x?` is a list of at most one item. Most strings end with a
 * zero byte.
 *
 * The format cannot say which keys a SKIPINITIALSCAN index holds. Their names go into the record's `extras`,
 * as JSON arrays: the name of the index, then a batch of keys.
 */

import { ChunkWriter } from '../../../formats/rdb/chunk-writer.js';
import { ModuleOpcode, moduleId, moduleVersion, RdbOpcode } from '../../../formats/rdb/format.js';
import { type ModuleData, ModuleDataWhen } from '../../../formats/rdb/module-data.js';
import { PartReader, PartWriter } from '../../../formats/rdb/module-parts.js';
import { jsonPathOf } from '../indexing/source.js';
import { blobBytes } from '../indexing/vector-field.js';
import {
  DEFAULT_EPSILON,
  Definition,
  FIELD_OPTIONS,
  FIELD_TYPES,
  FieldSpec,
  INDEX_OPTIONS,
  isWide,
  METRICS,
  NUMBER_TYPES,
  VectorSpec,
} from '../schema.js';
import { LANGUAGES } from '../text/languages.js';
import { folded } from '../text/words.js';
import { WordSet } from '../words.js';

/** Encoding versions, named by the feature that each introduced. */
const Since = {
  Rules: 17,
  Paths: 18,
  BlobSize: 20,
  Multi: 21,
  Tiers: 22,
  Shapes: 23,
  IndexAll: 24,
  Vamana: 25,
  Rerank: 27,
  Quantization: 28,
};
/** Version 29 changes only indexes on disk, which Redis Open Source does not have. */
const NEWEST_VERSION = 29;
const Has = {
  StopWords: 0x8,
  Synonyms: 0x100,
  IdleTime: 0x200,
  Sounds: 0x400,
  SkippedScan: 0x1000,
  Paths: 0x4000,
  Vectors: 0x8000,
  Suffixes: 0x10000,
  Shapes: 0x40000,
  NonEmpty: 0x80000,
};
const Algorithm = { Flat: 0, Hnsw: 1, Tiered: 2, Vamana: 3 };
const TagBit = { CaseSensitive: 1, Usual: 6 };
const INVERTED =
  INDEX_OPTIONS.NOFREQS | INDEX_OPTIONS.NOFIELDS | INDEX_OPTIONS.NOOFFSETS | INDEX_OPTIONS.NOHL;
const RULE_TEXTS = ['filter', 'languageField', 'scoreField', 'payloadField'] as const;
/** Redis's default for INITIAL_CAP and BLOCK_SIZE. */
const BLOCK_VECTORS = 1024;
const KEYS_PER_EXTRA = 1000;
/** Redis's default for the number of vectors that are buffered in front of a graph. */
const TIER_THRESHOLD = 1024;
/** The opcode, the module id, and the "when" field. */
const HEAD_BYTES = 12;

type Dictionaries = Map<string, WordSet>;
/** By index name, the keys of each index that has left out others. */
type HeldKeys = Map<string, string[]>;

class Writer extends PartWriter {
  constructor(
    chunk: ChunkWriter,
    readonly version: number,
  ) {
    super(chunk, { at: Infinity });
  }

  numbers(...all: (number | boolean)[]): void {
    for (const n of all) this.unsigned(Number(n));
  }

  text(text: string, end = '\0'): void {
    this.string(Buffer.from(text + end, 'latin1'));
  }

  list<T>(items: Iterable<T>, write = (item: T) => this.text(String(item))): void {
    const all = [...items];
    this.unsigned(all.length);
    for (const item of all) write(item);
  }
}

class Reader extends PartReader {
  readonly version: number;

  constructor(parts: Uint8Array, version: number, oldest: number, newest: number) {
    super(parts, (reason) => new Error(reason));
    this.version = version;
    if (version < oldest || version > newest) throw this.fault(`unsupported version ${version}`);
  }

  static of({ bytes, id }: ModuleData, oldest: number, newest: number): Reader {
    return new Reader(bytes.subarray(HEAD_BYTES, -1), moduleVersion(id), oldest, newest);
  }

  text(): string {
    return this.string().toString('latin1').replace(/\0$/, '');
  }

  list<T>(read: () => T): T[] {
    const all: T[] = [];
    for (let left = this.unsigned(); left > 0; left--) all.push(read());
    return all;
  }

  texts(): string[] {
    return this.list(() => this.text());
  }

  oneOf<T>(all: readonly T[], place = this.unsigned()): T {
    if (all[place] === undefined) throw this.fault(`expected one of ${all.join(', ')}`);
    return all[place];
  }

  /** Reads a list that must end the record. */
  rest<T>(read: () => T): T[] {
    const all = this.remaining === 0 ? [] : this.list(read);
    if (this.remaining > 0) throw this.fault('trailing bytes');
    return all;
  }
}

function bitsOf<Name extends string>(names: Set<Name>, table: Record<Name, number>): number {
  return [...names].reduce((bits, name) => bits | table[name], 0);
}

function namesOf<Name extends string>(bits: number, table: Record<Name, number>): Set<Name> {
  return new Set((Object.keys(table) as Name[]).filter((name) => bits & table[name]));
}

/** The oldest version that holds an index, from RediSearch 2.6 on. */
function neededVersion({ fields, indexesAll }: Definition): number {
  const vectors = fields.flatMap(({ vector }) => vector ?? []);
  if (
    vectors.some(
      ({ algorithm, epsilon }) => algorithm === 'SVS-VAMANA' || epsilon !== DEFAULT_EPSILON,
    )
  )
    return Since.Vamana;
  if (indexesAll || vectors.some(({ type }) => type.endsWith('INT8'))) return Since.IndexAll;
  const isNewer = ({ options, type, vector }: FieldSpec) =>
    type === 'GEOSHAPE' ||
    vector?.type.endsWith('FLOAT16') ||
    options.has('INDEXEMPTY') ||
    options.has('INDEXMISSING');
  return fields.some(isNewer) ? Since.Shapes : Since.Multi;
}

function* saveHeldKeys(held: HeldKeys): Generator<string> {
  for (const [name, keys] of held) {
    for (let i = 0; i === 0 || i < keys.length; i += KEYS_PER_EXTRA)
      yield JSON.stringify([name, ...keys.slice(i, i + KEYS_PER_EXTRA)]);
  }
}

export function loadHeldKeys({ extras = [] }: ModuleData): HeldKeys {
  const held: HeldKeys = new Map();
  for (const extra of extras) {
    const [name, ...keys] = (JSON.parse(extra) as unknown[]).map(String);
    if (held.has(name)) held.get(name)!.push(...keys);
    else held.set(name, keys);
  }
  return held;
}

export function saveAll(
  definitions: Definition[],
  held: HeldKeys,
  dictionaries: Dictionaries,
): ModuleData[] {
  const { BeforeKeys, BehindKeys } = ModuleDataWhen;
  const version = Math.max(...new Set(definitions.map(neededVersion)));
  const indexes = saveList('ft_index0', version, BeforeKeys, definitions, saveDefinition);
  return [
    ...indexes.map((data) => ({ ...data, extras: [...saveHeldKeys(held)] })),
    ...saveList('scdtype00', 1, BehindKeys, [...dictionaries], (out, [name, words]) => {
      out.text(name);
      out.list(words, (word) => {
        out.text(word);
        out.double(1);
      });
    }),
  ];
}

function saveList<T>(
  module: string,
  version: number,
  when: number,
  items: T[],
  save: (out: Writer, item: T) => void,
): ModuleData[] {
  if (items.length === 0) return [];
  const id = moduleId(module, version);
  const chunk = new ChunkWriter(false);
  const out = new Writer(chunk, version);
  chunk.byte(RdbOpcode.ModuleAux);
  chunk.countSigned(id);
  out.unsigned(when);
  out.list(items, (item) => save(out, item));
  chunk.count(ModuleOpcode.Eof);
  return [{ module, id, isBehindKeys: when === ModuleDataWhen.BehindKeys, bytes: chunk.take() }];
}

export function loadDictionaries(data: ModuleData): Dictionaries {
  const input = Reader.of(data, 0, 1);
  const word = () => {
    const text = input.text();
    input.double();
    return text;
  };
  const all = input.rest(() => [input.text(), new WordSet(input.list(word))] as const);
  return new Map(all.filter(([, words]) => words.size > 0));
}

function indexBits(definition: Definition): number {
  const { options, fields, skipsScan, stopWords, synonyms, temporaryMs } = definition;
  let bits = bitsOf(options, INDEX_OPTIONS) ^ INVERTED;
  if (stopWords !== undefined) bits |= Has.StopWords;
  if (synonyms.size > 0) bits |= Has.Synonyms;
  if (temporaryMs > 0) bits |= Has.IdleTime;
  if (skipsScan) bits |= Has.SkippedScan;
  if (isWide(fields)) bits |= INDEX_OPTIONS.MAXTEXTFIELDS;
  for (const { name, path, type, options } of fields) {
    if (name !== path) bits |= Has.Paths;
    if (type === 'VECTOR') bits |= Has.Vectors;
    if (type === 'GEOSHAPE') bits |= Has.Shapes;
    if (options.has('PHONETIC')) bits |= Has.Sounds;
    if (options.has('WITHSUFFIXTRIE')) bits |= Has.Suffixes;
    if ((type === 'TEXT' || type === 'TAG') && !options.has('INDEXEMPTY')) bits |= Has.NonEmpty;
  }
  return bits;
}

function saveDefinition(out: Writer, definition: Definition): void {
  const { stopWords, synonyms } = definition;
  out.text(definition.name);
  out.unsigned(indexBits(definition));
  saveFields(out, definition);
  out.text(definition.on);
  out.list(definition.prefixes);
  for (const name of RULE_TEXTS) out.list(definition[name] === undefined ? [] : [definition[name]]);
  out.double(definition.score);
  out.unsigned(LANGUAGES.indexOf(definition.language));
  if (out.version >= Since.IndexAll) out.numbers(definition.indexesAll);
  if (stopWords !== undefined) out.list(stopWords, (word) => out.text(word, ''));
  if (synonyms.size > 0) {
    out.list(synonyms, ([word, groups]) => {
      out.text(word);
      out.list(groups);
    });
  }
  out.unsigned(definition.temporaryMs);
  out.list(definition.aliases);
}

export function loadDefinitions(data: ModuleData): Definition[] {
  const input = Reader.of(data, Since.Rules, NEWEST_VERSION);
  return input.rest(() => loadDefinition(input));
}

/** The command that creates an index with its aliases and synonyms. Its version is fixed: cluster nodes compare the bytes. */
export function restoreRequest(definition: Definition): (string | Uint8Array)[] {
  const chunk = new ChunkWriter(false);
  saveDefinition(new Writer(chunk, Since.Vamana), definition);
  return ['FT._RESTOREIFNX', 'SCHEMA', String(Since.Vamana), chunk.take()];
}

/** Reads one index, as Redis sends it during a slot migration. @throws Error */
export function deserializeDefinition(parts: Uint8Array, version: number): Definition {
  const input = new Reader(parts, version, Since.Rules, NEWEST_VERSION);
  const definition = loadDefinition(input);
  if (input.remaining > 0) throw input.fault('trailing bytes');
  return definition;
}

function loadDefinition(input: Reader): Definition {
  const definition = new Definition(input.text());
  const bits = input.unsigned();
  definition.options = namesOf(bits ^ INVERTED, INDEX_OPTIONS);
  definition.skipsScan = (bits & Has.SkippedScan) !== 0;
  definition.fields = input.list(() => loadField(input));
  definition.on = input.text() === 'JSON' ? 'JSON' : 'HASH';
  definition.prefixes = input.texts();
  for (const name of RULE_TEXTS) definition[name] = input.texts()[0];
  definition.score = input.double();
  definition.language = input.oneOf(LANGUAGES);
  definition.indexesAll = input.version >= Since.IndexAll && input.unsigned() === 1;
  if (bits & Has.StopWords) definition.stopWords = new Set(input.texts().map(folded));
  if (bits & Has.Synonyms)
    input.list(() => definition.synonyms.join(folded(input.text()), input.texts()));
  const idleMs = input.unsigned();
  if (bits & Has.IdleTime) definition.temporaryMs = idleMs;
  definition.aliases = new WordSet(input.texts());
  return definition;
}

function saveFields(out: Writer, { fields, on }: Definition): void {
  let sortables = 0;
  let texts = 0;
  out.list(fields, (field) => {
    const { name, path, type, options, vector } = field;
    out.text(name);
    out.list(path === name ? [] : [path]);
    out.numbers(1 << FIELD_TYPES.indexOf(type), bitsOf(options, FIELD_OPTIONS));
    out.signed(options.has('SORTABLE') ? sortables++ : -1);
    if (type === 'TEXT') {
      out.unsigned(texts++);
      out.double(field.weight);
    } else if (type === 'TAG') {
      out.unsigned(TagBit.Usual | (field.isCaseSensitive ? TagBit.CaseSensitive : 0));
      out.text(field.separator || '\0', '');
    } else if (type === 'GEOSHAPE') out.numbers(field.isSpherical);
    else if (vector !== undefined)
      saveVector(out, vector, on === 'JSON' && !jsonPathOf(path)?.isSingle);
  });
}

function loadField(input: Reader): FieldSpec {
  const name = input.text();
  const [path = name] = input.version >= Since.Paths ? input.texts() : [];
  const type = input.oneOf(FIELD_TYPES, Math.log2(input.unsigned()));
  const field = new FieldSpec(name, path, type);
  field.options = namesOf(input.unsigned(), FIELD_OPTIONS);
  input.signedExact();
  if (type === 'TEXT') {
    input.unsigned();
    field.weight = input.double();
  } else if (type === 'TAG') {
    field.isCaseSensitive = (input.unsigned() & TagBit.CaseSensitive) !== 0;
    field.separator = input.text();
  } else if (type === 'GEOSHAPE')
    field.isSpherical = input.version >= Since.Shapes && input.unsigned() === 1;
  else if (type === 'VECTOR') field.vector = loadVector(input);
  return field;
}

function saveVector(out: Writer, spec: VectorSpec, isMulti: boolean): void {
  const { algorithm, m, efConstruction, efRuntime } = spec;
  const blockSize = out.version < Since.Vamana ? [BLOCK_VECTORS] : [];
  const common = [
    NUMBER_TYPES.indexOf(spec.type),
    spec.dimensions,
    METRICS.indexOf(spec.metric),
    isMulti,
    ...blockSize, // as the initial capacity
  ];
  out.unsigned(blobBytes(spec));
  if (algorithm === 'FLAT') {
    out.numbers(Algorithm.Flat, ...common, ...blockSize);
    return;
  }
  const graph = algorithm === 'HNSW' ? Algorithm.Hnsw : Algorithm.Vamana;
  if (out.version < Since.Tiers) out.unsigned(graph);
  else out.numbers(Algorithm.Tiered, graph, TIER_THRESHOLD);
  if (algorithm === 'HNSW') out.numbers(...common, m, efConstruction, efRuntime);
  else out.numbers(...common, 0, 2 * m, efConstruction, 0, efRuntime);
  if (out.version >= Since.Vamana) out.double(spec.epsilon);
}

function loadVector(input: Reader): VectorSpec {
  const { version } = input;
  const spec = new VectorSpec();
  /** Skips a field that respd does not use, such as a block size or the compression. */
  const skipIf = (isThere: boolean) => isThere && input.unsigned();
  skipIf(version >= Since.BlobSize);
  const outer = input.unsigned();
  const isTiered = outer === Algorithm.Tiered;
  spec.algorithm = input.oneOf(
    ['FLAT', 'HNSW', undefined, 'SVS-VAMANA'] as const,
    isTiered ? input.unsigned() : outer,
  )!;
  skipIf(isTiered);
  spec.type = input.oneOf(NUMBER_TYPES);
  spec.dimensions = input.unsigned();
  if (spec.dimensions === 0) throw input.fault('a vector has no dimensions');
  spec.metric = input.oneOf(METRICS);
  skipIf(version >= Since.Multi);
  skipIf(version < Since.Vamana);
  if (spec.algorithm === 'FLAT') {
    skipIf(version < Since.Vamana);
    return spec;
  }
  const isVamana = spec.algorithm === 'SVS-VAMANA';
  skipIf(isVamana);
  spec.m = Math.ceil(input.unsigned() / (isVamana ? 2 : 1)) || spec.m;
  spec.efConstruction = input.unsigned() || spec.efConstruction;
  skipIf(isVamana);
  spec.efRuntime = input.unsigned() || spec.efRuntime;
  if (version >= Since.Vamana) spec.epsilon = input.double();
  // The compression and its training threshold.
  for (let i = 0; i < 2; i++) skipIf(version >= Since.Quantization && !isVamana);
  skipIf(version >= Since.Rerank && !isVamana);
  return spec;
}
