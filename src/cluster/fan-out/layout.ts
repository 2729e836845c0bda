/**
 * What a node knows about the placement of keys. A coordinator compares the shards' layouts with its own, to
 * find out whether their replies cover each key exactly once.
 */
import { createHash } from 'node:crypto';
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { SlotMoves } from '../slot-migration/slot-moves.js';
import type { ClusterNode } from '../state/cluster-node.js';
import type { ClusterView } from '../state/view.js';

export class Layout {
  private cached: { owners: ClusterNode[]; digest: string } | undefined = undefined;
  private departures = 0;
  private last = { slotCount: 0, isMigrating: false };
  /** Only a change of the cluster state can leave keys in a slot that this node does not serve. */
  private mayHaveOrphans = true;

  constructor(
    private readonly view: ClusterView,
    private readonly moves: SlotMoves,
  ) {}

  /** Called when the cluster state has changed. */
  changed(): void {
    this.cached = undefined;
    this.mayHaveOrphans = true;
    this.countDepartures();
  }

  /** Goes up if this node has lost slots since the last call, or has been migrating keys. */
  countDepartures(): number {
    const { last, view } = this;
    const now = { slotCount: view.myself.slotCount, isMigrating: view.slots.migrating.size > 0 };
    if (now.slotCount < last.slotCount || now.isMigrating || last.isMigrating) this.departures++;
    this.last = now;
    return this.departures;
  }

  /** The masters that have keys: those with slots, and the targets of this node's key-by-key migrations. */
  get holders(): ClusterNode[] {
    const { owners } = this.current;
    const { migrating } = this.view.slots;
    return migrating.size === 0 ? owners : [...new Set([...owners, ...migrating.values()])];
  }

  /** A digest of the slots' owners, or '' while slots are migrating from or to this node. */
  get digest(): string {
    return this.view.slots.hasOpen || this.mayHaveCopies ? '' : this.current.digest;
  }

  /** Whether this node may hold keys that another one serves, as during an atomic migration. */
  get mayHaveCopies(): boolean {
    return this.moves.isRunning || !this.moves.strays.isEmpty || this.hasOrphans;
  }

  /** Whether keys are left in a slot that this node does not serve, as after an aborted import. */
  private get hasOrphans(): boolean {
    const { view } = this;
    if (!this.mayHaveOrphans || !view.myself.isMaster) return false;
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      if (!view.serves(slot) && view.facts.keysIn(slot) > 0) return true;
    this.mayHaveOrphans = false;
    return false;
  }

  private get current(): { owners: ClusterNode[]; digest: string } {
    if (this.cached !== undefined) return this.cached;
    const { nodes, slots } = this.view;
    const owners = [...nodes.values()].filter((node) => node.slotCount > 0).sort(byId);
    const text = JSON.stringify(owners.map((node) => [node.id, slots.rangesOf(node)]));
    this.cached = { owners, digest: createHash('sha1').update(text).digest('base64') };
    return this.cached;
  }
}

export function byId(a: ClusterNode, b: ClusterNode): number {
  return a.id < b.id ? -1 : 1;
}
