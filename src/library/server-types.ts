/**
 * The public types of the object that `createServer` returns. They refer to no Node.js types and no internal
 * types, so they compile without @types/node.
 */

/** A Node.js Duplex stream, declared structurally so that @types/node is not required. */
export interface DuplexStream {
  readonly readable: boolean;
  readonly writable: boolean;
  destroy(error?: Error): unknown;
}

/** A running server: the result of `createServer`. */
export interface RespdServer extends AsyncDisposable {
  /** The plain TCP port. Without one, it is the TLS port with `tls: true`, and otherwise 0. */
  readonly port: number;
  /** The TLS port, or 0 if there is none. */
  readonly tlsPort: number;
  /** The HTTP port for metrics, the web UI and REST, or 0 if there is none. */
  readonly httpPort: number;
  /**
   * The URL for clients, including the `requirepass` password: `redis://127.0.0.1:6379`. It starts with
   * `rediss://` if the server has only a TLS port, and with `unix://` if it has only a Unix socket.
   */
  readonly url: string;
  /** Like `url`, for `synchronous-port`, which leads to the master of the server's group. '' without that port. */
  readonly groupUrl: string;
  /** The path of the CA certificate that clients can verify the server with, or '' if there is none. */
  readonly caFile: string;
  /**
   * Closes all connections and ports, and frees the data. With save points or `appendonly`, the data is on
   * disk when the promise resolves. `await using` calls this method.
   * @throws Error if saving fails; the server is closed anyway
   */
  close(): Promise<void>;
  /**
   * Moves the server's clock forward, and runs the timeouts and background tasks that fall in that period.
   * When it returns, expired keys are gone and their events sent.
   * @throws RangeError unless `ms` is a non-negative number
   */
  advance(ms: number): void;
  /** Moves the server's clock forward, and with `{ moveDate: true }` also `Date` in this thread. */
  advance(ms: number, options: AdvanceOptions | undefined): void;
  /**
   * Prepares for the next test: ends all faults and outages, takes back the jumps of the default clock, and
   * returns to the keys and functions of `data` and `dataFile`, or to none. A server that does not save, or has
   * `test-reset-keeps-loaded-data`, also restores what it has loaded from files.
   */
  reset(): Promise<void>;
  /** Serves a Duplex stream, such as one end of an in-memory pair, as a client connection. */
  attach(stream: DuplexStream): void;
  /** Connects ioredis without a socket: `new Redis({ Connector: server.Connector })`. */
  readonly Connector: new () => never;

  /**
   * Stops the server as a crash would: its connections and ports close, and it saves nothing. The object, its
   * addresses, faults and recording stay valid for `restart`.
   */
  kill(): Promise<void>;
  /**
   * Kills the server if it is running, and starts it again on the same ports. A server with files loads them.
   * One without files keeps its data, unless `data` is false. Cached scripts and CONFIG SET changes are lost.
   * @throws the errors of `createServer`, or Error if the server is closed
   */
  restart(options?: { data?: boolean | undefined }): Promise<void>;
  /** Freezes the server, as SIGSTOP would. Its connections stay open, but it answers nothing until `resume`. */
  pause(): Promise<void>;
  /** Resumes a paused server. */
  resume(): Promise<void>;
  /** Closes all connections, including replication links. The server keeps running, so clients can reconnect. */
  dropConnections(): Promise<void>;

