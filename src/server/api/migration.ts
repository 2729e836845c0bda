/** The interface of MIGRATE: sending keys to another server. */
import type { WaitingCall } from './blocking.js';

export interface MigrationTarget {
  readonly host: string;
  readonly port: number;
  readonly database: number;
  /** The arguments for AUTH; if empty, no AUTH is sent. */
  readonly credentials: readonly Uint8Array[];
  /** The maximum idle time of the connection, in ms. */
  readonly timeoutMs: number;
}

export interface MigratedKeys {
  /** Entries of the command's database. */
  readonly entries: readonly number[];
  /** Whether their payloads keep links to other keys, such as compaction rules. */
  readonly keepsLinks: boolean;
  /** Whether they replace existing keys on the target. */
  readonly replaces: boolean;
}

export interface MigrationResult {
  /**
   * For each key, whether the target accepted it. Shorter than the key list if the connection
   * failed.
   */
  readonly accepted: readonly boolean[];
  /** The target's first error reply. */
  readonly error: string | undefined;
  /** The I/O operation that failed, if any. */
  readonly failure: LinkFailure | undefined;
}

export type LinkFailure = 'connect' | 'write' | 'read';

export interface MigrationApi {
  /** The number of cached connections. */
  readonly linkCount: number;
  /**
   * Sends keys to another server. This client and all writers wait meanwhile.
   * @param finish completes the command and replies once the result is known, with `call` restored
   */
  send(
    call: WaitingCall,
    target: MigrationTarget,
    keys: MigratedKeys,
    finish: (result: MigrationResult) => void,
  ): void;
}
