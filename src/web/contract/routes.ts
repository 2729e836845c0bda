/**
 * The contract between the web UI and the server: each route below `/api/`, with its request and its
 * reply. The server's handlers and the browser's calls both take their types from this map.
 *
 * This folder has only types, and uses neither Node's nor the DOM's, because it is compiled with both
 * sides. A field whose value is undefined is left out of the JSON. If the server always assigns such
 * a field, it is declared `| undefined` and not optional, so that a misspelled name is an error.
 */

import type { DoctorReport } from '../../doctor/report.js';
import type { DatabaseRequest, Empty, Flag, KeyRequest, PageRequest, Shown } from './common.js';
import type {
  DeletionResult,
  ExportEvent,
  FilterRequest,
  ImportResult,
  LevelRequest,
  ListedKey,
  PrefixCounts,
  SampledKey,
  ScanRequest,
  SizedKey,
  Slice,
} from './keys.js';
import type {
  ChannelListing,
  MonitorEvent,
  PubSubEvent,
  StreamRequest,
  SubscribeRequest,
} from './live.js';
import type {
  ArrayPage,
  BloomInfo,
  CuckooInfo,
  Neighbor,
  NeighborsRequest,
  SeriesInfo,
  SeriesRange,
  SeriesRangeRequest,
  TDigestInfo,
  TopKInfo,
  VectorPage,
  VectorSetInfo,
} from './modules.js';
import type { IndexInfo, IndexListing, IndexRequest, SearchPage, SearchRequest } from './search.js';
import type {
  ClusterKeys,
  ClusterSlowLog,
  CommandHint,
  CommandReply,
  CommandRequest,
  DatabaseListing,
  NodeStatus,
  Overview,
  SessionReply,
} from './status.js';
import type {
  ConsumerGroup,
  ContentReply,
  ContentRequest,
  ElementsReply,
  GroupRequest,
  JsonPage,
  KeyFacts,
  NewElement,
  PendingPage,
  RefRequest,
  VersionedRequest,
} from './values.js';

/** A GET request that changes nothing. The request is the query string. */
interface Get<Request, Reply> {
  kind: 'endpoint';
  request: Request;
  reply: Reply;
}

/** A POST request with a JSON body. An action needs `http-write yes`. */
interface Post<Request, Reply = Empty, Kind = 'action'> {
  kind: Kind;
  request: Request;
  reply: Reply;
}

/** A POST request that is answered by server-sent events, each of which is a Batch. */
interface Stream<Request, Event> {
  kind: 'stream';
  request: Request;
  event: Event;
}

/** A POST request with a query string, whose body is a file. It needs `http-write yes`. */
type Upload<Request, Reply> = Post<Request, Reply, 'upload'>;

interface Routes {
  session: Get<Empty, SessionReply>;
  login: Post<{ user: string; password: string }, SessionReply, 'login'>;
  logout: Post<Empty, Empty, 'login'>;
  command: Post<CommandRequest, CommandReply>;
  /** It changes nothing, but a line can hold a password, which must stay out of URLs. */
  'command-hint': Post<{ line: string }, CommandHint>;

  overview: Get<{ since?: number }, Overview>;
  doctor: Get<Empty, DoctorReport & { clockAheadMs: number }>;
  'cluster-keys': Get<Empty, ClusterKeys>;
  databases: Get<Empty, DatabaseListing>;
  'cluster-slowlog': Get<Empty, ClusterSlowLog>;
  nodes: Get<Empty, { nodes: NodeStatus[] }>;
  /** The fields of each line of CLIENT LIST. */
  clients: Get<Empty, Record<string, string>[]>;

  monitor: Stream<StreamRequest, MonitorEvent>;
  subscribe: Stream<SubscribeRequest, PubSubEvent>;
  channels: Get<{ match?: string }, ChannelListing>;

