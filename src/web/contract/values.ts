/** The requests and replies that read and edit one key of a core type, or a JSON document. */
import type { Compression, KeyRequest, Named, Paged, Preview, Shown } from './common.js';

/** A fact that the user may not read is null. */
export interface KeyMetadata extends Named {
  type: string;
  ttlMs: number | null;
  encoding: string | null;
  bytes: number | null;
}

/** Where a key is in a cluster. */
export interface KeyLocation {
  slot: number;
  node: string;
}

export interface KeyFacts extends KeyMetadata, Partial<KeyLocation> {
  /** Only for the core types. */
  length: number | null | undefined;
}

/** The fields of XINFO CONSUMERS that the web UI shows. */
export interface Consumer {
  name: Shown;
  pending: number;
  idle: number;
}

/** The fields of XINFO GROUPS that the web UI shows, and the group's consumers. */
export interface ConsumerGroup {
  name: Shown;
  pending: number;
  lag: number | null;
  consumers: number;
  'last-delivered-id': string;
  members: Consumer[];
  /** The whole name in base64url, by which requests identify the group. */
  group: string;
}

export type GroupRequest = KeyRequest & Pick<ConsumerGroup, 'group'>;

export interface PendingMessage {
  id: string;
  consumer: Shown;
  idleMs: number;
  deliveries: number;
}

export interface PendingPage extends Paged {
  messages: PendingMessage[];
}

/** Which page of a collection to read. The first has the cursor '0'. */
export interface PageRange {
  cursor: string;
  count: number;
  /** For sorted sets and streams. */
  isDescending: boolean;
}

/** A field or member: its bytes in base64url, or if it is long, its digest and its page. */
export type NameRef = string | LongNameRef;
export type LongNameRef = PageRange & { digest: string };

/** The page of a list element, with a digest of all its elements. */
export type ListPageRef = Omit<LongNameRef, 'isDescending'>;

/** Member names and array indexes. */
export type JsonPath = readonly (string | number)[];

/** A digest of the JSON value at the first `depth` steps of a path. */
export interface JsonContext {
  depth: number;
  digest: string;
}

/** Names one value within a key: see api/values/reference.ts. */
export type Ref =
  | { type: 'string' }
  | { type: 'hash'; name: NameRef; part?: 'name' }
  | { type: 'list'; index: number; page: ListPageRef }
  | { type: 'set'; name: NameRef }
  | { type: 'zset'; name: NameRef; score: string }
  | { type: 'stream'; id: string; position?: number }
  | { type: 'array'; index: string }
  | { type: 'vectorset'; element: string }
  | { type: 'json'; path: JsonPath; context: JsonContext | undefined };

export type RefOf<Type extends Ref['type']> = Extract<Ref, { type: Type }>;

/** A digest of a value, or only its size if it was too large to be read. */
export type Version = string | number;

export interface HashRow {
  ref: RefOf<'hash'>;
  version: Version;
  name: Preview;
  value: Preview;
  ttlMs: number | undefined;
}

export interface ListRow {
  ref: RefOf<'list'>;
  index: number;
  value: Preview;
}

export interface SetRow {
  ref: RefOf<'set'>;
  value: Preview;
  ttlMs: number | undefined;
}

export interface SortedSetRow {
  ref: RefOf<'zset'>;
  index: number;
  value: Preview;
  score: string;
  position: [longitude: number, latitude: number] | undefined;
}

export interface StreamRow {
  ref: RefOf<'stream'>;
  id: string;
  /** Fields and values, alternating. */
  fields: Preview[];
  fieldCount: number;
}

export type ElementRow = HashRow | ListRow | SetRow | SortedSetRow | StreamRow;

/** `ambiguous`: recent Unix times in microseconds are also the geohashes of parts of North America. */
export type GeoGuess = 'yes' | 'no' | 'ambiguous';

export interface ElementPage extends Paged {
  rows: ElementRow[];
  note?: string;
  /** For a sorted set: whether its scores are GEO positions. */
  geo?: GeoGuess;
}

/** The reply has no rows if the elements are too large to be read without `force`. */
export type ElementsReply = { length: number } & (
  | ElementPage
  | { rows?: undefined; averageBytes: number }
);

export interface JsonValue {
  /** A reply of JSON.TYPE. */
  kind: string;
  size: number;
  /** For an array or object. */
  length: number | undefined;
  ref: RefOf<'json'>;
}

export interface JsonChild extends JsonValue {
  step: JsonPath[number];
  value: Preview;
  version: Version;
}

/** The reply has no rows if an object has too many members. `canForce` says whether `force` lists them. */
export interface JsonPage extends JsonValue, Partial<Paged> {
  rows?: JsonChild[];
  canForce?: boolean;
}

export interface ContentRequest extends KeyRequest {
  /** A Ref as JSON text. */
  ref: string;
}

/** The bytes `from` to `to` of a value of `size` bytes. */
export interface ContentPart extends Paged {
  part: Shown;
  from: number;
  to: number;
  size: number;
}

export interface ContentReply extends ContentPart {
  storedSize: number;
  canDownload: boolean;
  isCompressed: boolean;
  compression?: Compression;
  isDecompressed?: boolean;
  note?: string;
  /** Only if the stored bytes are shown whole. */
  version?: string;
  /** Only for a HyperLogLog. */
  cardinality?: number;
}

/** A new element. Its key's type decides which of the fields are required. */
export interface NewElement {
  value?: Shown;
  field?: Shown;
  score?: string;
  /** For a list: `head` or `tail`. */
  end?: string;
  /** For a stream: fields and values, alternating. */
  entry?: Shown[];
}

export interface RefRequest extends KeyRequest {
  ref: Ref;
}

export interface VersionedRequest extends RefRequest {
  /** The version that was shown. Lists, sets and sorted sets need none. */
  version?: Version;
}
