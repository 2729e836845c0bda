/** A full cache accepts every key of an import, and evicts others or the same ones to make room. */
import { optional } from '../server/network/link.js';
import { infoField, parseInfo } from '../text/info-text.js';
import type { Peer } from './peer.js';

/** How many keys a server has evicted so far; 0 if the user may not ask. */
export async function evictedKeys(peer: Peer): Promise<number> {
  const info = await optional(peer.command('INFO', 'stats'));
  return Number(infoField(parseInfo(String(info ?? '')), 'evicted_keys') ?? 0);
}
