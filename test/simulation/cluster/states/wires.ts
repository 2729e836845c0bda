/** The bus between state machines: links that carry whole packets over the network's paths. */
import type { Packet } from '../../../../src/cluster/bus/packet.js';
import type { BusLink, ClusterNode } from '../../../../src/cluster/state/cluster-node.js';
import { Network, type Sender } from '../../network.js';
import type { Host } from '../../world.js';
import type { Machine } from './machine.js';

/** One end of a link. */
export class Wire implements BusLink, Sender {
  peer: Wire = this;
  readonly host: Host;
  readonly packets: (() => void)[] = [];
  arrivalUs = 0;
  isOpen = false;
  readonly isInbound: boolean;
  readonly createdMs: number;
  readonly localIp: string;

  constructor(
    readonly machine: Machine,
    public node: ClusterNode | undefined,
  ) {
    this.host = machine.host;
    this.isInbound = node === undefined;
    this.createdMs = machine.nowMs;
    this.localIp = machine.ip;
  }

  get remoteIp(): string {
    return this.peer.localIp;
  }
}

export class Wires extends Network {
  readonly machines: Machine[] = [];

  /** @param name an address or host name; a connection to an unused one never opens */
  dial(from: Machine, node: ClusterNode, name: string): Wire {
    const near = new Wire(from, node);
    from.wires.add(near);
    const to = this.machines.find(({ host, ip }) => ip === name || host.name === name);
    if (to === undefined) return near;
    const far = new Wire(to, undefined);
    near.peer = far;
    far.peer = near;
    this.send(near, () => {
      if (!from.wires.has(near)) return;
      if (to.host.isUp && to.ip === far.localIp) this.accept(far);
      else this.hangUp(far);
    });
    return near;
  }

  private accept(far: Wire): void {
    const near = far.peer;
    far.isOpen = true;
    far.machine.wires.add(far);
    this.send(far, () => {
      if (!near.machine.wires.has(near)) return;
      near.isOpen = true;
      near.machine.state.opened(near, near.machine.nowMs);
    });
  }

  carry(from: Wire, packet: Packet): void {
    const to = from.peer;
    this.send(from, () => {
      if (to.isOpen) to.machine.receive(packet, to);
      else this.hangUp(to);
    });
  }

  /** Closes the link locally. The peer is notified unless the power has failed. */
  close(wire: Wire): void {
    wire.isOpen = false;
    wire.machine.wires.delete(wire);
    if (wire.host.hasPower && wire.peer.machine.wires.has(wire.peer)) this.hangUp(wire);
  }

  private hangUp(wire: Wire): void {
    this.send(wire, () => this.breaks(wire.peer));
  }

  private breaks(wire: Wire): void {
    const { machine } = wire;
    wire.isOpen = false;
    if (machine.wires.delete(wire)) machine.state.closed(wire, machine.nowMs);
  }

  override reset(a: Host, b: Host): void {
    for (const wire of this.machines[a.index]!.wires) {
      if (wire.peer.host !== b) continue;
      for (const end of [wire, wire.peer])
        this.world.after(0, end.host, 'reset', () => this.breaks(end));
    }
  }

  /** Whether packets go both ways, at their usual pace. */
  isSound(a: Host, b: Host): boolean {
    const there = this.path(a, b);
    const back = this.path(b, a);
    return !there.isCut && !back.isCut && there.slowness === 1 && back.slowness === 1;
  }
}
