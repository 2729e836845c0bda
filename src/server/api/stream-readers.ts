/**
 * What the stream commands tell a server with test controls, whose time can stand still or go back
 * (library/helpers/stream-readers.ts).
 */
import type { StreamId } from '../../keyspace/stream/stream-id.js';
import type { Args } from '../../resp/args.js';
import type { ClientApi } from './client.js';
import type { Clock } from './clock.js';
import type { Config } from './config.js';

/** The part of a `Call` that matters here. */
export interface StreamCall {
  readonly args: Args;
  readonly client: ClientApi;
  readonly server: { readonly clock: Clock; readonly config: Config };
  readonly db: { readonly index: number };
  /** Unix ms. */
  readonly now: number;
}

export interface StreamReadersApi {
  /**
   * Notes that the client reads the stream in argument `key`.
   * @param after the ID after which it reads
   * @param lastId the last ID of the stream, if the stream exists
   * @param blocks whether the client is prepared to wait for new entries
   */
  noteRead(
    call: StreamCall,
    key: number,
    after: StreamId,
    lastId: StreamId | undefined,
    blocks: boolean,
  ): void;
  /** Notes that the client's connection has closed. */
  forget(client: ClientApi): void;
  /** Raises a generated ID above the positions of all readers of the stream in argument `key`. */
  raiseAboveReaders(call: StreamCall, key: number, id: StreamId): void;
}
