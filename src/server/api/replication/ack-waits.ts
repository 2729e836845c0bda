/** The interface of WAIT and WAITAOF: waiting until a client's writes are replicated or fsynced. */
import type { ClientApi } from '../client.js';

/** What WAITAOF waits for. */
export interface AwaitedSync {
  /** 1 to wait for the local AOF fsync of the client's writes, otherwise 0. */
  readonly local: number;
  /** The number of replicas that must have fsynced them. */
  readonly replicas: number;
  /** Monotonic time; 0 for no timeout. */
  readonly deadlineMs: number;
}

export interface AckWaitsApi {
  /** The number of replicas that have acknowledged all of this client's writes. */
  acked(client: ClientApi): number;
  /**
   * The number of replicas that have fsynced them. `syncedHere` is 1 if this server has, else 0.
   */
  synced(client: ClientApi): number;
  syncedHere(client: ClientApi): number;
  /**
   * Blocks the client until enough replicas have acknowledged, then replies with `acked`.
   * @param deadlineMs monotonic time; 0 for no timeout
   */
  awaitAcks(client: ClientApi, replicas: number, deadlineMs: number): void;
  /** Like `awaitAcks`, with another condition than a number, and without a timeout. */
  awaitCondition(client: ClientApi, isDone: () => boolean): void;
  /**
   * Blocks the client until all online replicas have acknowledged `offset`, then calls `run` and
   * replies with OK or its ReplyError. At the deadline it replies with NOREPLICAS instead.
   */
  runWhenAcked(client: ClientApi, offset: number, deadlineMs: number, run: () => void): void;
  /** Blocks the client until `wanted` is met, then replies with `syncedHere` and `synced`. */
  awaitSync(client: ClientApi, wanted: AwaitedSync): void;
}
