/** Pauses: what has to wait, why, and until when. */

/** Who has others wait; each has its own pause, and one doesn't end another's. */
export type PausePurpose =
  /** CLIENT PAUSE */
  | 'client'
  /** The server is about to end. */
  | 'shutdown'
  /** Keys are on their way to another server. */
  | 'migration'
  /** Slots are being copied to another node, or from one. */
  | 'slot export'
  | 'slot import'
  /** A script was left halfway through. */
  | 'script'
  /** Data are being loaded. */
  | 'loading'
  /** A replica is about to take over. */
  | 'failover'
  /** Too much waits for a replica. */
  | 'slow replica'
  /** The server is a replica: its master says what has expired. */
  | 'replica';

export interface Pause {
  /**
   * What has to wait, each with all before it: keys that are due stay, unseen; nothing is evicted;
   * commands that may write wait, and so does what replicas are told of themselves; all commands wait.
   */
  readonly waits: 'expiry' | 'eviction' | 'writes' | 'all';
  /** By the monotonic clock; without it, until it is ended. */
  readonly untilMs?: number;
}

export interface PausesApi {
  /** Of two pauses for the same purpose, the later end and the stronger kind hold. */
  set(purpose: PausePurpose, pause: Pause): void;
  /** Ends a pause, if there is one: whoever has waited goes on at the end of the turn. */
  end(purpose: PausePurpose): void;
  /** Ends a pause, but whoever has waited goes on only with `release`. */
  lift(purpose: PausePurpose): void;
  /** Has commands that wait come again; those that still have to will wait again. */
  release(): void;
  /** Whether there is a pause for this purpose. */
  has(purpose: PausePurpose): boolean;
  /** @param what `replicas`: what they are told beside changes, so that their offset stands still */
  isPaused(what: 'expiry' | 'eviction' | 'writes' | 'replicas'): boolean;
}
