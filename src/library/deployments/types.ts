/** The public types of `createCluster`, `createGroup` and `createSentinels`: their options and results. */
import type { CreateServerOptions } from '../own-options.js';
import type { AdvanceOptions, RespdServer } from '../server-types.js';

/**
 * Options of `createCluster`. The options of `createServer` apply to every node, except those for
 * persistence, `unixsocket`, `replicaof`, `synchronous-group` and `clock: 'date'`. A fixed port is the first
 * of a consecutive range.
 */
export interface CreateClusterOptions extends CreateServerOptions {
  /** The number of masters. Default: 3. */
  masters?: number | undefined;
  /** The number of replicas per master. Default: 1, or 0 if there is only one master. */
  replicas?: number | undefined;
}

/**
 * Options of `createSentinels`. The options of `createServer` apply to the master and its replicas, except
 * those for persistence, `unixsocket`, `replicaof`, `synchronous-group` and `clock: 'date'`.
 */
export interface CreateSentinelsOptions extends CreateServerOptions {
  /** The master name that clients ask the Sentinels for. Default: 'mymaster'. */
  name?: string | undefined;
  /** The number of Sentinels. Default: 3. */
  sentinels?: number | undefined;
  /** The number of replicas. Default: 2. */
  replicas?: number | undefined;
  /** The number of Sentinels that must agree that the master is down (ODOWN). Default: a majority. */
  quorum?: number | undefined;
  /** The time without a valid reply after which a Sentinel marks a node SDOWN. Default: 1,000. */
  'down-after-milliseconds'?: number | undefined;
  /**
   * Whether the master and its first two replicas form a synchronous group, which loses no acknowledged
   * write. `synchronous-timeout` then defaults to `down-after-milliseconds`. Default: false.
   */
  synchronous?: boolean | undefined;
}

/**
 * Options of `createGroup`. The options of `createServer` apply to every member, except those for persistence,
 * `unixsocket`, `replicaof`, `synchronous-members`, `synchronous-group` and `clock: 'date'`. A fixed `port` is
 * that of the group's `url`, and the members have the next three.
 */
export interface CreateGroupOptions extends CreateServerOptions {
  /** The master name that Sentinel clients ask for. Default: 'mymaster'. */
  name?: string | undefined;
}

/** One node of a cluster, group or Sentinel deployment. */
export interface RespdNode {
  /** The prefix of the node's log lines, such as `node 1` or `sentinel 2`. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** The role that the node itself believes it has. During a partition, other nodes may disagree. */
  readonly role: 'master' | 'replica' | 'sentinel';
  readonly state: 'running' | 'paused' | 'killed';
  /** The node's server. The object stays the same across restarts. */
  readonly server: RespdServer;
}

/**
 * The members that clusters, groups and Sentinel deployments share. With a manual clock, methods that wait for
 * the nodes advance the clock as far as needed.
 */
export interface RespdDeployment extends AsyncDisposable {
  /** All nodes, including Sentinels and killed nodes. */
  readonly nodes: readonly RespdNode[];
  /** The seed addresses for a client: all nodes of a cluster or group, or the Sentinels. */
  readonly addresses: { host: string; port: number }[];
  /** Stops the node. Its connections and ports close. */
  kill(node: RespdNode): Promise<void>;
  /** Kills the node if it is running, and starts it again with the same ports, identity and data. */
  restart(node: RespdNode): Promise<void>;
  /**
   * Freezes the node, as SIGSTOP would. Its connections stay open, but it answers neither clients nor other
   * nodes.
   */
  pause(node: RespdNode): Promise<void>;
  /** Resumes a paused node. */
  resume(node: RespdNode): Promise<void>;
  /**
   * Creates a network partition between `some` and `others`. Clients still reach both sides.
   * @param others default: all remaining nodes
   */
  cut(some: readonly RespdNode[], others?: readonly RespdNode[]): Promise<void>;
  /** Removes all partitions. */
  heal(): Promise<void>;
  /**
   * Resolves when the running nodes on the larger side of any partition agree on the masters, and the
   * replicas are connected to them. A synchronous group must also serve.
   * @param timeoutMs in real time; default: 30,000
   * @throws Error on timeout, naming the unmet condition
   */
  settled(timeoutMs?: number): Promise<void>;
  /**
   * Moves the clocks of all nodes forward in steps, so that the nodes exchange heartbeats meanwhile.
   * @throws RangeError unless `ms` is a non-negative number
   */
  advance(ms: number): Promise<void>;
  /** Moves the clocks of all nodes forward, and with `{ moveDate: true }` also `Date` in this thread. */
  advance(ms: number, options: AdvanceOptions | undefined): Promise<void>;
  /**
   * Prepares for the next test: ends all faults, outages, partitions and slot migrations, takes back the jumps
   * of the default clock, and returns to the initial data.
   */
  reset(): Promise<void>;
  /** Deletes all keys on every master that has not been killed. */
  flush(): void;
  /** Stops all nodes. `await using` calls this method. */
  close(): Promise<void>;
}

