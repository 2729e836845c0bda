/** One connection of the bus: packets go out as they are sent, and come in one by one. */
import type { Duplex } from 'node:stream';
import { guarded } from '../../platform/guarded.js';
import type { Clock } from '../../server/api/clock.js';
import { ipOf, type Peer } from '../../server/clients/peers.js';
import type { Transport } from '../../server/clients/transport.js';
import type { BusLink, ClusterNode } from '../state/cluster-node.js';
import { PacketReader } from './packet-reader.js';

export interface ConnectionEvents {
  /** @param packet valid during the call */
  onPacket(connection: BusConnection, packet: Buffer): void;
  /** The other side has sent what is no packet. */
  onBadPacket(connection: BusConnection): void;
  /** It has ended. */
  onClose(connection: BusConnection): void;
}

export class BusConnection implements BusLink {
  isOpen = false;
  remoteIp = '';
  localIp = '';
  readonly createdMs: number;
  readonly createdUnixMs: number;
  /** When its last whole packet came, by the monotonic clock. */
  heardMs: number;
  /** What this node has dialled. */
  dialled: Duplex | undefined = undefined;
  private transport: Transport | undefined = undefined;
  private readonly reader = new PacketReader();

  constructor(
    public node: ClusterNode | undefined,
    readonly isInbound: boolean,
    private readonly clock: Clock,
    private readonly events: ConnectionEvents,
  ) {
    this.createdMs = clock.monotonicNow();
    this.createdUnixMs = clock.now();
    this.heardMs = this.createdMs;
  }

  /** There is a way to the other side. */
  open(transport: Transport, peer: Peer): void {
    this.transport = transport;
    this.remoteIp = ipOf(peer.addr);
    this.localIp = ipOf(peer.laddr);
    this.isOpen = true;
    const { onError } = this.clock;
    const ended = guarded(() => this.fail(), onError);
    const failed = (error: unknown) => {
      onError!(error);
      ended();
    };
    transport.listen({
      onData: guarded((buf, length) => this.received(buf.subarray(0, length)), onError && failed),
      onEnd: ended,
      onDrain: () => {},
      onClose: ended,
    });
  }

  private received(chunk: Buffer): void {
    const arePackets = this.reader.take(chunk, (packet) => {
      if (this.isOpen) this.events.onPacket(this, packet);
    });
    if (arePackets) return;
    this.events.onBadPacket(this);
    this.fail();
  }

  /** It leads nowhere, and somebody has to know. */
  fail(): void {
    this.close();
    this.events.onClose(this);
  }

  send(packet: Buffer): void {
    if (this.isOpen) this.transport!.writeOwned(packet);
  }

  close(): void {
    this.isOpen = false;
    (this.transport ?? this.dialled)?.destroy();
  }

  /** Bytes that wait to be sent. */
  get sendBytes(): number {
    return this.transport?.buffered ?? 0;
  }

  /** … and all that it holds. */
  get bytes(): number {
    return this.sendBytes + this.reader.bytes;
  }
}
