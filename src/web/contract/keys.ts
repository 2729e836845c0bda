/** The requests and replies that scan the keyspace, one slice per request. */
import type { DatabaseRequest, Named, PageRequest, Shown } from './common.js';

/** A key must meet all conditions. */
export interface FilterRequest extends DatabaseRequest {
  /** A glob pattern. */
  match?: string;
  /** In base64url. */
  prefix?: string;
  /** A reply of TYPE. */
  type?: string;
}

export type ScanRequest = FilterRequest & PageRequest;

export interface LevelRequest extends ScanRequest {
  /** The text at which names are split. The default is a colon; if empty, they are not split. */
  delimiter?: string;
}

export interface Slice {
  /** `0` after the last slice. */
  cursor: string;
  /** About how many keys the slice has examined, whether they match or not. */
  scanned: number;
  /** In the first slice: the number of keys to examine, if the user may run DBSIZE. */
  total?: number;
  /** In the last slice: the reasons that the result may be inexact. */
  warning?: string;
}

export interface ListedKey extends Named {
  type: string;
  ttlMs: number | null;
}

/** Each figure is null if the user may not ask for it, or the eviction policy does not keep it. */
export interface KeyUsage {
  bytes: number | null;
  frequency: number | null;
  idleSeconds: number | null;
}

/** `node` is the address of the key's master, in a cluster. */
export type SampledKey = ListedKey & KeyUsage & { node: string | undefined };

/** The keys below a prefix: in total, and for each branch of the next level. */
export interface PrefixCounts {
  count: number;
  bytes: number;
  /** The prefixes are in latin1: one character per byte. */
  branches: [prefix: string, count: number, bytes: number][];
}

export interface SizedKey {
  /** In base64url. */
  key: string;
  bytes: number;
}

export interface DeletionResult {
  deleted: number;
  /** The number of keys that the ACL rules protect, and the first of their names. */
  refused: number;
  refusedNames: Shown[];
  /** Whether matching keys were left because of the limit. */
  isOverLimit: boolean;
}

/** An export is complete only if its last event has `isComplete`. */
export interface ExportEvent {
  /** The number of keys so far. */
  exported: number;
  /** The next part of the file. */
  text?: string;
  isComplete?: true;
  /** With `isComplete`: what the file may lack nonetheless. */
  warning?: string | undefined;
  error?: string;
}

export interface ImportResult {
  imported: number;
  /** Keys that exist, and were left alone. */
  skipped: number;
  failed: number;
  /** The first skipped keys, and the first failed ones with their errors. */
  skippedKeys: string[];
  failures: string[];
  /** The keys, imported or not, that the server has evicted meanwhile. Absent if there are none. */
  evicted?: number;
  /** The reason that the import ended early. */
  error?: string;
}
