/**
 * One cluster bus connection (Redis's `clusterLink`): writes encoded packets, and splits incoming
 * bytes into packets.
 */
import type { Duplex } from 'node:stream';
import { guarded } from '../../platform/guarded.js';
import type { Clock } from '../../server/api/clock.js';
import { ipOf, type Peer } from '../../server/clients/peers.js';
import type { Transport } from '../../server/clients/transport.js';
import type { BusLink, ClusterNode } from '../state/cluster-node.js';
import { PacketReader } from './packet-reader.js';

export interface ConnectionEvents {
  /** @param packet valid only during the call */
  onPacket(connection: BusConnection, packet: Buffer): void;
  /** The peer sent a bad signature or packet length. */
  onBadPacket(connection: BusConnection): void;
  onClose(connection: BusConnection): void;
}

export class BusConnection implements BusLink {
  isOpen = false;
  remoteIp = '';
  localIp = '';
  readonly createdMs: number;
  readonly createdUnixMs: number;
  /** Monotonic time at which the last complete packet arrived. */
  heardMs: number;
  /** The stream of an outbound connection, set while it is still connecting. */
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

  /** Starts reading, once the connection is established. */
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

  /** Closes the connection and, unlike `close`, reports it through `onClose`. */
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

  /** Bytes in the send buffer. */
  get sendBytes(): number {
    return this.transport?.buffered ?? 0;
  }

  /** Bytes in the send and receive buffers. */
  get bytes(): number {
    return this.sendBytes + this.reader.bytes;
  }
}
