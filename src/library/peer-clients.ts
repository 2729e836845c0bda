/** Tells the connections between the nodes of a deployment from those of its users. */
import { type ClientApi, ClientFlag } from '../server/api/client.js';

export function isPeer({ flags, name }: ClientApi): boolean {
  // Sentinels connect as ordinary clients.
  return (flags & (ClientFlag.Master | ClientFlag.Replica)) !== 0 || name.startsWith('sentinel-');
}
