/**
 * Proves over the bus that a replication connection leads to this node's master: before `masterauth` is sent,
 * and for replicas whose user may not run CLUSTER MYID.
 *
 * The connection is open when the probe begins. If the master then answers a PING at the same IP address and names
 * the same client port, it owned that port while the connection was open. Two processes cannot share a port, so a
 * connection that still works afterwards is the master's.
 */
import type { Header } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';

interface Probe {
  readonly master: ClusterNode;
  readonly onConfirmed: () => void;
  /** A link with an earlier PING outstanding: its next PONG may have been sent before the probe began. */
  staleLink: BusLink | undefined;
}

export class MasterProbe {
  private probe: Probe | undefined = undefined;

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
  ) {}

  /** Replaces an earlier probe. A link that is not open yet begins with a PING anyway. */
  begin(onConfirmed: () => void): void {
    const { master } = this.view.myself;
    if (master === undefined) return;
    const link = master.link?.isOpen ? master.link : undefined;
    const isIdle = master.pingSentMs === 0;
    this.probe = { master, onConfirmed, staleLink: isIdle ? undefined : link };
    if (link !== undefined && isIdle) this.messages.ping(link, 'ping');
  }

  /** A node has answered a PING on this node's outbound link. */
  answered(sender: ClusterNode, header: Header, link: BusLink): void {
    const { probe, view } = this;
    if (probe?.master !== sender || sender !== view.myself.master) return;
    if (link === probe.staleLink) this.begin(probe.onConfirmed);
    else if (header.port === (view.settings.usesTls ? sender.tlsPort : sender.port)) {
      this.probe = undefined;
      probe.onConfirmed();
    }
  }
}
