/** The master's interface to its replicas: REPLCONF, SYNC and PSYNC. */
import { ReplyError } from '../../../resp/reply-error.js';
import type { ClientApi } from '../client.js';

/**
 * A client with pending replies cannot become a replica: it would read them as part of the stream.
 */
export const PENDING_OUTPUT = new ReplyError('ERR SYNC and PSYNC are invalid with pending output');

/** The options that a replica announces with REPLCONF before it syncs. */
export interface ReplicaOptions {
  /** Its listening port. `address` is set if it differs from the socket's. */
  port: number;
  address: string;
  readonly capabilities: {
    /** It accepts an RDB stream of unknown length (diskless sync). */
    eof: boolean;
    /** It supports a partial resync across a change of replication ID. */
    psync2: boolean;
    /** It reads every RDB version, whatever `version` says. */
    respd: boolean;
  };
  /** Empty unless announced; only Valkey and respd announce it. */
  version: string;
  /** Its cluster node ID. Empty unless announced; only Valkey 9 and respd announce it. */
  nodeId: string;
  /** It wants only the RDB snapshot, not the command stream. */
  rdbOnly: boolean;
  /** Limits the snapshot to the functions or to nothing; undefined for everything. */
  filter: 'functions' | 'nothing' | undefined;
}

/**
 * A replica's state: waiting for a snapshot, receiving an RDB file, or following the stream. It
 * stays in `wait_bgsave` during a diskless sync.
 */
export type ReplicaState = 'wait_bgsave' | 'send_bulk' | 'online';

export interface ReplicaFacts {
  readonly ip: string;
  readonly port: number;
  /** As in `ReplicaOptions`. */
  readonly nodeId: string;
  readonly state: ReplicaState;
  /** The last offset that it acknowledged; 0 if none. */
  readonly ackedOffset: number;
  /** Seconds since its last acknowledgement; 0 unless online. */
  readonly lagSeconds: number;
}

export interface ReplicasApi {
  readonly count: number;
  /** Whether any of them is Valkey 9 or later. */
  readonly hasValkey9: boolean;
  /** In connection order. */
  facts(): readonly ReplicaFacts[];
  /** The client's announced options, for REPLCONF to modify. */
  optionsOf(client: ClientApi): ReplicaOptions;
  /**
   * SYNC: makes the client a replica with a full sync. @throws ReplyError if that is not possible
   */
  sync(client: ClientApi): void;
  /**
   * PSYNC: makes the client a replica that has the history `id` up to, but excluding, the byte at
   * `offset`. It gets a partial resync if the backlog allows, otherwise a full sync.
   * @throws ReplyError if that is not possible
   */
  resync(client: ClientApi, id: string, offset: number): void;
  /** REPLCONF ACK: records a replica's processed and fsynced offsets. Ignored for other clients. */
  acknowledge(client: ClientApi, offset: number, syncedOffset: number | undefined): void;
}
