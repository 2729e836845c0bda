/**
 * Processes a bus packet: identifies and validates the sender, applies the header, and dispatches
 * by type. Redis: `clusterProcessPacket`.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  type Extensions,
  type Header,
  MessageFlag,
  NO_CLIENT_ADDRESS,
  NO_IMPORT,
  NodeFlag,
  type Packet,
  type PingPacket,
} from '../bus/packet.js';
import { type Addresses, addressOf, canBeDialed } from './addresses.js';
import type { Ballots } from './ballots.js';
import type { Claims } from './claims.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import type { Election } from './election.js';
import type { Failures } from './failures.js';
import type { Gossip } from './gossip.js';
import type { Handshakes } from './handshakes.js';
import { noteImport } from './last-import.js';
import type { ManualFailover } from './manual-failover.js';
import type { MasterProbe } from './master-probe.js';
import type { Messages } from './messages.js';
import { mirrorOpenSlots } from './open-slots.js';
import type { Roles } from './roles.js';
import type { SenderRole } from './sender-role.js';
import type { Ties } from './ties.js';
import type { ClusterView } from './view.js';
import type { Votes } from './votes.js';

/** Upper limit for a ban received in a forgotten-node extension. */
const MAX_BAN_SECONDS = 86_400;

export interface ReceiverParts {
  readonly view: ClusterView;
  readonly addresses: Addresses;
  readonly ballots: Ballots;
  readonly claims: Claims;
  readonly election: Election;
  readonly failures: Failures;
  readonly gossip: Gossip;
  readonly handshakes: Handshakes;
  readonly manual: ManualFailover;
  readonly messages: Messages;
  readonly probe: MasterProbe;
  readonly roles: Roles;
  readonly senderRole: SenderRole;
  readonly ties: Ties;
  readonly votes: Votes;
}

export class Receiver {
  constructor(private readonly parts: ReceiverParts) {}

  receive(packet: Packet, link: BusLink): void {
    const { addresses, handshakes, messages, view, votes } = this.parts;
    const { header, type } = packet;
    const epoch = Math.max(
      header.currentEpoch,
      header.configEpoch,
      type === 'update' ? packet.configEpoch : 0,
    );
    if (!view.isCredible(epoch)) {
      view.complain(
        `Ignoring a packet from ${header.sender}: its epoch ${epoch} is implausibly high.`,
      );
      return;
    }
    const sender = link.isInbound
      ? this.inboundSender(header, link)
      : this.outboundSender(packet, link);
    if (sender !== undefined) {
      // It may be a reservation, which a restart must not forget.
      if (epoch > view.currentEpoch && view.myself.isVoter) view.changed(true);
      view.currentEpoch = Math.max(view.currentEpoch, epoch);
      this.applyHeader(sender, packet, link);
      this.dispatch(packet, sender, link);
    }
    if (!link.isInbound || (type !== 'ping' && type !== 'meet')) return;
    addresses.learnOwn(link, type);
    const address = addressOf(header, link);
    if (sender !== undefined) addresses.update(sender, address);
    else if (type === 'meet' && canBeDialed(address)) handshakes.begin(address, 0);
    // Send the PONG last, so that a sender with stale slots receives the UPDATE first.
    messages.ping(link, 'pong', votes.pongFlags(sender, link));
  }

  /** Looks up another node whose handshake is complete. */
  private member(id: string): ClusterNode | undefined {
    const node = this.parts.view.nodes.get(id);
    return node?.is(NodeFlag.Myself | NodeFlag.Handshake) ? undefined : node;
  }

  /**
   * The sender of a packet on an inbound link. The link is bound to the first known node that uses
   * it.
   */
  private inboundSender(header: Header, link: BusLink): ClusterNode | undefined {
    if (link.node !== undefined) return link.node.id === header.sender ? link.node : undefined;
    const sender = this.member(header.sender);
    if (sender === undefined) return undefined;
    if (sender.inbound !== undefined) this.parts.view.outputs.disconnect(sender.inbound);
    link.node = sender;
    sender.inbound = link;
    // The node has connected to us, so it needs no further MEET.
    sender.flags &= ~NodeFlag.Meet;
    return sender;
  }

  /** The sender of a packet on an outbound link. Undefined if it is not the expected node. */
  private outboundSender({ header, type }: Packet, link: BusLink): ClusterNode | undefined {
    const { addresses, handshakes } = this.parts;
    const node = link.node!;
    if (node.is(NodeFlag.Handshake)) {
      return type === 'pong' && handshakes.finish(link, header) ? node : undefined;
    }
    if (node.id !== header.sender) {
      addresses.markNoAddress(node);
      return undefined;
    }
    addresses.reached(node, link, header);
    return node;
  }

