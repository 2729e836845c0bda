/** Tells Redis's cluster mode, with one database, from Valkey's `cluster-databases`. */
import type { Call } from '../server/api/call.js';

/** Whether SELECT, MOVE and COPY must reject other databases with Redis's cluster mode errors. */
export function isSingleDatabaseCluster({ keyspace, server }: Call): boolean {
  return server.config.values['cluster-enabled'] && keyspace.databases.length === 1;
}
