/** What createCluster and createSentinels take and give back, as a program sees it. */
import type { CreateServerOptions } from '../own-options.js';
import type { RespdServer } from '../server-types.js';

/** Those of createServer hold for each node, but for the ones about files. A port is the first of a row. */
export interface CreateClusterOptions extends CreateServerOptions {
  /** By default 3. */
  masters?: number;
  /** Of each master; by default 1, or 0 if there is one master. */
  replicas?: number;
}

/** Those of createServer hold for the master and its replicas, but for the ones about files. */
export interface CreateSentinelsOptions extends CreateServerOptions {
  /** By which clients ask for the master; by default 'mymaster'. */
  name?: string;
  /** By default 3. */
  sentinels?: number;
  /** By default 2. */
  replicas?: number;
  /** By default more than half of the Sentinels. */
  quorum?: number;
  /** By default 1,000. */
  'down-after-milliseconds'?: number;
}

export interface RespdNode {
  /** As in the log: `node 1`, `sentinel 2`. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** What it takes itself for. */
  readonly role: 'master' | 'replica' | 'sentinel';
  readonly state: 'running' | 'paused' | 'killed';
  /** Another one after each restart. */
  readonly server: RespdServer;
}

/** With a manual clock, whatever has to wait for the nodes moves the clock as far as they need. */
export interface RespdDeployment extends AsyncDisposable {
  readonly nodes: readonly RespdNode[];
  /** What a client begins with: the nodes of a cluster, or the Sentinels. */
  readonly addresses: { host: string; port: number }[];
  /** Its connections end and its ports close. */
  kill(node: RespdNode): Promise<void>;
  /** Kills it if it runs, and starts it with the ports, the identity and the data that it had. */
  restart(node: RespdNode): Promise<void>;
  /** It keeps its connections and answers nobody, like a process that was stopped. */
  pause(node: RespdNode): Promise<void>;
  resume(node: RespdNode): Promise<void>;
  /** Nothing passes between these nodes and the others, by default all others. Clients reach both sides. */
  cut(some: readonly RespdNode[], others?: readonly RespdNode[]): Promise<void>;
  /** Ends all cuts. */
  heal(): Promise<void>;
  /**
   * Resolves when the nodes that run, on the larger side of any cut, agree on who is master, and replicas follow.
   * @throws Error after `timeoutMs` of real time, by default 30,000; it says what is missing
   */
  settled(timeoutMs?: number): Promise<void>;
  /** Moves the manual clocks of all nodes on. They talk to each other meanwhile. */
  advance(ms: number): Promise<void>;
  /** Removes all keys. */
  flush(): void;
  /** `await using` calls it. */
  close(): Promise<void>;
}

export interface RespdCluster extends RespdDeployment {
  /** Who has slots now, in their order. */
  readonly masters: readonly RespdNode[];
  masterOf(key: string): RespdNode;
  replicasOf(master: RespdNode): RespdNode[];
  /** A replica takes this master's place. @returns that replica, when all is settled */
  failover(master: RespdNode): Promise<RespdNode>;
  /** Begins to move the slot of a key, by default to the next master, and leaves it halfway. */
  openSlot(key: string, target?: RespdNode): Promise<SlotMove>;
}

export interface SlotMove {
  /** Clients get ASK for these keys, and TRYAGAIN for a command that names others of the slot with them. */
  move(...keys: string[]): Promise<void>;
  /** Moves the other keys and the slot itself. Clients get MOVED. */
  finish(): Promise<void>;
}

export interface RespdSentinels extends RespdDeployment {
  readonly name: string;
  readonly sentinels: readonly RespdNode[];
  /** Whom the Sentinels name now. */
  readonly master: RespdNode;
  readonly replicas: readonly RespdNode[];
  /** A replica takes the master's place. @returns that replica, when all is settled */
  failover(): Promise<RespdNode>;
}
