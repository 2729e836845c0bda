/** The public types of the handles to servers in other threads and processes. */
import type { RespdNode, SlotMove } from '../../library/deployments/types.js';
import type { AdvanceOptions, RespdServer, Snapshot } from '../../library/server-types.js';

/** A method of `RespdServer` with the same parameters, which returns a promise. */
type Remote<Name extends keyof RespdServer, Result> = RespdServer[Name] extends (
  ...args: infer Args
) => unknown
  ? (...args: Args) => Promise<Result>
  : never;

/**
 * The server that the test runner's setup has started. It may run in another process, so every method returns
 * a promise. Otherwise the members behave as those of `RespdServer`.
 */
export interface TestServer
  extends Pick<RespdServer, 'url' | 'port' | 'tlsPort' | 'httpPort' | 'caFile'> {
  /**
   * Prepares for the next test: ends all faults and outages, takes back the jumps of the default clock, and
   * deletes all keys and functions. If the setup has `data` or `dataFile`, it restores the initial data.
   * With `test-reset-keeps-loaded-data`, it returns to the files that the server has loaded, plus that data.
   */
  reset(): Promise<void>;
  /** Deletes the keys of all databases, and all search indexes. */
  flush: Remote<'flush', void>;
  /** Moves the server's clock forward. */
  advance(ms: number): Promise<void>;
  /** Moves the server's clock forward, and with `{ moveDate: true }` also `Date` in this thread. */
  advance(ms: number, options: AdvanceOptions | undefined): Promise<void>;
  /** Returns the sorted names of the keys that match a KEYS pattern. */
  keys: Remote<'keys', string[]>;
  /** Runs a command in database 0, and returns its reply. */
  call: Remote<'call', ReturnType<RespdServer['call']>>;
  /** Like `call`, with a choice of database, and with Buffers or BigInts in the reply. */
  callWith: Remote<'callWith', ReturnType<RespdServer['callWith']>>;
  /** Takes a snapshot, which stays in the server's memory until the server ends. */
  snapshot: Remote<'snapshot', Snapshot>;
  /** Replaces all data with that of a snapshot. */
  restore: Remote<'restore', void>;
  /** Starts recording the commands that clients send, and ends the previous recording. */
  record: Remote<'record', Recording>;
  /** Makes the next matching commands return an error. */
  fail: Remote<'fail', TestFault>;
  /** Holds the next matching commands until the fault is ended. */
  hang: Remote<'hang', TestFault>;
  /** Delays the next matching commands. */
  delay: Remote<'delay', TestFault>;
  /** Resolves when the server has at least the given numbers of clients. */
  waitFor: Remote<'waitFor', void>;
  /** Closes the server's connections and ports, as a crash would. */
  kill: Remote<'kill', void>;
  /** Starts the server again on the same ports. */
  restart: Remote<'restart', void>;
  /** Freezes the server. Its connections stay open. */
  pause: Remote<'pause', void>;
  /** Resumes a paused server. */
  resume: Remote<'resume', void>;
  /** Closes all client connections. */
  dropConnections: Remote<'dropConnections', void>;
}

/** An injected fault: the result of `fail()`, `hang()` or `delay()` of a `TestServer`. */
export interface TestFault extends AsyncDisposable {
  /** Removes the fault, and lets held commands run. `await using` calls this method. */
  end(): Promise<void>;
}

/** The result of `record()` of a `TestServer`. */
export interface Recording {
  /** Returns the commands that have been recorded so far. */
  commands(): Promise<string[][]>;
}

/** The methods that apply to a deployment as a whole. */
export type DataControls = Pick<TestServer, 'reset' | 'flush' | 'advance' | 'snapshot' | 'restore'>;
/** The methods that apply to one node. */
export type NodeControls = Omit<
  TestServer,
  keyof DataControls | 'url' | 'port' | 'tlsPort' | 'httpPort' | 'caFile'
>;

/** The result of `spawnServer` and `joinServer`. */
export interface SpawnedServer extends TestServer, AsyncDisposable {
  /** Shuts the server down; a shared one only if no other process uses it. `await using` calls this method. */
  close(): Promise<void>;
}

/** One node of a spawned cluster, group or Sentinel deployment. */
export interface SpawnedNode extends Omit<TestServer, keyof DataControls> {
  readonly name: string;
  readonly host: string;
  /** The URL of its `synchronous-port`, or ''. */
  readonly groupUrl: string;
  status(): Promise<Pick<RespdNode, 'role' | 'state'>>;
}

/** The members that the handles to clusters, groups and Sentinels share. They behave as those of `RespdCluster`. */
export interface TestDeployment extends DataControls {
  readonly nodes: readonly SpawnedNode[];
  /** The seed addresses for a client: all nodes of a cluster or group, or the Sentinels. */
  readonly addresses: { host: string; port: number }[];
  cut(some: readonly SpawnedNode[], others?: readonly SpawnedNode[]): Promise<void>;
  heal(): Promise<void>;
  settled(timeoutMs?: number): Promise<void>;
}

/** The result of `currentCluster`. */
export interface TestCluster extends TestDeployment {
  masterOf(key: string): Promise<SpawnedNode>;
  /** @returns the new master */
  failover(master: SpawnedNode): Promise<SpawnedNode>;
  openSlot(key: string, target?: SpawnedNode): Promise<SlotMove>;
}

/** The result of `currentSentinels`. */
export interface TestSentinels extends TestDeployment {
  /** The master name that clients ask the Sentinels for. */
  readonly name: string;
  master(): Promise<SpawnedNode>;
  /** @returns the new master */
  failover(): Promise<SpawnedNode>;
}

/** The result of `currentGroup`. Sentinel clients take its members as their Sentinels. */
export interface TestGroup extends TestSentinels {
  /** The URL for clients, which keeps working whichever single member is killed. */
  readonly url: string;
  /** The port of `url`. */
  readonly port: number;
}

/** A deployment that its handle has started, and can close. */
export interface SpawnedDeployment extends TestDeployment, AsyncDisposable {
  close(): Promise<void>;
}

/** The result of `spawnCluster`. */
export interface SpawnedCluster extends TestCluster, SpawnedDeployment {}

/** The result of `spawnGroup`. */
export interface SpawnedGroup extends TestGroup, SpawnedDeployment {}

/** The result of `spawnSentinels`. */
export interface SpawnedSentinels extends TestSentinels, SpawnedDeployment {}
