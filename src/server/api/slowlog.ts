/** The slow log interface for commands. */

export interface SlowLogEntry {
  /** Increases from 0 for the server's lifetime; SLOWLOG RESET does not reset it. */
  readonly id: number;
  /** When the entry was recorded, Unix seconds. */
  readonly timeSec: number;
  /** Microseconds, or bytes in COMMANDLOG's lists of large requests and replies. */
  readonly cost: number;
  /** The request, truncated if long, with secrets redacted. */
  readonly args: readonly Uint8Array[];
  readonly addr: string;
  /** The client's name, '' if it has none. */
  readonly clientName: string;
}

export interface SlowLogApi {
  readonly length: number;
  /** Up to `count` entries, newest first. */
  newest(count: number): readonly SlowLogEntry[];
  reset(): void;
}
