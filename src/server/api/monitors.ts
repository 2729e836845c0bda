/** The interface of MONITOR: clients that receive a line for every command. */
import type { ClientApi } from './client.js';

export interface MonitorsApi {
  /** Puts the client in MONITOR mode. */
  add(client: ClientApi): void;
  /** Takes the client out of MONITOR mode, if it is in it. */
  remove(client: ClientApi): void;
}
