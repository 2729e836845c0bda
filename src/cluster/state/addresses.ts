/**
 * Where nodes are. A node that has moved is found by its own PING, by gossip, or by the host name that it has
 * announced. The name is the only way if all have moved at once.
 */
import { type GossipEntry, type Header, NodeFlag } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { ClusterView } from './view.js';

/** A name is tried once the address has been silent for so long, and then no more often. */
const NAME_TURN_MS = 1000;

export type Address = Pick<GossipEntry, 'ip' | 'port' | 'otherPort' | 'busPort'>;

export class Addresses {
  /** Whether a member of the cluster has reached this node since its start. */
  private isOwnConfirmed = false;

  constructor(private readonly view: ClusterView) {}

  /** Begins a link to a node, if there is something to dial. Address and name take turns. */
  dial(node: ClusterNode): void {
    const { nowMs, outputs } = this.view;
    node.pingSentMs ||= nowMs;
    const hasAddress = !node.is(NodeFlag.NoAddress);
    const isDoubted = !hasAddress || (!node.isDialedByName && node.silentMs(nowMs) > NAME_TURN_MS);
    const hasName = node.hostname !== '' && node.busPort !== 0;
    node.isDialedByName = isDoubted && hasName && nowMs - node.nameDialedMs >= NAME_TURN_MS;
    if (node.isDialedByName) {
      node.nameDialedMs = nowMs;
      node.link = outputs.connect(node, node.hostname);
    } else if (hasAddress) node.link = outputs.connect(node, node.ip);
  }

  /** The node itself has answered over the link to it. */
  reached(node: ClusterNode, link: BusLink, header: Header): void {
    if (!node.isDialedByName) return;
    node.isDialedByName = false;
    this.move(node, addressOf(header, link));
  }

  /** Another node has answered there. */
  mistaken(node: ClusterNode): void {
    const { view } = this;
    view.dropLink(node);
    if (node.isDialedByName) return;
    view.log('notice', `Another node answers at the address of ${node}: it has none now.`);
    node.flags |= NodeFlag.NoAddress;
    // Its ports are needed along with its name.
    if (node.hostname !== '') node.ip = '';
    else this.set(node, { ip: '', port: 0, otherPort: 0, busPort: 0 });
    view.changed();
  }

  /** A node is said to be at an address. If that is a new one, the link to the old one ends. */
  update(node: ClusterNode, address: Address): void {
    if (this.move(node, address)) this.view.dropLink(node);
  }

  private move(node: ClusterNode, address: Address): boolean {
    const { view } = this;
    if (!canBeDialed(address)) return false;
    if (!this.set(node, address) && !node.is(NodeFlag.NoAddress)) return false;
    node.flags &= ~NodeFlag.NoAddress;
    view.changed();
    view.log('notice', `Address updated for node ${node}, now ${node.ip}:${address.port}`);
    if (view.myself.master === node) view.outputs.follow(node);
    return true;
  }

  /** @returns false: it is the same as before */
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

  /** Others connect to the address that they know: it is this node's own. */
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

/** Where the sender of a packet is. */
export function addressOf({ busPort, ip, otherPort, port }: Header, link: BusLink): Address {
  return { ip: ip || link.remoteIp, port, otherPort, busPort };
}

export function canBeDialed({ busPort, ip }: Address): boolean {
  return ip !== '' && busPort !== 0;
}
