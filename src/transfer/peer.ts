/** What an export or import needs of a connection, and the error with which it ends. */
import type { Argument, Reply } from '../server/network/link.js';

/** A connection on which the database is selected. Concurrent commands run in their order. */
export interface Peer {
  /** @throws CommandError for an error reply, or with the code CLOSED */
  command(...args: Argument[]): Promise<Reply>;
}

/** An export or import cannot continue. The message is meant for the user. */
export class TransferError extends Error {}

/** The limits of one pipeline. A larger key travels alone. */
export const BATCH_KEYS = 100;
export const BATCH_BYTES = 4 * 1024 * 1024;
/** The heap that each field of a key with field TTLs takes on its way. */
export const FIELD_BYTES = 1500;