/** A cluster in this process: the result of `createCluster`. */
export interface RespdCluster extends RespdDeployment {
  /** The nodes that currently own slots, in slot order. */
  readonly masters: readonly RespdNode[];
  /** The master that owns the key's slot. Throws if the slot is unassigned. */
  masterOf(key: string): RespdNode;
  /** The replicas of a master. */
  replicasOf(master: RespdNode): RespdNode[];
  /**
   * Promotes a replica of this master with CLUSTER FAILOVER, which is forced if the master is unreachable.
   * @returns the new master, once the cluster has settled
   * @throws Error if the master has no running replica
   */
  failover(master: RespdNode): Promise<RespdNode>;
  /**
   * Starts migrating the key's slot, and leaves it in the MIGRATING and IMPORTING states.
   * @param target default: the next master
   */
  openSlot(key: string, target?: RespdNode): Promise<SlotMove>;
}

/** A slot migration in progress: the result of `openSlot`. */
export interface SlotMove {
  /**
   * Migrates these keys. Clients then get ASK for them, and TRYAGAIN for a command that names both migrated
   * and remaining keys.
   * @throws RangeError for a key of another slot
   */
  move(...keys: string[]): Promise<void>;
  /** Migrates the remaining keys and assigns the slot to the target. Clients then get MOVED. */
  finish(): Promise<void>;
}

/** A synchronous group that elects its master, in this process: the result of `createGroup`. */
export interface RespdGroup extends RespdDeployment {
  /**
   * The URL for clients, including the `requirepass` password. It leads to the master through a member that is
   * running, so it keeps working whichever single member is killed. `server.groupUrl` of a node names one member.
   */
  readonly url: string;
  /** The port of `url`. */
  readonly port: number;
  /** The master name for Sentinel clients, which take `addresses` as their Sentinels. */
  readonly name: string;
  /** The member that was elected last. */
  readonly master: RespdNode;
  /** The other two members. */
  readonly replicas: readonly RespdNode[];
  /**
   * Has the master hand over to another member. If it is unreachable, waits for the election.
   * @returns the new master, once the group has settled
   * @throws Error if fewer than two members are running and reach each other
   */
  failover(): Promise<RespdNode>;
}

/** A master, its replicas and their Sentinels in this process: the result of `createSentinels`. */
export interface RespdSentinels extends RespdDeployment {
  /** The master name that clients ask the Sentinels for. */
  readonly name: string;
  readonly sentinels: readonly RespdNode[];
  /** The node that the Sentinels currently report as the master. */
  readonly master: RespdNode;
  /** All data nodes other than `master`. */
  readonly replicas: readonly RespdNode[];
  /**
   * Has a Sentinel promote a replica. The failover is forced if the master is unreachable.
   * @returns the new master, once the deployment has settled
   * @throws Error if no Sentinel is running
   */
  failover(): Promise<RespdNode>;
}
