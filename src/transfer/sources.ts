/** The masters whose keys are scanned, and the check that no key has moved between them meanwhile. */
import { parseNodes } from '../cluster/nodes-table.js';
import { type Peer, TransferError } from './peer.js';

export const SCAN_COUNT = 1000;

/** A master, whose redirections are not followed. Outside a cluster, `address` is empty. */
export interface Source extends Peer {
  readonly address: string;
}

/** A key that moves to a node that has been scanned would be missed. */
export function slotsMoved(): TransferError {
  return new TransferError(
    'Slots are moving, so keys could be missed. Try again after the migration or failover.',
  );
}

/** The slots of each source. @throws TransferError if one is open, or belongs to no source */
export async function slotOwners(sources: readonly Source[]): Promise<string> {
  const owners = new Set<string>();
  const own = new Map<string, readonly number[]>();
  for (const source of sources.filter(({ address }) => address !== '')) {
    const nodes = parseNodes(String(await source.command('CLUSTER', 'NODES')));
    for (const { flags, id, importing, migrating, slots } of nodes) {
      if (importing.length + migrating.length > 0) throw slotsMoved();
      if (slots.length > 0) owners.add(id);
      if (flags.includes('myself')) own.set(id, slots);
    }
  }
  if ([...owners].some((id) => !own.has(id))) throw slotsMoved();
  return JSON.stringify([...own]);
}
