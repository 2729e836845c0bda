/** Masters and replicas, as commands see them. */

import type { Args } from '../../resp/args.js';
import type { MasterAddress } from '../config/types/list.js';
import type { AckWaitsApi } from './ack-waits.js';
import type { FailoverApi } from './failover.js';
import type { ReplicasApi } from './replicas.js';

/** A place in a history of changes: what an RDB file says of itself, so that its reader can go on from there. */
export interface StreamPosition {
  /** The history's id: 40 hexadecimal digits. */
  readonly id: string;
  /** Bytes of the stream that the data have behind them. */
  readonly offset: number;
  /** The database that the stream's next command is for, unless it says another. */
  readonly db: number;
}

/** Told at the start of what the files say that are loaded. */
export interface LoadedHistory {
  /** Whether keys that are due come in: a replica's master says when they go. */
  readonly keepsExpired: boolean;
  /** The data are of this place, with all that `lacks` has told and will tell. */
  isAt(position: StreamPosition): void;
  /** A key was expired and is left out. To be called behind `isAt`. */
  lacks(db: number, key: Uint8Array): void;
}

export type { MasterAddress };

/** How far the link to a master is, in ROLE's words. */
export type LinkState = 'connect' | 'connecting' | 'handshake' | 'sync' | 'connected';

export interface ReplicationApi {
  /** Whether this server follows another one. */
  readonly isReplica: boolean;
  readonly replicas: ReplicasApi;
  readonly waits: AckWaitsApi;
  readonly failover: FailoverApi;
  /** Has replicas carry out a command that isn't run here: DEBUG REPLICATE. */
  tellReplicas(request: Args): void;
  /** Names the data's history anew: DEBUG CHANGE-REPL-ID. */
  changeId(): void;
  /** Whom it follows; undefined: nobody. */
  readonly master: (MasterAddress & { readonly state: LinkState }) | undefined;
  /** Bytes of the stream that the data have behind them. */
  readonly offset: number;
  /** Makes it a replica of this server. Its data stay until the master's have come. */
  follow(master: MasterAddress): void;
  /** Makes it a master, with the data that it has. */
  lead(): void;
  /**
   * Its master asks it to take over, at a place in the history `id`.
   * @throws ReplyError if it has no master, or other data
   */
  takeOver(id: string): void;
}
