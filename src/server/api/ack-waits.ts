/** Waiting until what a client has written is elsewhere, or on disks: WAIT and WAITAOF. */
import type { ClientApi } from './client.js';

/** What WAITAOF waits for. */
export interface AwaitedSync {
  /** 1: the client's writes on the disk of this server; 0: not that. */
  readonly local: number;
  /** … and on the disks of so many replicas. */
  readonly replicas: number;
  /** By the monotonic clock; 0: waits for ever. */
  readonly deadlineMs: number;
}

export interface AckWaitsApi {
  /** How many replicas have all that this client's commands have changed. */
  acked(client: ClientApi): number;
  /** On the disks of how many replicas that is; and whether it is on this server's, 1 or 0. */
  synced(client: ClientApi): number;
  syncedHere(client: ClientApi): number;
  /** Has the client wait for so many replicas; it is answered with `acked`. @param deadlineMs as above */
  awaitAcks(client: ClientApi, replicas: number, deadlineMs: number): void;
  /** Has the client wait; it is answered with `syncedHere` and `synced`. */
  awaitSync(client: ClientApi, wanted: AwaitedSync): void;
}
