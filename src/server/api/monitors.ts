/** Clients that are told of every command, as MONITOR sees them. */
import type { ClientApi } from './client.js';

export interface MonitorsApi {
  /** From now on this client is told of every command. */
  add(client: ClientApi): void;
  /** … and now no more. Nothing happens if it was not. */
  remove(client: ClientApi): void;
}
