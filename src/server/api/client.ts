/**
 * A client as commands see it: its identity, flags and settings. Its buffers and I/O are in
 * clients/client.ts.
 */

import type { Database } from '../../keyspace/database.js';
import type { Args } from '../../resp/args.js';
import type { ClientTracking } from './client-tracking.js';
import type { Command } from './command-table.js';
import type { Fieldsets } from './fieldsets.js';
import type { PayloadReading } from './persistence.js';
import type { Subscriptions } from './subscriptions.js';

/** Client state, one bit each (CLIENT_* in Redis). */
export const ClientFlag = {
  /** The connection closes once the pending replies are sent. */
  CloseAfterReply: 1 << 0,
  /** CLIENT NO-EVICT ON */
  NoEvict: 1 << 1,
  /** CLIENT NO-TOUCH ON: lookups do not update a key's access clock */
  NoTouch: 1 << 2,
  /** CLIENT REPLY OFF */
  ReplyOff: 1 << 3,
  /** CLIENT REPLY SKIP: no reply for the next command */
  ReplySkipNext: 1 << 4,
  /** The current command is the one whose reply is skipped */
  ReplySkip: 1 << 5,
  /** Blocked by a pause, a command that replies later, or a blocking command */
  Blocked: 1 << 6,
  /** Inside MULTI */
  Multi: 1 << 7,
  /** Connected by a Unix socket */
  UnixSocket: 1 << 8,
  /** Subscribed to a channel, pattern or shard channel */
  Pubsub: 1 << 9,
  Master: 1 << 10,
  Replica: 1 << 11,
  Monitor: 1 << 12,
  /** CLIENT TRACKING is on. */
  Tracking: 1 << 13,
  /** The client that tracking messages are redirected to has disconnected. */
  TrackingBroken: 1 << 14,
  /** Tracking is in BCAST mode. */
  TrackingBcast: 1 << 15,
  /** The connection is about to be closed, without sending pending replies. */
  CloseAsap: 1 << 16,
  /** Backpressure: the client must read some replies before its next request runs. */
  Behind: 1 << 17,
  /** A watched key has changed, so EXEC will fail (CLIENT_DIRTY_CAS in Redis). */
  WatchBroken: 1 << 18,
  /** SCRIPT DEBUG is on. */
  ScriptDebug: 1 << 19,
  /** SCRIPT DEBUG SYNC: the debugging session blocks the server. */
  ScriptDebugSync: 1 << 20,
  /** Its time slice has ended; its next request runs in a later turn. */
  SliceOver: 1 << 21,
  /** READONLY: the client may read from a cluster replica. */
  Readonly: 1 << 22,
  /** CLIENT CAPA redirect: a standalone replica redirects the client to the master. */
  FollowsRedirect: 1 << 23,
  /** CLIENT IMPORT-SOURCE ON: in `import-mode`, keys do not expire for this client. */
  ImportSource: 1 << 24,
  /** A request of the REST API, which may use Upstash's additions to commands. */
  Rest: 1 << 25,
  /** It has been authenticated at some time. RESET does not clear this. */
  WasAuthenticated: 1 << 26,
} as const;

/** The bits of `gate`: conditions that send this client's commands through the full checks. */
export const ClientGate = {
  NeedsAuth: 1 << 0,
  Multi: 1 << 1,
  /** Its ACL user is restricted. */
  Restricted: 1 << 2,
  Reply: 1 << 3,
  /** The client is a subscriber, which limits the allowed commands in RESP2. */
  Subscribed: 1 << 4,
  /** CLIENT TRACKING is on, or the client is the target of another client's REDIRECT. */
  Tracking: 1 << 5,
  /** ASKING: its next command or transaction may use an importing slot. */
  Asking: 1 << 6,
  /**
   * The source node of an atomic slot migration: never redirected, and sends its own expirations.
   */
  SlotSource: 1 << 7,
  /**
   * A connection of the web UI: its commands are excluded from the statistics that the UI shows.
   */
  Uncounted: 1 << 8,
  /** The client has ClientFlag.FollowsRedirect, and the server is a standalone replica. */
  Redirected: 1 << 9,
  /** A replica's connection, which may not access the keyspace. */
  Replica: 1 << 10,
} as const;

/** The ACL user that a client is authenticated as. */
export interface AclUser {
  /** Latin1 (one character per byte). */
  readonly name: string;
  /** Whether RESTORE skips deep payload validation for this user (`skip-sanitize-payload`). */
  readonly skipsSanitizing: boolean;
}

interface OutputSizes {
  /** The size of the output buffer: replies that the socket has not accepted yet. */
  readonly bytes: number;
  /** The part of `bytes` that was written in this turn. */
  readonly freshBytes: number;
  readonly chunks: number;
  /**
   * The largest recent output of one turn, up to 16 KB. `shareBytes` rounds it up to a buffer
   * size: the client's share of the common reply buffer.
   */
  readonly peakBytes: number;
  readonly shareBytes: number;
}

