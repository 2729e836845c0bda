/**
 * Transactions, as commands see them: MULTI, EXEC, DISCARD, WATCH, UNWATCH.
 *
 * Source: https://redis.io/docs/latest/develop/interact/transactions/
 */
import type { Database } from '../../keyspace/database.js';
import type { ClientApi } from './client.js';

export interface TransactionsApi {
  /** Begins to queue the client's commands. @throws ReplyError inside a transaction */
  begin(client: ClientApi): void;
  /** Runs what is queued, and writes the reply. @throws ReplyError outside of a transaction */
  execute(client: ClientApi): void;
  /** Forgets what is queued and watched. @throws ReplyError outside of a transaction */
  discard(client: ClientApi): void;
  /** As `discard`, inside of a transaction or not. */
  reset(client: ClientApi): void;
  /**
   * Has the client's transaction fail if this key is changed before it is executed.
   * @param isExpired whether the key is due and only still there
   * @throws ReplyError inside a transaction
   */
  watch(client: ClientApi, db: Database, key: Uint8Array, isExpired: boolean): void;
  unwatch(client: ClientApi): void;
}
