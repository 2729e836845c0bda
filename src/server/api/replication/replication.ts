/** The replication interface for commands. */

import type { GroupRecord } from '../../../formats/group-record.js';
import type { Args } from '../../../resp/args.js';
import type { MasterAddress } from '../../config/types/list.js';
import type { ClientApi } from '../client.js';
import type { AckWaitsApi } from './ack-waits.js';
import type { FailoverApi } from './failover.js';
import type { ReplicasApi } from './replicas.js';

/** Sentinels subscribe to this channel on each server that they monitor. */
export const HELLO_CHANNEL = '__sentinel__:hello';
/** How the name of that subscriber begins if the Sentinel is a respd. */
export const OWN_SENTINEL_PREFIX = 'sentinel-respd-';
/** Sentinels, and the members of a group that elects, announce a new master on this channel. */
export const SWITCH_CHANNEL = '+switch-master';
/** They announce each of its replicas here. node-redis listens to this, and not to the switch. */
export const REPLICA_CHANNEL = '+slave';

/**
 * A position in a replication history. RDB files store one, so that a partial resync can follow a
 * load.
 */
export interface StreamPosition {
  /** The replication ID: 40 hexadecimal digits. */
  readonly id: string;
  /** The replication offset of the dataset. */
  readonly offset: number;
  /** The database selected in the stream at this position. */
  readonly db: number;
}

/** Receives the replication state found in the files loaded at startup. */
export interface LoadedHistory {
  /** What is loaded: the AOF, or an RDB file whose save began at this Unix time, if it says so. */
  source: 'aof' | { readonly rdbMs: number } | undefined;
  /** The last record of a synchronous group in the files. */
  group: GroupRecord | undefined;
  /** Reports a damaged file of the AOF, before it is repaired. @returns why the load must fail instead */
  onDamage(): string | undefined;
  /** Whether expired keys are loaded. A replica keeps them until its master deletes them. */
  readonly keepsExpired: boolean;
  /** Reports the position of the loaded data, not counting the keys reported to `lacks`. */
  isAt(position: StreamPosition): void;
  /** Reports an expired key that was skipped. Must be called after `isAt`. */
  lacks(db: number, key: Uint8Array): void;
}

export type { MasterAddress };

/** What a member of a synchronous group follows while that has no master. Sentinel writes an unknown one so. */
export const NO_MASTER: MasterAddress = { host: '?', port: 0 };

/** The state of the link to the master, as ROLE names it. */
export type LinkState = 'connect' | 'connecting' | 'handshake' | 'sync' | 'connected';

export interface ReplicationApi {
  /** Whether this server is a replica. */
  readonly isReplica: boolean;
  /** Whether it may not change its data: it is a replica, or a group's master without a term. */
  readonly isPassive: boolean;
  /** Whether it is a member of a synchronous group, and whether that elects its master. */
  readonly isMember: boolean;
  readonly elects: boolean;
  readonly replicas: ReplicasApi;
  readonly waits: AckWaitsApi;
  readonly failover: FailoverApi;
  /** DEBUG REPLICATE: sends a command to the replicas without running it here. */
  tellReplicas(request: Args): void;
  /** REPLCONF check-history. @returns the status reply */
  checkHistory(client: ClientApi, text: string): string;
  /** REPLCONF group-join, which replies later, and REPLCONF group-fetch. @throws ReplyError */
  joinGroup(client: ClientApi, text: string): void;
  allowFetch(client: ClientApi, text: string): void;
  /** REPLCONF group-watch and group-forward, which take the connection over and reply later. @throws ReplyError */
  addWatcher(client: ClientApi, text: string): void;
  addForwarded(client: ClientApi, text: string): void;
  /** Called after a CONFIG REWRITE. */
  configRewritten(): void;
  /** DEBUG CHANGE-REPL-ID: generates a new replication ID. */
  changeId(): void;
  /** This server's master; undefined if it is not a replica. */
  readonly master: (MasterAddress & { readonly state: LinkState }) | undefined;
  /** The replication offset of the dataset. */
  readonly offset: number;
  /** REPLICAOF host port. The current data is kept until the master's has arrived. */
  follow(master: MasterAddress): void;
  /** REPLICAOF NO ONE: promotes this server, keeping its data. */
  lead(): void;
  /**
   * PSYNC FAILOVER: the master, whose replication ID is `id`, asks this replica to take over.
   * @throws ReplyError if this server is not a replica or has a different history
   */
  takeOver(id: string): void;
}