  keys: Get<ScanRequest & { exact?: Flag }, Partial<Slice> & { keys: ListedKey[] }>;
  sample: Get<
    DatabaseRequest & PageRequest & { top?: Flag },
    Slice & { count: number; keys: SampledKey[] }
  >;
  tree: Get<
    LevelRequest & { leaves?: number; numbered?: number; nested?: number },
    Slice & PrefixCounts & { keys: ListedKey[] }
  >;
  memory: Get<LevelRequest, Slice & PrefixCounts & { keys: SizedKey[] }>;
  'delete-keys': Post<ScanRequest & { limit: number }, Slice & DeletionResult & { error?: string }>;
  /** The replies are server-sent events. */
  export: Post<FilterRequest, ExportEvent, 'export'>;
  'check-import': Upload<Empty, { keys: number }>;
  import: Upload<DatabaseRequest & { existing?: 'skip' | 'replace' }, ImportResult>;

  /** With `noTouch`, it fails if reading the key would change its LRU or LFU data. */
  'key-facts': Get<KeyRequest & { noTouch?: Flag }, KeyFacts>;
  'stream-groups': Get<KeyRequest, { groups: ConsumerGroup[]; isCut: boolean }>;
  pending: Get<GroupRequest & PageRequest, PendingPage>;
  elements: Get<
    KeyRequest & PageRequest & { type: string; order?: string; find?: string; force?: Flag },
    ElementsReply
  >;
  /** `path` is a JsonPath as JSON text. */
  json: Get<KeyRequest & PageRequest & { path: string; force?: Flag }, JsonPage>;
  content: Get<ContentRequest & PageRequest & { raw?: Flag }, ContentReply>;
  /** The reply is the bytes themselves, not JSON. */
  download: Get<ContentRequest, Uint8Array>;

  'new-key': Post<
    DatabaseRequest & NewElement & { name: Shown; type: string; ttlSeconds?: string },
    { key: string }
  >;
  rename: Post<KeyRequest & { name: Shown }, { key: string }>;
  'add-element': Post<KeyRequest & NewElement & { type: string }>;
  'add-json': Post<RefRequest & { field?: Shown; value: Shown }>;
  'edit-value': Post<VersionedRequest & { value?: Shown; score?: string }>;
  'delete-value': Post<VersionedRequest>;
  'expire-field': Post<RefRequest & { ttlSeconds: string | null }>;
  'ack-pending': Post<GroupRequest & { id: string }>;
  'claim-pending': Post<GroupRequest & { id: string; consumer: Shown; minIdleMs: number }>;

  array: Get<KeyRequest & PageRequest, ArrayPage>;
  bloom: Get<KeyRequest, BloomInfo>;
  cuckoo: Get<KeyRequest, CuckooInfo>;
  'count-min': Get<KeyRequest, { width: number; depth: number; count: string }>;
  'top-k': Get<KeyRequest & { force?: Flag }, TopKInfo>;
  't-digest': Get<KeyRequest & { quantile?: string }, TDigestInfo>;
  lookup: Get<KeyRequest & { item: string }, { count: string }>;
  'time-series': Get<KeyRequest, SeriesInfo>;
  'time-series-range': Get<SeriesRangeRequest, SeriesRange>;
  'vector-set': Get<KeyRequest, VectorSetInfo>;
  'vector-elements': Get<KeyRequest & PageRequest, VectorPage>;
  'vector-neighbors': Get<NeighborsRequest, { neighbors: Neighbor[] }>;
  vector: Get<KeyRequest & { element: string }, { vector: number[] | null }>;

  'search-indexes': Get<Empty, IndexListing>;
  'search-index': Get<IndexRequest, IndexInfo>;
  search: Get<SearchRequest, SearchPage>;
}

type RouteOf<Kind> = {
  [R in keyof Routes]: Routes[R]['kind'] extends Kind ? R : never;
}[keyof Routes];

export type EndpointRoute = RouteOf<'endpoint'>;
export type ActionRoute = RouteOf<'action'>;
export type UploadRoute = RouteOf<'upload'>;
export type LoginRoute = RouteOf<'login'>;
export type StreamRoute = RouteOf<'stream'>;

export type RequestOf<R extends keyof Routes> = Routes[R]['request'];
export type ReplyOf<R extends Exclude<keyof Routes, StreamRoute>> = Routes[R]['reply'];
export type EventOf<R extends StreamRoute> = Routes[R]['event'];
