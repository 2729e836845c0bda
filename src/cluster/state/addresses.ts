/**
 * Tracks node addresses. A node's new address is learned from its own PING, from gossip, or by
 * resolving its announced host name. Redis does not use the host name for this, but it is the only
 * way to recover when all nodes have moved at once.
 */
import { type GossipEntry, type Header, NodeFlag } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { ClusterView } from './view.js';

/**
 * The host name is tried after the IP has been silent for this long, and at most at this interval.
 */
const HOSTNAME_RETRY_MS = 1000;
/**
 * A failing node is dialed again after this share of its silence. One that restarts does not wait for
 * that: its first packet ends the silence.
 */
const REDIAL_SHARE = 0.1;
const MAX_REDIAL_MS = 3000;

export type Address = Pick<GossipEntry, 'ip' | 'port' | 'otherPort' | 'busPort'>;

export class Addresses {
  /** Whether another node has confirmed this node's own IP by connecting to it since startup. */
  private isOwnConfirmed = false;

  constructor(private readonly view: ClusterView) {}

  /**
   * Opens the outbound link to a node, if it has an address. For a silent node, the IP and the host
   * name alternate.
   */
  dial(node: ClusterNode): void {
    const { nowMs, outputs } = this.view;
    node.pingSentMs ||= nowMs;
    const pauseMs = Math.min(node.silentMs(nowMs) * REDIAL_SHARE, MAX_REDIAL_MS);
    if (!node.isWorking && nowMs - node.dialedMs < pauseMs) return;
    node.dialedMs = nowMs;
    const hasAddress = !node.is(NodeFlag.NoAddress);
    const mayHaveMoved =
      !hasAddress || (!node.isDialedByName && node.silentMs(nowMs) > HOSTNAME_RETRY_MS);
    const hasName = node.hostname !== '' && node.busPort !== 0;
    node.isDialedByName = mayHaveMoved && hasName && nowMs - node.nameDialedMs >= HOSTNAME_RETRY_MS;
    if (node.isDialedByName) {
      node.nameDialedMs = nowMs;
      node.link = outputs.connect(node, node.hostname);
    } else if (hasAddress) node.link = outputs.connect(node, node.ip);
  }

  /**
   * The expected node has answered on the outbound link. If it was dialed by name, adopts the new
   * address.
   */
  reached(node: ClusterNode, link: BusLink, header: Header): void {
    if (!node.isDialedByName) return;
    node.isDialedByName = false;
    this.move(node, addressOf(header, link));
  }

  /** A node with a different ID has answered on the outbound link: marks `node` as NOADDR. */
  markNoAddress(node: ClusterNode): void {
    const { view } = this;
    view.dropLink(node);
    if (node.isDialedByName) return;
    view.log(
      'notice',
      `Another node answers at the address of ${node}, so that node is marked noaddr.`,
    );
    node.flags |= NodeFlag.NoAddress;
    // Keep the ports if the node can still be dialed by name.
    if (node.hostname !== '') node.ip = '';
    else this.set(node, { ip: '', port: 0, otherPort: 0, busPort: 0 });
    view.changed();
  }

  /** Updates a node's address and, if it has changed, closes the link to the old one. */
  update(node: ClusterNode, address: Address): void {
    if (this.move(node, address)) this.view.dropLink(node);
  }

  private move(node: ClusterNode, address: Address): boolean {
    const { view } = this;
    if (!canBeDialed(address)) return false;
    if (!this.set(node, address) && !node.is(NodeFlag.NoAddress)) return false;
    node.flags &= ~NodeFlag.NoAddress;
    node.dialedMs = 0;
    view.changed();
    view.log('notice', `Address updated for node ${node}, now ${node.ip}:${address.port}`);
    if (view.myself.master === node) view.outputs.follow(node);
    return true;
  }

  /** @returns whether the address has changed */
  set(node: ClusterNode, address: Address): boolean {
    const { busPort, ip } = address;
    const { usesTls } = this.view.settings;
    const port = usesTls ? address.otherPort : address.port;
    const tlsPort = usesTls ? address.port : address.otherPort;
    const isSame =
      node.ip === ip && node.port === port && node.tlsPort === tlsPort && node.busPort === busPort;
    if (!isSame) Object.assign(node, { ip, port, tlsPort, busPort });
    return !isSame;
  }

  /** Learns this node's own IP from the local address of an inbound link. */
  learnOwn({ localIp, node }: BusLink, type: 'ping' | 'meet'): void {
    const { view } = this;
    const { myself } = view;
    const isFirst = node !== undefined && !this.isOwnConfirmed;
    if (!isFirst && type !== 'meet' && myself.ip !== '') return;
    if (view.settings.announced.ip !== '' || localIp === '') return;
    this.isOwnConfirmed = true;
    if (localIp === myself.ip) return;
    myself.ip = localIp;
    view.log('notice', `IP address for this node updated to ${localIp}`);
    view.changed();
  }
}

/** The address of a packet's sender. */
export function addressOf({ busPort, ip, otherPort, port }: Header, link: BusLink): Address {
  return { ip: ip || link.remoteIp, port, otherPort, busPort };
}

export function canBeDialed({ busPort, ip }: Address): boolean {
  return ip !== '' && busPort !== 0;
}
