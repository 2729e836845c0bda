/** The servers that follow this one, as commands see them. */
import { ReplyError } from '../../resp/reply-error.js';
import type { ClientApi } from './client.js';

/** Who is still to be sent replies can't become a replica: they would be taken for a part of the stream. */
export const PENDING_OUTPUT = new ReplyError('ERR SYNC and PSYNC are invalid with pending output');

/** What a replica says of itself before it asks for the stream: REPLCONF. */
export interface ReplicaOptions {
  /** Where it can be reached: the port it listens on, and its address if that isn't the socket's. */
  port: number;
  address: string;
  readonly capabilities: {
    /** It can take a snapshot whose length is not known in advance. */
    eof: boolean;
    /** It knows that a history can go on under another id. */
    psync2: boolean;
    /** It reads every RDB version, whatever `version` says. */
    respd: boolean;
  };
  /** '' if it doesn't say: only Valkey and respd do. */
  version: string;
  /** It wants the snapshot, and not what comes after. */
  rdbOnly: boolean;
  /** Of the snapshot it wants functions alone, or nothing; undefined: all. */
  filter: 'functions' | 'nothing' | undefined;
}

/**
 * How far a replica is: it waits for a snapshot, is sent one as a file, or follows the stream. While a
 * snapshot is sent as it is made, it counts as waiting.
 */
export type ReplicaState = 'wait_bgsave' | 'send_bulk' | 'online';

export interface ReplicaFacts {
  readonly ip: string;
  readonly port: number;
  readonly state: ReplicaState;
  /** Up to where it has said to have the stream; 0: it has said nothing. */
  readonly ackedOffset: number;
  /** Since it has last said so, in seconds; 0 unless online. */
  readonly lagSeconds: number;
}

export interface ReplicasApi {
  readonly count: number;
  /** In the order in which they came. */
  facts(): readonly ReplicaFacts[];
  /** What the client has said of itself, for REPLCONF to change. */
  optionsOf(client: ClientApi): ReplicaOptions;
  /** Makes the client a replica that begins with all data. @throws ReplyError if that can't be */
  sync(client: ClientApi): void;
  /**
   * Makes the client a replica that has the history `id` up to and without the byte `offset`: it gets
   * the rest if that is there, else all data.
   * @throws ReplyError if that can't be
   */
  resync(client: ClientApi, id: string, offset: number): void;
  /** A replica says up to where it has the stream, and has it on disk. Others' words count nothing. */
  acknowledge(client: ClientApi, offset: number, syncedOffset: number | undefined): void;
}