  /** Deletes the keys of all databases, and all search indexes. */
  flush(): void;
  /**
   * Returns the sorted names of the matching keys. A name that is not valid UTF-8 is returned as a Buffer.
   * @param pattern a KEYS pattern; default: `*`
   * @param db default: 0
   */
  keys(pattern?: string, db?: number): string[];
  /**
   * Runs a command synchronously in database 0, and returns its reply in RESP2 shape with strings decoded as
   * UTF-8. A string that is not valid UTF-8 is returned as a Buffer, and an integer beyond 2^53 as a bigint;
   * use `callWith` if you expect those. Commands that need a connection, such as MULTI, SELECT and SUBSCRIBE,
   * are rejected.
   * @throws Error if the reply is an error, or TypeError for an argument such as undefined
   */
  call(command: string, ...args: Word[]): CallReply;
  /** Like `call`, with a choice of the database and of the types in the reply. */
  callWith(options: CallOptions, command: string, ...args: Word[]): ExactReply;
  /** Returns an in-memory copy of all keys, function libraries and search index definitions. */
  snapshot(): Snapshot;
  /**
   * Replaces all keys, function libraries and search indexes with those of a snapshot. Each key and hash field
   * gets the TTL that it had left when the snapshot was taken.
   */
  restore(snapshot: Snapshot): void;
  /**
   * Starts recording the commands that clients send, except handshake commands such as AUTH, HELLO and INFO.
   * An argument that is not valid UTF-8 is a Buffer.
   * @returns an array that grows with each command, until `record` is called again
   */
  record(): string[][];
  /** Makes the next matching commands return `error` (default: `ERR failed on purpose`) instead of running. */
  fail(options?: FaultOptions & { error?: string | undefined }): Fault;
  /** Holds the next matching commands until the fault is ended. */
  hang(options?: FaultOptions): Fault;
  /**
   * Runs the next matching commands at once, and sends each reply `ms` later by the server's clock. Later
   * replies on the same connection wait too.
   */
  delay(options: FaultOptions & { ms: number }): Fault;
  /**
   * Resolves when the server has at least the given numbers of clients.
   * @throws Error after `timeoutMs` of real time (default: 4,000)
   */
  waitFor(counts: ClientCounts & { timeoutMs?: number | undefined }): Promise<void>;
}

/** The options of `advance`. */
export interface AdvanceOptions {
  /**
   * Also moves `Date` in the calling thread by the same amount, until `reset()` or `close()`. `Date` keeps running,
   * and timers are not affected. It cannot be used while a test runner fakes `Date`.
   */
  moveDate?: boolean | undefined;
}

/** An argument of a command. Strings are sent as UTF-8. */
export type Word = string | number | bigint | Uint8Array;
/** The reply of `call`, in RESP2 shape. */
export type CallReply = string | number | null | CallReply[];
/** The reply of `callWith`. Each Uint8Array is a Buffer. */
export type ExactReply = string | number | bigint | Uint8Array | null | ExactReply[];

/** Options of `callWith`. */
export interface CallOptions {
  /** Returns every string as a Buffer. */
  buffers?: boolean | undefined;
  /** Returns every integer as a bigint. */
  bigints?: boolean | undefined;
  /** The database. Default: 0. */
  db?: number | undefined;
}

/** An in-memory copy of a server's data: the result of `snapshot()`. */
export interface Snapshot {
  /** The Unix time in milliseconds, by the server's clock, at which the snapshot was taken. */
  readonly takenMs: number;
}

/** The commands that `fail`, `hang` or `delay` applies to. */
export interface FaultOptions {
  /**
   * A command (`'get'`), a subcommand (`'config set'`), or `'*'` for all. Default: all except handshake
   * commands such as AUTH, HELLO and INFO.
   */
  command?: string | undefined;
  /**
   * A glob pattern, as for KEYS. The fault applies only to commands with a matching key, including those that
   * scripts and functions call.
   */
  key?: string | undefined;
  /** The number of commands to affect, or Infinity. Default: 1. */
  times?: number | undefined;
}

/** An injected fault: the result of `fail()`, `hang()` or `delay()`. */
export interface Fault extends Disposable {
  /** Removes the fault, and releases held commands and replies. `using` calls this method. */
  end(): void;
}

/** The numbers of clients that `waitFor` waits for. */
export interface ClientCounts {
  /** Connected clients, not counting masters and replicas. */
  connected?: number | undefined;
  /** Clients that wait in a blocking command such as BLPOP, or that `hang`, `delay` or `pause` holds. */
  blocked?: number | undefined;
  /** Clients in pub/sub mode. */
  subscribed?: number | undefined;
}
