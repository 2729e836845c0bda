/**
 * A network of machines, and its connections, as TCP has them: what is sent arrives once and in order, in
 * other pieces, later or never.
 *
 *     _write ──> packets ──(path: delay, cut, slow)──> inbox ──> 'data'
 *                                                        │
 *     'drain' <───────────── there is room again ────────┘
 *
 * A cut holds packets back; after it all come at once. A process that is killed has its connections closed by
 * its system; a machine without power says nothing, and whoever sends to it learns of that when it is back.
 */
import type { Duplex } from 'node:stream';
import type { Dial } from '../../src/server/network/dial.js';
import type { Draws } from './random.js';
import { SimulatedSocket } from './socket.js';
import type { Host, World } from './world.js';

/** A packet is under way for at least so long, and for so much longer on average, in µs. */
const DELAY_US = 50;
const MORE_DELAY_US = 300;
/** A packet that nobody takes is sent again after so long, in µs. */
const REPEAT_US = 1_000_000;

/** What who connects gets by itself. */
const FIRST_PORT = 32_768;

/** The way from one machine to another; the way back is another. */
export class Path {
  isCut = false;
  /** Delays are so many times as long. */
  slowness = 1;
  /** What the cut holds back. */
  readonly held: (() => void)[] = [];

  constructor(readonly draws: Draws) {}

  heal(): void {
    this.isCut = false;
    this.slowness = 1;
    for (const go of this.held.splice(0)) go();
  }
}

/** One end of a connection, as the network sees it. */
export interface Sender {
  readonly host: Host;
  readonly peer: { readonly host: Host };
  /** What its packets to the peer do there, in their order, and when the last one arrives. */
  readonly packets: (() => void)[];
  arrivalUs: number;
}

export class Network {
  /** By the numbers of the two machines. */
  private readonly paths: Path[][] = [];
  /** By `address:port`. */
  private readonly listeners = new Map<string, (socket: SimulatedSocket) => void>();
  private readonly sockets = new Set<SimulatedSocket>();
  private nextPort = FIRST_PORT;

  constructor(readonly world: World) {}

  path(from: Host, to: Host): Path {
    const paths = (this.paths[from.index] ??= []);
    return (paths[to.index] ??= new Path(this.world.draws(`path ${from.name} -> ${to.name}`)));
  }

  listen(host: Host, port: number, onConnection: (socket: SimulatedSocket) => void): void {
    this.listeners.set(`${host.address}:${port}`, onConnection);
  }

  /** What a server on this machine opens connections with. */
  dialFrom(host: Host): Dial {
    return (target, onReady) => this.connect(host, target.host, target.port, onReady);
  }

  /** @param name an address, or a host's name */
  connect(from: Host, name: string, port: number, onReady: () => void): Duplex {
    const to = this.world.hosts.find((host) => host.address === name || host.name === name);
    if (to === undefined) throw new Error(`${from.name} connects to ${name}, which is nobody`);
    const { address } = to;
    const [near, far] = SimulatedSocket.pair(this, [from, this.nextPort++], [to, port]);
    // A process whose power has failed within an event runs on to the end of that.
    if (!from.hasPower) return near;
    this.sockets.add(near).add(far);
    near.once('ready', onReady);
    this.send(near, () => {
      const listener = this.listeners.get(`${address}:${port}`);
      if (!to.isUp || to.address !== address || listener === undefined) {
        this.send(far, () => near.refused());
        return;
      }
      far.accepted();
      this.send(far, () => near.connected());
      listener(far);
    });
    return near;
  }

  /** Breaks all connections between two machines, though both live. */
  reset(a: Host, b: Host): void {
    for (const socket of this.sockets) {
      if (socket.host === a && socket.peer.host === b) {
        socket.broken();
        socket.peer.broken();
      }
    }
  }

  /** A process has ended: what belonged to it is closed by its system, if that is there. */
  processEnds(host: Host): void {
    for (const socket of this.sockets) if (socket.host === host) socket.orphaned();
    for (const name of [...this.listeners.keys()]) {
      if (name.startsWith(`${host.address}:`)) this.listeners.delete(name);
    }
  }

  forget(socket: SimulatedSocket): void {
    this.sockets.delete(socket);
  }

  /** Sends a packet behind those that are under way. @param arrives what it does there */
  send(from: Sender, arrives: () => void): void {
    from.packets.push(arrives);
    this.transmit(from);
  }

  /** Packets keep their order: what arrives is always the next one. */
  private transmit(from: Sender): void {
    const { world } = this;
    const target = from.peer.host;
    const path = this.path(from.host, target);
    const delay = (DELAY_US + path.draws.about(MORE_DELAY_US)) * path.slowness;
    const arrive = () => {
      if (path.isCut) path.held.push(() => this.transmit(from));
      else if (!target.hasPower) world.after(REPEAT_US, undefined, 'repeat', arrive);
      // Its system takes what comes while the process is busy.
      else if (target.isUp && target.busyUntilUs > world.nowUs) {
        world.at(target.busyUntilUs, undefined, 'packet', arrive);
      } else {
        world.runsOn(target);
        from.packets.shift()!();
      }
    };
    from.arrivalUs = Math.max(from.arrivalUs + 1, world.nowUs + world.spentUs + delay);
    world.at(from.arrivalUs, undefined, 'packet', arrive);
  }
}
