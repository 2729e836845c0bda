/** The requests and replies about the session, the console and the state of the server. */
import type { DatabaseRequest, Shown } from './common.js';

export interface SessionInfo {
  needsLogin: false;
  user: string;
  isLoggedIn: boolean;
  mayWrite: boolean;
  mode: 'standalone' | 'cluster' | 'sentinel';
  version: string;
  redisVersion: string;
}

export type SessionReply = SessionInfo | { needsLogin: true; user: null; isLoggedIn: false };

/** An argument in base64url. */
export interface KeyWord {
  key: string;
}

/** A command, as a line in redis-cli's quoting or as words. */
export type CommandRequest = DatabaseRequest & ({ line: string } | { words: (string | KeyWord)[] });

export interface CommandReply {
  text: string;
  isError: boolean;
}

export interface CommandHint {
  /** The arguments that may still follow. */
  hint: string;
  /** The line's last word, and what may replace it. */
  begun: string;
  completions: string[];
}

/** INFO by section and field. */
export type Info = Record<string, Record<string, string>>;

export interface Overview {
  info: Info;
  /** Null outside a cluster, or if the user may not run CLUSTER NODES. */
  nodes: ClusterFacts | null;
  /** The number of the server's clients that are web UI sessions. */
  ownClients: number;
  history: HistorySample[];
}

/** The replies of CLUSTER NODES and CLUSTER EXPLAIN. */
export interface ClusterFacts {
  nodes: string;
  explanation: string[];
}

/** One sample: the statistics of one second. */
export interface HistorySample {
  /** Monotonic time in milliseconds. */
  time: number;
  commandsPerSecond: number;
  /** CPU usage as a fraction of one core; can exceed 1. */
  cpu: number;
  /** Mean command execution time, in microseconds. */
  usecPerCommand: number;
  usedBytes: number;
  residentBytes: number;
  /** The fraction of key lookups that were hits; null if there were no lookups. */
  hitRate: number | null;
  clients: number;
  inBytesPerSecond: number;
  outBytesPerSecond: number;
}

export interface ClusterKeys {
  /** Null if a master is missing. */
  keys: number | null;
  problems: string[];
}

export interface DatabaseListing {
  /** The number of keys by database, for those that hold any. */
  counts: Record<string, number>;
  /** One for each master that is missing from the counts. */
  problems: string[];
}

export interface SlowLogEntry {
  id: number;
  /** In Unix seconds. */
  time: number;
  usec: number;
  command: Shown[];
  address: string;
  name: string;
}

export interface ClusterSlowLog {
  /** The newest first. `node` is an address, which is empty outside a cluster. */
  entries: (SlowLogEntry & { node: string })[];
  /** One for each node whose entries are missing. */
  problems: string[];
}

/** A node with its figures, or with the reason that it gave none. */
export interface NodeStatus {
  id: string;
  address: string;
  isLocal: boolean;
  isReplica: boolean;
  masterId: string | undefined;
  slotCount: number;
  figures: NodeFigures | undefined;
  problem: string | undefined;
}

export interface NodeFigures {
  usedBytes: number;
  /** 0 without a limit. */
  maxBytes: number;
  commandsPerSecond: number;
  /** The CPU time used until `timeSeconds` on the node's clock. */
  cpuSeconds: number;
  timeSeconds: number;
  clients: number;
  keys: number;
  /** The state of a replica's link to its master. */
  link: 'up' | 'down' | 'syncing' | undefined;
  /** Known only while that link is up, and the master answers too. */
  lagBytes: number | undefined;
}
