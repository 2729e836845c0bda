/**
 * The cluster bus: manages the connections to other nodes, and encodes, decodes and counts packets.
 * Each pair of nodes has two connections, one opened by each side.
 *
 *     ClusterState ──send──> codec ──> BusConnection ──> the other node
 *                  <─packet─ codec <── BusConnection <──
 */

import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { LogThrottle } from '../../platform/log-throttle.js';
import { descriptorOf } from '../../platform/socket-handles.js';
import type { Log } from '../../server/api/log.js';
import { IN_PROCESS, networkPeer, type Peer } from '../../server/clients/peers.js';
import { StreamTransport } from '../../server/clients/stream-transport.js';
import type { Transport } from '../../server/clients/transport.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { Config } from '../../server/config/config.js';
import type { Dial } from '../../server/network/dial.js';
import type { ClusterNode } from '../state/cluster-node.js';
import { BusConnection, type ConnectionEvents } from './bus-connection.js';
import { decodePacket, encodePacket, packetType } from './codec.js';
import { PACKET_TYPES, type Packet, type PacketType } from './packet.js';

/**
 * Limits for a peer that is not a known node: idle time (at least the node timeout), and buffered
 * bytes.
 */
const UNKNOWN_PEER_MS = 5000;
const UNKNOWN_PEER_BYTES = 1024 * 1024;

export interface BusParts {
  readonly clock: ServerClock;
  readonly config: Config;
  readonly dial: Dial;
  readonly log: Log;
  onOpen(connection: BusConnection): void;
  onPacket(packet: Packet, connection: BusConnection): void;
  onClose(connection: BusConnection): void;
}

export type PacketCounts = Record<PacketType, number>;

export class Bus implements ConnectionEvents {
  readonly sent = noPackets();
  readonly received = noPackets();
  /** Number of connections closed for exceeding `cluster-link-sendbuf-limit`. */
  overLimit = 0;
  /** DEBUG DROP-CLUSTER-PACKET-FILTER: received packets of this type are dropped. */
  dropped: PacketType | undefined = undefined;
  private readonly throttle = new LogThrottle();
  /** Cache, so that a broadcast pub/sub message is encoded only once. */
  private readonly encoded = new WeakMap<Packet, Buffer>();
  private readonly connections = new Set<BusConnection>();

  constructor(private readonly parts: BusParts) {}

  all(): Iterable<BusConnection> {
    return this.connections;
  }

  /** Bytes buffered by all connections. */
  get bytes(): number {
    let bytes = 0;
    for (const connection of this.connections) bytes += connection.bytes;
    return bytes;
  }

  /** Starts an outbound connection. The result is reported through `onOpen` or `onClose`. */
  connect(node: ClusterNode, host: string): BusConnection {
    const { clock, config, dial, onOpen } = this.parts;
    const connection = new BusConnection(node, false, clock, this);
    this.connections.add(connection);
    const target = {
      host,
      port: node.busPort,
      tls: config.values['tls-cluster'],
      from: config.values['bind-source-addr'],
    };
    try {
      const stream = dial(target, () => {
        if (!this.connections.has(connection)) return;
        const descriptor = stream instanceof Socket ? descriptorOf(stream) : -1;
        connection.open(new StreamTransport(stream, descriptor), peerOf(stream, host));
        onOpen(connection);
      });
      connection.dialled = stream;
      stream.on('error', (error) => this.refused(connection, stream, error));
      stream.on('close', () => this.refused(connection, stream));
    } catch (error) {
      // Callbacks must not run before `connect` has returned.
      clock.defer(() => this.refused(connection, undefined, error as Error));
    }
    return connection;
  }

  /** Handles a failed connection attempt. */
  private refused(connection: BusConnection, stream: Duplex | undefined, error?: Error): void {
    stream?.destroy();
    if (connection.isOpen || !this.connections.has(connection)) return;
    const { ip, busPort } = connection.node!;
    const why = error === undefined ? 'connection closed' : error.message;
    this.parts.log.debug(`Unable to connect to Cluster Node [${ip}]:${busPort} -> ${why}`);
    this.onClose(connection);
  }

  /** Accepts an inbound connection. Its node is unknown until a packet identifies it. */
  accept(transport: Transport, peer: Peer): void {
    const connection = new BusConnection(undefined, true, this.parts.clock, this);
    this.connections.add(connection);
    connection.open(transport, peer);
  }

  send(connection: BusConnection, packet: Packet): void {
    if (!connection.isOpen) return;
    this.sent[packet.type]++;
    const bytes = this.encoded.get(packet) ?? encodePacket(packet);
    if ('message' in packet) this.encoded.set(packet, bytes);
    connection.send(bytes);
  }

  close(connection: BusConnection): void {
    this.connections.delete(connection);
    connection.close();
  }

  closeAll(): void {
    for (const connection of this.connections) this.close(connection);
  }

  /** Closes connections that exceed the send buffer limit, or the limits for unknown peers. */
  checkLimits(): void {
    const { clock, config } = this.parts;
    const limit = config.values['cluster-link-sendbuf-limit'];
    const longAgoMs =
      clock.monotonicNow() - Math.max(config.values['cluster-node-timeout'], UNKNOWN_PEER_MS);
    for (const connection of this.connections) {
      if (limit === 0 && connection.node !== undefined) continue;
      const { isInbound, node, sendBytes } = connection;
      const isIdleOrBig = connection.heardMs < longAgoMs || connection.bytes > UNKNOWN_PEER_BYTES;
      if (node === undefined && isIdleOrBig) connection.fail();
      if (limit === 0 || sendBytes <= limit) continue;
      this.overLimit++;
      this.parts.log.warning(
        `Freeing cluster link(${isInbound ? 'from' : 'to'} node ${node?.id ?? ''}, used memory: ` +
          `${sendBytes}) due to exceeding send buffer memory limit.`,
      );
      connection.fail();
    }
  }

  // ---- ConnectionEvents

  onPacket(connection: BusConnection, bytes: Buffer): void {
    connection.heardMs = this.parts.clock.monotonicNow();
    const type = packetType(bytes);
    if (type !== undefined) this.received[type]++;
    if (type !== undefined && type === this.dropped) return;
    const packet = decodePacket(bytes);
    if (packet !== undefined) this.parts.onPacket(packet, connection);
    else
      this.complain(connection, 'Ignoring a malformed packet, or one of an unsupported version,');
  }

  onBadPacket(connection: BusConnection): void {
    this.complain(connection, 'Bad message length or signature received');
  }

  private complain({ remoteIp }: BusConnection, what: string): void {
    if (this.throttle.allows(remoteIp))
      this.parts.log.warning(`${what} on the Cluster bus from ${remoteIp}`);
  }

  onClose(connection: BusConnection): void {
    if (this.connections.delete(connection)) this.parts.onClose(connection);
  }
}

function noPackets(): PacketCounts {
  return Object.fromEntries(PACKET_TYPES.map((type) => [type, 0])) as PacketCounts;
}

function peerOf(stream: Duplex, host: string): Peer {
  return stream instanceof Socket ? networkPeer(stream) : { ...IN_PROCESS, addr: `${host}:0` };
}
