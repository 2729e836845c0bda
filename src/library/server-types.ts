/** What createServer gives back, as a program sees it. No type of Node.js's or of the server's inside is named. */

/** A stream of Node.js's; said so that programs without its types can use ours. */
export interface DuplexStream {
  readonly readable: boolean;
  readonly writable: boolean;
  destroy(error?: Error): unknown;
}

export interface RespdServer extends AsyncDisposable {
  /** TCP port, 0 when there is none. */
  readonly port: number;
  /** Port for TLS, 0 when there is none. */
  readonly tlsPort: number;
  /** Port for HTTP (metrics and the page), 0 when there is none. */
  readonly httpPort: number;
  /**
   * Where clients reach it, with the password if one is set: `redis://127.0.0.1:6379`, `rediss://…`
   * if it speaks TLS only, `unix:///path` if it has a Unix socket only.
   */
  readonly url: string;
  /** The file of the authority by which clients can check its certificate; '' when there is none. */
  readonly caFile: string;
  /**
   * Ends all connections, stops listening, frees everything. With `save` or `appendonly` the data are on
   * disk then. `await using` calls it.
   * @throws Error when they can't be saved; the server has ended nevertheless
   */
  close(): Promise<void>;
  /** Moves a manual clock on. @throws Error with another clock */
  advance(ms: number): void;
  /** Connects a stream (such as one end of a pair) as a client. */
  attach(stream: DuplexStream): void;
  /** For ioredis, without a socket: `new Redis({ Connector: server.Connector })`. */
  readonly Connector: new () => never;

  /** Removes all keys. */
  flush(): void;
  /** The names of keys, sorted. @param pattern as for KEYS @param db by default 0 */
  keys(pattern?: string, db?: number): string[];
  /**
   * Runs a command at once, in database 0: any that a script could call.
   * @throws Error when that is its reply
   */
  call(command: string, ...args: Word[]): CallReply;
  /** A copy of all keys and functions, in memory. */
  snapshot(): Snapshot;
  /** Puts a copy in the place of all keys and functions. Keys have as long to live as they had then. */
  restore(snapshot: Snapshot): void;
  /** @returns a list that grows by each command that clients send, until `record` is called again */
  record(): string[][];
  /** The next commands are answered with an error, and do not run. */
  fail(options?: FaultOptions & { error?: string }): Fault;
  /** The next commands wait until the fault is ended. */
  hang(options?: FaultOptions): Fault;
  /** Resolves when there are at least so many. @throws Error after `timeoutMs` of real time, by default 4,000 */
  waitFor(counts: ClientCounts & { timeoutMs?: number }): Promise<void>;
}

export type Word = string | number | Uint8Array;
export type CallReply = string | number | null | CallReply[];

export interface Snapshot {
  /** Unix ms, by the server's clock. */
  readonly takenMs: number;
}

export interface FaultOptions {
  /** `'get'`, `'config set'`, or `'*'` for all. By default all but those by which clients connect. */
  command?: string;
  /** By default 1; may be Infinity. */
  times?: number;
}

export interface Fault extends Disposable {
  /** No more commands meet it, and those that hang run. `using` calls it. */
  end(): void;
}

export interface ClientCounts {
  connected?: number;
  /** In BLPOP and its like, or by `hang`. */
  blocked?: number;
  subscribed?: number;
}
