/**
 * Builds and sends this node's bus packets. Redis: `clusterBuildMessageHdr`, `clusterSendPing` and
 * the other `clusterSend…` functions.
 */
import {
  type Extensions,
  type GossipEntry,
  type Header,
  MessageFlag,
  NodeFlag,
  type Packet,
  type PlainPacket,
} from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import { listOpenSlots } from './open-slots.js';
import type { ClusterView } from './view.js';

/** A packet gossips about a tenth of the nodes, and at least MIN_GOSSIP. */
const MIN_GOSSIP = 3;
const GOSSIP_SHARE = 10;
/** Maximum random draws per wanted gossip entry. */
const DRAWS = 3;

export class Messages {
  /** Whether writes are paused for a manual failover. All packets then carry the PAUSED flag. */
  isPaused = false;
  private readonly pings = new WeakMap<BusLink, number>();

  constructor(private readonly view: ClusterView) {}

  /** Sends a PING, PONG or MEET with gossip and extensions. */
  ping(link: BusLink, type: 'ping' | 'pong' | 'meet', messageFlags = 0): void {
    const { view } = this;
    const { node } = link;
    if (type !== 'pong') {
      node!.pingSentMs ||= view.nowMs;
      this.pings.set(link, this.pingsOn(link) + 1);
    }
    view.outputs.send(link, {
      type,
      header: this.header(MessageFlag.Extensions | messageFlags),
      gossip: this.gossipFor(node),
      extensions: this.extensionsFor(link),
    });
  }

  /** How many PINGs and MEETs a link has carried. */
  pingsOn(link: BusLink): number {
    return this.pings.get(link) ?? 0;
  }

  /** Broadcasts a PONG, to announce a change without waiting for the next ping. */
  pongAll(isMeant: (node: ClusterNode) => boolean = () => true): void {
    for (const node of this.others()) if (isMeant(node)) this.ping(node.link!, 'pong');
  }

  /** Sends this master's MIGRATING and IMPORTING slots to its respd replicas. */
  tellOpenSlots(): void {
    this.pongAll((node) => this.readsOpenSlots(node));
  }

  private readsOpenSlots(node: ClusterNode): boolean {
    return node.isRespd && node.master === this.view.myself;
  }

  fail(node: ClusterNode): void {
    this.broadcast({ type: 'fail', header: this.header(), node: node.id });
  }

  requestVotes(isForced: boolean): void {
    const header = this.header(isForced ? MessageFlag.ForceVote : 0);
    this.broadcast({ type: 'auth-req', header });
  }

  plain(link: BusLink, type: PlainPacket['type']): void {
    this.view.outputs.send(link, { type, header: this.header() });
  }

  /** Sends an UPDATE with the slots, config epoch and last import of `owner`. */
  update(link: BusLink, owner: ClusterNode): void {
    this.view.outputs.send(link, {
      type: 'update',
      header: { ...this.header(), lastImport: owner.lastImport },
      node: owner.id,
      configEpoch: owner.configEpoch,
      slots: this.view.slots.claimedBy(owner),
    });
  }

  publish(channel: Uint8Array, message: Uint8Array, isSharded: boolean): void {
    const header = this.header();
    if (!isSharded) {
      this.broadcast({ type: 'publish', header, channel, message });
      return;
    }
    const { myself } = this.view;
    for (const node of this.others()) {
      if (!node.isInShardOf(myself)) continue;
      this.view.outputs.send(node.link!, { type: 'publishshard', header, channel, message });
    }
  }

  private broadcast(packet: Packet): void {
    for (const { link } of this.others()) this.view.outputs.send(link!, packet);
  }

  /** Nodes with an open outbound link and a completed handshake. */
  private others(): ClusterNode[] {
    return this.view.all.filter((node) => node.link?.isOpen && !node.is(NodeFlag.Handshake));
  }

