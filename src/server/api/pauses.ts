/** The interface for pauses: what is paused, for which purpose, and until when. */

/** The reason for a pause. Each purpose has its own, and ending one does not end the others. */
export type PausePurpose =
  /** CLIENT PAUSE */
  | 'client'
  /** A test has paused the whole server. */
  | 'frozen'
  /** The server is shutting down. */
  | 'shutdown'
  /** MIGRATE is sending keys to another server. */
  | 'migration'
  /** Slots are being copied to or from another node. */
  | 'slot export'
  | 'slot import'
  /** A script is suspended. */
  | 'script'
  /** The dataset is loading. */
  | 'loading'
  /** A failover is in progress. */
  | 'failover'
  /** A replica has too much pending output. */
  | 'slow replica'
  /** `import-mode` is on, so the source of the import expires keys. */
  | 'import'
  /** The server is the master of a synchronous group that cannot confirm anything now. */
  | 'group'
  /** The server is a replica, so only its master expires keys. */
  | 'replica';

export interface Pause {
  /**
   * What is paused. Each level includes the ones before it:
   * - `expiry`: expired keys are hidden but not deleted
   * - `eviction`: no key is evicted
   * - `writes`: commands that may write wait, and so does the server's own traffic to replicas
   * - `all`: all commands wait
   */
  readonly waits: 'expiry' | 'eviction' | 'writes' | 'all';
  /** Monotonic time. Without it, the pause lasts until it is ended. */
  readonly untilMs?: number;
}

export interface PausesApi {
  /** Starts a pause. If one exists for this purpose, the later end and the stronger level apply. */
  set(purpose: PausePurpose, pause: Pause): void;
  /** Ends a pause, if there is one. Postponed clients resume at the end of the turn. */
  end(purpose: PausePurpose): void;
  /** Ends a pause, but postponed clients resume only after `release`. */
  lift(purpose: PausePurpose): void;
  /** Retries the postponed commands. Those that are still paused are postponed again. */
  release(): void;
  /** Whether there is a pause for this purpose. */
  has(purpose: PausePurpose): boolean;
  /**
   * @param what `replicas` means stream traffic other than writes, which would advance the offset
   */
  isPaused(what: 'expiry' | 'eviction' | 'writes' | 'replicas'): boolean;
}
