/**
 * The handshake after a MEET (Redis: `clusterStartHandshake`). The new node is tracked by its
 * address and a random temporary ID until its first PONG reveals the real ID.
 */
import { type Header, NodeFlag } from '../bus/packet.js';
import { type Address, type Addresses, addressOf } from './addresses.js';
import { type BusLink, ClusterNode } from './cluster-node.js';
import type { ClusterView } from './view.js';

export class Handshakes {
  constructor(
    private readonly view: ClusterView,
    private readonly addresses: Addresses,
  ) {}

  /**
   * Does nothing if a handshake with that address is in progress. @param flags additional NodeFlag
   * bits
   */
  begin(address: Address, flags: number): void {
    const { view } = this;
    const isUnderWay = view.all.some(
      (node) =>
        node.is(NodeFlag.Handshake) && node.ip === address.ip && node.busPort === address.busPort,
    );
    if (isUnderWay || !view.canAddNode()) return;
    const node = new ClusterNode(view.facts.newId(), NodeFlag.Handshake | flags, view.nowMs);
    this.addresses.set(node, address);
    view.add(node);
  }

  /**
   * Handles the first PONG. @returns false if the node was already known; its temporary entry and
   * link are then removed
   */
  finish(link: BusLink, header: Header): boolean {
    const { view } = this;
    const node = link.node!;
    const known = view.nodes.get(header.sender);
    if (known !== undefined) {
      if (known !== view.myself) this.addresses.update(known, addressOf(header, link));
      view.remove(node);
      return false;
    }
    view.rename(node, header.sender);
    view.bans.delete(node.id);
    node.shardId = node.id;
    node.flags &= ~NodeFlag.Handshake;
    view.changed();
    return true;
  }
}