export interface ClientApi {
  readonly id: number;
  /** `ip:port`, or `path:0` for a Unix socket. */
  readonly addr: string;
  readonly laddr: string;
  readonly createdMs: number;
  /** Whether the peer is on this machine (loopback or Unix socket). */
  readonly isLocal: boolean;
  /** Whether the connection uses TLS. */
  readonly isTls: boolean;
  name: string;
  libName: string;
  libVer: string;
  /** Bits of ClientFlag. */
  flags: number;
  /** Bits of ClientGate; 0 on the fast path. */
  gate: number;
  db: Database;
  /** Protocol version, 2 or 3. */
  resp: number;
  authenticated: boolean;
  user: AclUser;
  /** Its Pub/Sub subscriptions; undefined if it has none. */
  subscriptions: Subscriptions<AclUser> | undefined;
  /** Its CLIENT TRACKING settings; undefined if tracking is off. */
  readonly tracking: ClientTracking | undefined;
  lastInteractionMs: number;
  /** The PropagationApi.sequence after the client's last write. */
  lastWrite: number;
  /** The replication offset after the client's last write. */
  lastWriteOffset: number;
  /** Full name of the last command, e.g. `client|list`. */
  lastCommand: string;
  /** The unprocessed bytes in the query buffer (`qbuf`). */
  readonly queryBufferBytes: number;
  /** The size of the arguments of an incomplete or blocked request (`argv-mem`). */
  readonly argumentBytes: number;
  readonly input: { readonly freeBytes: number };
  readonly output: OutputSizes;
  /** Totals since the client connected: reads, bytes received and sent, requests run. */
  readonly totalReads: number;
  readonly totalBytesIn: number;
  readonly totalBytesOut: number;
  readonly totalRequests: number;
  /** The commands that its scripts have run. */
  readonly scriptCommands: number;
  /** The reads that ran no request, for example because it was incomplete. */
  readonly idleReads: number;
  readonly watchedKeys: number;
  /** All memory of this client, in bytes. */
  readonly memoryBytes: number;

  /** Closes the connection. With `afterReply`, pending output is sent first. */
  close(afterReply: boolean): void;
  /**
   * Blocks the client: its requests do not run until `unblock`, and its command replies later.
   * `reason.onTimeout` runs if it is still blocked at `reason.deadlineMs`.
   */
  block(reason: BlockReason): void;
  /** Unblocks the client. `write` may write the delayed reply first. */
  unblock(write?: (reply: import('../../resp/reply-writer.js').ReplyWriter) => void): void;
  readonly blockedBy: BlockReason | undefined;
  /**
   * Whether the buffer behind `args` is released after this request, so that a value may adopt it.
   */
  dropsInputAfter(args: Args): boolean;
  /** State built by `CommandSpec.prepare` for the next request, kept until that has replied. */
  prepared: PayloadReading | undefined;
  fieldsets: Fieldsets | undefined;
  /** Set between MULTI and EXEC. */
  readonly transaction?: {
    queue: readonly { command: Command; args: Args }[];
    readonly bytes: number;
    selected?: number;
  };
  /** See clients/transport.ts. */
  readonly transport: Readonly<{ descriptor: number; isReading: boolean; ioThread?: number }>;
}

export interface BlockReason {
  /** The kind of block, which INFO and CLIENT UNBLOCK distinguish. */
  readonly kind: 'pause' | 'keys' | 'wait' | 'async' | 'script';
  /** The command that has started, if it is to be continued. */
  readonly command?: Command;
  /** The timeout in monotonic time; undefined for none. */
  readonly deadlineMs?: number;
  /** The memory retained for the blocked request. */
  readonly requestBytes?: number;
  /** Whether a half-closed client still gets the reply. If unset, `kind` decides. */
  readonly isAnsweredFirst?: boolean;
  /** Accumulates execution time, which is added to the command's statistics when it replies. */
  charge?(usec: number): void;
  /** Called on timeout; writes the reply. */
  onTimeout?(reply: import('../../resp/reply-writer.js').ReplyWriter): void;
  /** Receives the client's input while it is blocked. Without it, the input is buffered. */
  onInput?(bytes: Buffer): void;
  /** Called when the client is unblocked. @param failed whether the reply was an error */
  onUnblock?(failed: boolean): void;
  /** Called if the client disconnects while blocked. */
  onClose?(): void;
}

/** Whether the client is the master, the AOF or a slot migration's source (mustObeyClient). */
export function isObeyed({ flags, gate }: ClientApi): boolean {
  return (flags & ClientFlag.Master) !== 0 || (gate & ClientGate.SlotSource) !== 0;
}

export interface ClientRegistry {
  readonly count: number;
  /** The number of blocked clients, for any reason. */
  readonly blockedCount: number;
  /** The number of blocked clients that have a timeout. */
  readonly deadlineCount: number;
  /** The number of clients evicted by `maxmemory-clients`. */
  readonly evictedCount: number;
  byId(id: number): ClientApi | undefined;
  /** All clients, oldest first. */
  all(): Iterable<ClientApi>;
}