  /** Applies the header, which all packet types share. */
  private applyHeader(sender: ClusterNode, { header, type }: Packet, link: BusLink): void {
    const { claims, manual, senderRole, view } = this.parts;
    sender.dataReceivedMs = view.nowMs;
    sender.offset = header.offset;
    sender.offsetMs = view.nowMs;
    sender.isRespd = header.isRespd;
    sender.knowsClientAddresses = header.isRespd || (header.flags & NodeFlag.LightPublish) !== 0;
    sender.flags = (sender.flags & ~NodeFlag.NoFailover) | (header.flags & NodeFlag.NoFailover);
    if ((header.messageFlags & MessageFlag.Extensions) !== 0) sender.flags |= NodeFlag.Extensions;
    senderRole.take(sender, header);
    const isCurrentClaim = header.master === '' && header.configEpoch === sender.configEpoch;
    if (isCurrentClaim && type !== 'update')
      noteImport(view, sender, header.lastImport ?? NO_IMPORT, 'own');
    // Two nodes that disagree would otherwise exchange UPDATEs without pause.
    if (type !== 'update') claims.sendUpdateIfStale(sender, header, link);
    manual.heard(sender, header);
  }

  private dispatch(packet: Packet, sender: ClusterNode, link: BusLink): void {
    const { claims, election, failures, manual, ties, view, votes } = this.parts;
    switch (packet.type) {
      case 'ping':
      case 'pong':
      case 'meet':
        this.processPing(packet, sender, link);
        return;
      case 'fail': {
        const failed = this.member(packet.node);
        if (failed === undefined || failed.is(NodeFlag.Fail)) return;
        view.log('notice', `FAIL message received from ${sender} about ${failed}`);
        failures.markFail(failed);
        return;
      }
      case 'auth-req':
        claims.updateReplica(sender, packet.header, link);
        election.heardRequest(sender, packet.header);
        votes.requested(sender, packet.header, link);
        return;
      case 'auth-ack':
        election.voted(sender, packet.header);
        return;
      case 'mfstart':
        if (view.myself.isMaster && sender.master === view.myself) manual.requested(sender);
        return;
      case 'update': {
        const owner = this.member(packet.node);
        if (owner === undefined) return;
        claims.applyRelayed(owner, packet.configEpoch, packet.slots);
        noteImport(view, owner, packet.header.lastImport ?? NO_IMPORT, 'relayed');
        ties.heardOf(owner, packet.configEpoch, packet.slots);
        votes.polledAbout(owner, link);
        if (sender.isRespd && link.isInbound)
          claims.sendNewer(sender, packet.configEpoch, packet.slots, link);
        return;
      }
      // `Cluster.receive` delivers pub/sub messages. Module messages are ignored.
      case 'publish':
      case 'publishshard':
      case 'module':
    }
  }

  // ---- PING, PONG, MEET

  private processPing(packet: PingPacket, sender: ClusterNode, link: BusLink): void {
    const { ballots, claims, failures, gossip, probe, view } = this.parts;
    const { extensions, header, type } = packet;
    if (type === 'pong' && !link.isInbound) {
      sender.pongReceivedMs = view.nowMs;
      sender.pingSentMs = 0;
      sender.answeredLink = link;
      failures.clearFailureIfNeeded(sender);
      probe.answered(sender, header, link);
      ballots.answered(sender, header, link);
    }
    this.takeNames(sender, extensions);
    this.takeClientAddress(sender, extensions);
    this.takeBans(sender, extensions);
    const { secret } = extensions;
    if (secret !== undefined && secret < view.secret) view.secret = secret;
    gossip.hear(packet, sender);
    claims.updateReplica(sender, header, link);
    if (header.master !== '' || header.configEpoch !== sender.configEpoch) return;
    const { openSlots, shardId } = extensions;
    if (shardId !== undefined) this.takeShard(sender, shardId);
    if (openSlots !== undefined && view.myself.master === sender) mirrorOpenSlots(view, openSlots);
  }

  private takeNames(sender: ClusterNode, { hostname = '', nodeName = '' }: Extensions): void {
    if (sender.hostname === hostname && sender.nodeName === nodeName) return;
    sender.hostname = hostname;
    sender.nodeName = nodeName;
    this.parts.view.changed();
  }

  private takeClientAddress(sender: ClusterNode, extensions: Extensions): void {
    const { clientAddress = NO_CLIENT_ADDRESS, shardId } = extensions;
    // A sender that does not know this node yet omits most extensions, including the shard ID.
    // Redis 8 repeats, as its own secret, the IPv4 address that a Valkey node has sent it.
    if (shardId === undefined || !sender.knowsClientAddresses) return;
    if (isDeepStrictEqual(sender.clientAddress, clientAddress)) return;
    sender.clientAddress = clientAddress;
    this.parts.view.changed();
  }

  private takeBans(sender: ClusterNode, { forgotten = [] }: Extensions): void {
    const { view } = this.parts;
    for (const { id, seconds } of forgotten) {
      const node = this.member(id);
      if (node === undefined || node === sender || node === view.myself.master) continue;
      view.bans.set(id, view.nowMs + Math.min(seconds, MAX_BAN_SECONDS) * 1000);
      view.remove(node);
    }
  }

  /**
   * Records a master's shard ID. A shard has one master, so if this node is an older master with
   * the same ID, it takes a new one.
   */
  private takeShard(master: ClusterNode, shardId: string): void {
    const { roles, view } = this.parts;
    const { facts, myself } = view;
    roles.setShard(master, shardId);
    if (myself.isMaster && myself.shardId === shardId && myself.configEpoch < master.configEpoch) {
      roles.setShard(myself, facts.newId());
    }
  }
}