  private header(messageFlags = 0): Header {
    const { currentEpoch, facts, shardMaster, isUp, myself, settings, slots } = this.view;
    const { announced, usesTls } = settings;
    return {
      sender: myself.id,
      currentEpoch,
      configEpoch: shardMaster.configEpoch,
      slots: slots.claimedBy(shardMaster),
      offset: facts.offset,
      master: myself.master?.id ?? '',
      ip: announced.ip,
      port: usesTls ? announced.tlsPort : announced.port,
      otherPort: usesTls ? announced.port : announced.tlsPort,
      busPort: announced.busPort,
      flags: myself.flags,
      isRespd: true,
      lastImport: shardMaster.lastImport,
      isClusterOk: isUp,
      messageFlags:
        messageFlags |
        (this.isPaused ? MessageFlag.Paused : 0) |
        (this.view.hasDefinitions ? MessageFlag.Definitions : 0) |
        (facts.isDiverged ? MessageFlag.Diverged : 0),
    };
  }

  /**
   * Picks random nodes, plus all that `isUrgentNews` selects, so that failure reports spread
   * quickly.
   */
  private gossipFor(receiver: ClusterNode | undefined): GossipEntry[] {
    const { all, facts, myself } = this.view;
    const told: ClusterNode[] = [];
    const wanted = Math.min(
      Math.max(MIN_GOSSIP, Math.floor(all.length / GOSSIP_SHARE)),
      all.length - 2,
    );
    for (let draws = wanted * DRAWS; draws > 0 && told.length < wanted; draws--) {
      const node = all[Math.floor(facts.random() * all.length)]!;
      if (node === myself || node === receiver || isUrgentNews(node) || told.includes(node))
        continue;
      if (node.is(NodeFlag.Handshake) || (node.link === undefined && node.isWorking)) continue;
      told.push(node);
    }
    for (const node of all) if (isUrgentNews(node)) told.push(node);
    const originMs = facts.unixMs(0);
    return told.map((node) => this.entryOf(node, originMs));
  }

  /** @param originMs the Unix time of monotonic 0 */
  private entryOf(node: ClusterNode, originMs: number): GossipEntry {
    const { settings } = this.view;
    const seconds = (ms: number) => (ms === 0 ? 0 : Math.floor((originMs + ms) / 1000));
    return {
      id: node.id,
      pingSent: seconds(node.pingSentMs),
      pongReceived: seconds(node.pongReceivedMs),
      ip: node.ip,
      port: settings.usesTls ? node.tlsPort : node.port,
      otherPort: settings.usesTls ? node.port : node.tlsPort,
      busPort: node.busPort,
      // Redis copies the flags of an unknown node as they are, and would send it MEET.
      flags: node.flags & ~NodeFlag.Meet,
    };
  }

  /**
   * Redis before 7.0 drops packets with extensions, so a node that has not shown support gets only
   * the host name, if one is set. Redis 7.0 accepts that extension without advertising support.
   */
  private extensionsFor({ isInbound, node: receiver }: BusLink): Extensions {
    const { bans, myself, nowMs, settings, slots } = this.view;
    const { clientAddress, hostname, nodeName } = settings.announced;
    if (!receiver?.is(NodeFlag.Extensions)) return { hostname: hostname || undefined };
    const forgotten: { id: string; seconds: number }[] = [];
    for (const [id, untilMs] of bans) {
      if (this.view.isBanned(id))
        forgotten.push({ id, seconds: Math.floor((untilMs - nowMs) / 1000) });
    }
    return {
      hostname: hostname || undefined,
      nodeName: nodeName || undefined,
      shardId: myself.shardId,
      secret: receiver.isRespd ? this.view.secret : undefined,
      forgotten,
      // Redis 8 would take the IPv4 address for its internal secret.
      clientAddress: receiver.knowsClientAddresses ? clientAddress : undefined,
      // Only over the outbound link, so that updates arrive in order.
      openSlots: !isInbound && this.readsOpenSlots(receiver) ? listOpenSlots(slots) : undefined,
    };
  }
}

/** Whether a node is PFAIL, or is FAIL and still has slots. */
function isUrgentNews(node: ClusterNode): boolean {
  return node.is(NodeFlag.Pfail) || (node.is(NodeFlag.Fail) && node.slotCount > 0);
}
