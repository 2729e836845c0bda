/**
 * The interface for transactions: MULTI, EXEC, DISCARD, WATCH, UNWATCH.
 *
 * Source: https://redis.io/docs/latest/develop/interact/transactions/
 */
import type { Database } from '../../keyspace/database.js';
import type { ClientApi } from './client.js';

export interface TransactionsApi {
  /** MULTI: starts queuing the client's commands. @throws ReplyError inside a transaction */
  begin(client: ClientApi): void;
  /**
   * EXEC: runs the queued commands and replies.
   * @param conditions whether they may run; asked only if nothing else prevents it
   * @throws ReplyError outside a transaction
   */
  execute(client: ClientApi, conditions?: () => boolean): void;
  /** DISCARD: drops the queue and unwatches all keys. @throws ReplyError outside a transaction */
  discard(client: ClientApi): void;
  /** Like `discard`, but also allowed outside a transaction. */
  reset(client: ClientApi): void;
  /**
   * WATCH: makes the client's next EXEC fail if this key changes first.
   * @param isExpired whether the key has expired but is not deleted yet
   * @throws ReplyError inside a transaction
   */
  watch(client: ClientApi, db: Database, key: Uint8Array, isExpired: boolean): void;
  unwatch(client: ClientApi): void;
}
