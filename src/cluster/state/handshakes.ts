/** A stranger is known by its address and a made-up id, until it has said who it is over a link to it. */
import { type Header, NodeFlag } from '../bus/packet.js';
import { type Address, type Addresses, addressOf } from './addresses.js';
import { type BusLink, ClusterNode } from './cluster-node.js';
import type { ClusterView } from './view.js';

export class Handshakes {
  constructor(
    private readonly view: ClusterView,
    private readonly addresses: Addresses,
  ) {}

  /** Does nothing if one is under way. @param flags of NodeFlag, besides Handshake */
  begin(address: Address, flags: number): void {
    const { view } = this;
    const isUnderWay = view.all.some(
      (node) =>
        node.is(NodeFlag.Handshake) && node.ip === address.ip && node.busPort === address.busPort,
    );
    if (isUnderWay || !view.hasRoom()) return;
    const node = new ClusterNode(view.facts.newId(), NodeFlag.Handshake | flags, view.nowMs);
    this.addresses.set(node, address);
    view.add(node);
  }

  /** The stranger has answered. @returns false: it was none, and its stand-in is gone with the link */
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
