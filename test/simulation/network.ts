/**
 * A simulated network with TCP semantics: data arrives once and in order, possibly split, delayed
 * or never.
 *
 *     _write ──> packets ──(path: delay, cut, slow)──> inbox ──> 'data'
 *                                                        │
 *     'drain' <───────────── the window reopens ─────────┘
 *
 * A partition holds packets back and releases them all when it ends. The OS closes a killed
 * process's connections. A machine without power sends nothing, so its peers notice only when it is
 * back.
 */
import type { Duplex } from 'node:stream';
import type { Dial } from '../../src/server/network/dial.js';
import type { Draws } from './random.js';
import { SimulatedSocket } from './socket.js';
import type { Host, World } from './world.js';

/** A packet's minimum latency and mean additional latency, in µs. */
const DELAY_US = 50;
const MORE_DELAY_US = 300;
/** The retransmission interval, in µs. */
const REPEAT_US = 1_000_000;

/** The first ephemeral port. */
const FIRST_PORT = 32_768;

/** One direction of the route between two machines. */
export class Path {
  isCut = false;
  /** Whether new connections are refused, as by a firewall or a wrong name, while the other direction works. */
  refuses = false;
  /** The latency multiplier. */
  slowness = 1;
  /** Packets held back by a partition. */
  readonly held: (() => void)[] = [];

  constructor(readonly draws: Draws) {}

  heal(): void {
    this.isCut = this.refuses = false;
    this.slowness = 1;
    for (const go of this.held.splice(0)) go();
  }
}

/** One end of a connection, as the network sees it. */
export interface Sender {
  readonly host: Host;
  readonly peer: { readonly host: Host };
  /**
   * The arrival callbacks of its packets in flight, in order. `arrivalUs` is when the last one
   * arrives.
   */
  readonly packets: (() => void)[];
  arrivalUs: number;
}

export class Network {
  /** By the numbers of the two machines. */
  private readonly paths: Path[][] = [];
  /** By `address:port`. */
  private readonly listeners = new Map<string, (socket: SimulatedSocket) => void>();
  private readonly sockets = new Set<SimulatedSocket>();
  private readonly silent = new WeakSet<Sender>();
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
    // A process that loses power during an event still runs to the end of that event.
    if (!from.hasPower) return near;
    this.sockets.add(near).add(far);
    near.once('ready', onReady);
    this.send(near, () => {
      const listener = this.listeners.get(`${address}:${port}`);
      const isRefused = this.path(from, to).refuses;
      if (!to.isUp || to.address !== address || listener === undefined || isRefused) {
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

  /** Drops all further packets of the connections between two machines, as a firewall may. */
  silence(a: Host, b: Host): void {
    for (const socket of this.sockets) {
      if (socket.host === a && socket.peer.host === b) this.silent.add(socket).add(socket.peer);
    }
  }

  /** Cleans up after a process: the OS closes its sockets, unless the power has failed. */
  processEnds(host: Host): void {
    for (const socket of this.sockets) if (socket.host === host) socket.orphaned();
    for (const name of [...this.listeners.keys()]) {
      if (name.startsWith(`${host.address}:`)) this.listeners.delete(name);
    }
  }

  forget(socket: SimulatedSocket): void {
    this.sockets.delete(socket);
  }

  /** Sends a packet after those in flight. @param arrives called on arrival */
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
      if (this.silent.has(from)) return;
      if (path.isCut) path.held.push(() => this.transmit(from));
      else if (!target.hasPower) world.after(REPEAT_US, undefined, 'repeat', arrive);
      // The OS buffers packets while the process is busy.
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
