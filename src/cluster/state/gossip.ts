/**
 * Processes the gossip section of PING, PONG and MEET: failure reports, changed addresses and
 * unknown nodes. Redis: `clusterProcessGossipSection`.
 */
import { type GossipEntry, NodeFlag, type PingPacket } from '../bus/packet.js';
import { type Addresses, canBeDialed } from './addresses.js';
import { ClusterNode } from './cluster-node.js';
import type { Failures } from './failures.js';
import type { ClusterView } from './view.js';

/** Tolerated clock skew between nodes. */
const CLOCK_TOLERANCE_MS = 500;
const FAILING = NodeFlag.Pfail | NodeFlag.Fail;
/** The flags, besides the role, that are taken from gossip about an unknown node. */
const ADOPTED_FLAGS = NodeFlag.NoFailover | FAILING;

export class Gossip {
  constructor(
    private readonly view: ClusterView,
    private readonly failures: Failures,
    private readonly addresses: Addresses,
  ) {}

  hear({ gossip }: PingPacket, sender: ClusterNode): void {
    const { view } = this;
    for (const entry of gossip) {
      const node = view.nodes.get(entry.id);
      if (node === sender || node?.is(NodeFlag.Myself | NodeFlag.Handshake)) continue;
      if (node !== undefined) this.about(node, entry, sender);
      else this.aboutUnknownNode(entry);
    }
  }

  private about(node: ClusterNode, entry: GossipEntry, sender: ClusterNode): void {
    const isFailing = (entry.flags & FAILING) !== 0;
    if (sender.isVoter) this.failures.report(node, sender, isFailing);
    if (isFailing) return;
    this.takePong(node, entry);
    this.takeAddress(node, entry);
  }

  /** Adopts the sender's more recent PONG time for a node, which saves pinging it from here. */
  private takePong(node: ClusterNode, { pongReceived }: GossipEntry): void {
    const { facts, myself, nowMs } = this.view;
    // A master may serve only while it reaches a majority of masters itself.
    if (myself.isMaster && node.isMaster) return;
    // Only the node's own PONG clears PFAIL or FAIL.
    if (!node.isWorking) return;
    if (node.pingSentMs !== 0 || this.failures.countReports(node) > 0) return;
    const pongMs = pongReceived * 1000 - (facts.unixMs(nowMs) - nowMs);
    if (pongMs <= nowMs + CLOCK_TOLERANCE_MS && pongMs > node.pongReceivedMs) {
      node.pongReceivedMs = Math.min(pongMs, nowMs);
    }
  }

  /**
   * Adopts the sender's address for a node that is unreachable from here but answers the sender.
   */
  private takeAddress(node: ClusterNode, entry: GossipEntry): void {
    if (node.isWorking && !node.is(NodeFlag.NoAddress)) return;
    const isReached = entry.pingSent === 0 && entry.pongReceived !== 0;
    if (isReached && (entry.flags & NodeFlag.NoAddress) === 0) this.addresses.update(node, entry);
  }

  /**
   * Adds a node that a cluster member knows, under its real ID. A handshake would accept any ID at
   * that address, which may belong to another cluster by now.
   */
  private aboutUnknownNode(entry: GossipEntry): void {
    const { view } = this;
    if ((entry.flags & NodeFlag.NoAddress) !== 0 || view.isBanned(entry.id)) return;
    if (!canBeDialed(entry) || !view.canAddNode()) return;
    const role = entry.flags & NodeFlag.Replica || NodeFlag.Master;
    const node = new ClusterNode(entry.id, role | (entry.flags & ADOPTED_FLAGS), view.nowMs);
    node.failedMs = node.is(NodeFlag.Fail) ? view.nowMs : 0;
    this.addresses.set(node, entry);
    view.add(node);
    view.changed();
  }
}
