/**
 * Decides between a partial resync and a full sync. `PSYNC id offset` is accepted if both of these
 * hold:
 * - `id` is the current replication ID, or is the secondary ID and `offset` is not past its end.
 * - `offset` is in the backlog.
 *
 * Both servers then have the same data up to `offset`, and the replica lacks only the stream from
 * there on.
 * Source: `masterTryPartialResynchronization` in Redis 7.2's replication.c.
 */
import { type History, NO_ID } from '../history.js';
import type { ReplicationStream } from '../stream/stream.js';

/** The ID in `PSYNC ? -1`, sent by a replica that has no replication history. */
const ASKS_FOR_ALL = '?';

/** Why a replica needs a full sync. */
export type FullSyncReason = 'it asks for all' | 'another history' | 'left the history' | 'too old';

/** @returns undefined if a partial resync from `offset` is possible */
export function whyFullSync(
  stream: ReplicationStream,
  askedId: string,
  offset: number,
): FullSyncReason | undefined {
  const { history } = stream;
  const id = askedId.toLowerCase();
  if (id !== history.id) {
    if (id.startsWith(ASKS_FOR_ALL)) return 'it asks for all';
    if (id !== history.id2 || id === NO_ID) return 'another history';
    if (offset > history.end2) return 'left the history';
  }
  return stream.isOpen && stream.backlog.has(offset) ? undefined : 'too old';
}

/**
 * The log message for `reason`. It matches Redis's, which tools depend on. @param name the
 * replica's address
 */
export function describeFullSync(
  reason: FullSyncReason,
  history: History,
  name: string,
  id: string,
  offset: number,
): string {
  const refused = 'Partial resynchronization not accepted';
  switch (reason) {
    case 'it asks for all':
      return `Full resync requested by replica ${name}`;
    case 'another history':
      return (
        `${refused}: Replication ID mismatch (Replica asked for '${id}', my replication IDs are ` +
        `'${history.id}' and '${history.id2}')`
      );
    case 'left the history':
      return (
        `${refused}: Requested offset for second ID was ${offset}, but I can reply up to ` +
        `${history.end2}`
      );
    case 'too old':
      return (
        `Unable to partial resync with replica ${name} for lack of backlog ` +
        `(Replica request was: ${offset}).`
      );
  }
}
