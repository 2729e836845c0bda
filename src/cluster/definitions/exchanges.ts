/**
 * Anti-entropy: two nodes compare their definitions, and each master takes what the other has in a newer version.
 * A replica takes only the versions, from its master.
 *
 *     A ──▶ B   CLUSTER PEER DEFINITIONS   A's entries
 *     A ◀── B                              B's entries, with the content of those that win
 *     A ──▶ B   CLUSTER PEER DEFINITIONS   the same from A, if any of its entries win
 *
 * A master starts an exchange after a change, when a node has connected or changed its role, and on a slow timer.
 */
import type { Reply } from '../../server/network/resp-client.js';
import { NodeFlag } from '../bus/packet.js';
import { shardName } from '../fan-out/attempt.js';
import { encode, versionOf } from '../fan-out/codec.js';
import { UNDECODABLE_REPLY, UNDECODABLE_REQUEST } from '../fan-out/messages.js';
import { PeerFailure } from '../fan-out/peer-links.js';
import type { ClusterNode } from '../state/cluster-node.js';
import type { Applier } from './applier.js';
import { byName, type Entry, isVersioned, wins } from './entry.js';
import { mustJoin } from './membership.js';
import type { DefinitionParts } from './parts.js';
import { decodeSummary, type Summary } from './summary.js';

/** The slow timer takes one node in each period, if its last exchange is REPEAT_MS ago. */
const PERIOD_MS = 1000;
const REPEAT_MS = 5000;

export type Outcome = Summary | PeerFailure;

class Partner {
  isPending = true;
  isRunning = false;
  /** Whether an exchange has ended since the node connected, other than by its not knowing this node. */
  isMet = false;
  /** The node's bus link and role at the start of the last exchange. */
  link: object | undefined = undefined;
  wasMaster = false;
  /** As of its last message. */
  clusterId: string | undefined = undefined;
  triedMs = 0;
  problem: string | undefined = undefined;
  conflicts: readonly string[] = [];
}

export class Exchanges {
  /** Whether a write pause or a freeze has kept this node from applying something. */
  private isBehind = true;
  private readonly partners = new WeakMap<ClusterNode, Partner>();
  private timerMs = 0;

  constructor(
    private readonly parts: DefinitionParts,
    private readonly applier: Applier,
  ) {}

  get isEnabled(): boolean {
    return this.parts.config.values['cluster-query-scope'] !== 'node';
  }

  /** Whether the first exchange with some master is under way. */
  get isMeeting(): boolean {
    return this.nodes.some((node) => {
      const { isMet, isRunning } = this.partnerOf(node);
      return node.isMaster && isRunning && !isMet;
    });
  }

  get otherHolders(): ClusterNode[] {
    const { layout, view } = this.parts;
    return layout.holders.filter((node) => node !== view.myself && node.isRespd);
  }

  /** The nodes that a master keeps up to date. */
  private get nodes(): ClusterNode[] {
    return this.parts.view.all.filter((node) => this.concerns(node));
  }

  /** Schedules an exchange with all nodes, or only with this node's replicas. */
  broadcast(to: 'all' | 'replicas'): void {
    for (const node of this.nodes)
      if (to === 'all' || !node.isMaster) this.partnerOf(node).isPending = true;
  }

  /** Tries again with the masters that have not known this node yet. */
  meet(): void {
    for (const node of this.nodes) {
      const partner = this.partnerOf(node);
      partner.isPending ||= node.isMaster && !partner.isMet;
      this.startIfPending(node);
    }
  }

  /** Starts the exchanges that are pending. */
  startPending(): void {
    for (const node of this.nodes) this.startIfPending(node);
  }

  startIfPending(node: ClusterNode): void {
    if (!this.concerns(node) || !node.isWorking) return;
    const partner = this.partnerOf(node);
    const isNew = partner.link !== node.inbound || partner.wasMaster !== node.isMaster;
    if (partner.isRunning || !(isNew || partner.isPending)) return;
    if (isNew) partner.isMet = false;
    partner.link = node.inbound;
    partner.wasMaster = node.isMaster;
    partner.isPending = false;
    partner.isRunning = true;
    this.run(node, (outcome) => {
      partner.isRunning = false;
      partner.isMet ||= !(outcome instanceof PeerFailure && outcome.kind === 'transient');
      this.parts.waits.poll();
      this.startIfPending(node);
    });
  }

  /** Makes up for what a write pause or a freeze has prevented. */
  resume(): void {
    if (!this.isBehind || !this.isEnabled || !this.parts.view.myself.isMaster) return;
    if (!this.applier.mayWrite || this.parts.freezes.isFrozen) return;
    this.isBehind = false;
    this.broadcast('all');
    this.startPending();
  }

  tick(): void {
    const { clock, ledger, view } = this.parts;
    const nowMs = clock.monotonicNow();
    if (nowMs - this.timerMs < PERIOD_MS) return;
    this.timerMs = nowMs;
    const partners = this.nodes
      .filter((node) => node.isWorking)
      .map((node) => this.partnerOf(node));
    const isSettled = partners.every((each) => !each.isPending && !each.isRunning && !each.problem);
    if (isSettled && view.all.every((node) => node.isWorking)) ledger.prune();
    const [oldest] = partners.sort((a, b) => a.triedMs - b.triedMs);
    if (oldest !== undefined && nowMs - oldest.triedMs > REPEAT_MS) oldest.isPending = true;
    this.startPending();
  }

  conflictIn(names: readonly string[]): string | undefined {
    for (const node of this.parts.layout.holders) {
      const name = this.partnerOf(node).conflicts.find((each) => names.includes(each));
      if (name !== undefined) return `ERR ${conflictText(node, name)}`;
    }
    return undefined;
  }

  run(node: ClusterNode, onEnd: (outcome: Outcome) => void): void {
    const { clock, ledger } = this.parts;
    this.partnerOf(node).triedMs = clock.monotonicNow();
    const end = (outcome: Outcome) => {
      this.note(node, outcome);
      onEnd(outcome);
    };
    this.send(node, this.summaryOf(ledger.entries()), (outcome) => {
      const offer = outcome instanceof PeerFailure ? [] : this.offerFor(outcome);
      if (offer.some(({ content }) => content !== undefined))
        this.send(node, this.summaryOf(offer), end);
      else end(outcome);
    });
  }

  /** One direction of an exchange, at once, with a node in this process. */
  pushTo(other: Exchanges): void {
    other.take(this.summaryOf(this.offerFor(other.summaryOf(other.parts.ledger.entries()))));
  }

  /** The receiving end. @returns the reply */
  answer(message: Uint8Array): Buffer {
    const theirs = decodeSummary(message);
    if (theirs === undefined) throw UNDECODABLE_REQUEST;
    this.take(theirs);
    return encode(this.summaryOf(this.offerFor(theirs)), versionOf(message));
  }

  private concerns(node: ClusterNode): boolean {
    const { myself } = this.parts.view;
    if (node === myself || !myself.isMaster || !this.isEnabled) return false;
    return (
      node.isRespd && !node.is(NodeFlag.Handshake) && (node.isMaster || node.master === myself)
    );
  }

  private partnerOf(node: ClusterNode): Partner {
    return this.partners.getOrInsertComputed(node, () => new Partner());
  }

  private summaryOf(entries: readonly Entry[]): Summary {
    const { facts, myself } = this.parts.view;
    const { clusterId } = this.parts.ledger;
    return {
      nodeId: myself.id,
      clusterId,
      isMaster: myself.isMaster,
      offset: facts.offset,
      entries,
    };
  }

  private offerFor(theirs: Summary): Entry[] {
    const { ledger, store, view } = this.parts;
    if (!theirs.isMaster || !view.myself.isMaster) return ledger.entries();
    const known = byName(theirs.entries);
    const mayJoin = theirs.clusterId !== ledger.clusterId;
    return ledger.entries().map((entry) => {
      const { digest, name } = entry;
      const other = known.get(name);
      const isNeeded = digest !== '' && digest !== other?.digest && (mayJoin || wins(entry, other));
      return isNeeded ? { ...entry, content: store.content(name) } : entry;
    });
  }

  private take(summary: Summary): void {
    const { ledger, view } = this.parts;
    const sender = view.nodes.get(summary.nodeId);
    if (!summary.isMaster || sender === undefined) return;
    const { clusterId, entries } = summary;
    this.partnerOf(sender).clusterId = clusterId;
    const idOf = (node: ClusterNode) =>
      node === view.myself ? ledger.clusterId : this.partnerOf(node).clusterId;
    const both = { mine: ledger.entries(), theirs: entries };
    if (mustJoin(this.parts, sender, both, idOf)) {
      ledger.join(clusterId);
      this.broadcast('all');
    }
    if (clusterId !== ledger.clusterId) return;
    if (view.myself.isMaster) this.merge(sender, entries);
    else if (sender === view.myself.master) {
      for (const entry of entries) ledger.mirror(entry);
      ledger.prune();
    }
  }

  private merge(sender: ClusterNode, all: readonly Entry[]): void {
    const { freezes, layout, ledger, store, view } = this.parts;
    // What no client has created in this cluster comes only from the masters that serve its slots.
    const entries = sender.isVoter || layout.holders.length === 0 ? all : all.filter(isVersioned);
    this.resume();
    // A command that deletes keys holds a freeze. Its tombstone must not overtake it and remove the index first.
    const mayOvertake =
      freezes.isFrozen &&
      entries.some(
        (entry) => entry.deletesKeys && store.digest(entry.name) !== '' && ledger.isNews(entry),
      );
    if (this.applier.mayWrite && !mayOvertake) {
      if (sender.isVoter && !view.myself.isVoter) this.applier.removeOwn(entries);
      this.applier.merge(entries);
    } else this.isBehind ||= entries.some((entry) => ledger.isNews(entry));
    for (const { idleMs, name } of entries) if (idleMs !== undefined) store.noteUse(name, idleMs);
  }

  private send(
    node: ClusterNode,
    summary: Summary,
    onEnd: (outcome: Outcome) => void,
    isRetry = false,
  ): void {
    const { config, links } = this.parts;
    links.send({
      node,
      commands: [['CLUSTER', 'PEER', 'DEFINITIONS', (version) => encode(summary, version)]],
      timeoutMs: config.values['cluster-query-timeout'],
      onEnd: (reply) => {
        const failure = failureOf(reply);
        if (failure?.kind === 'transient' && !isRetry) this.send(node, summary, onEnd, true);
        else if (failure !== undefined) onEnd(failure);
        else {
          const theirs = decodeSummary(reply);
          if (theirs !== undefined) this.take(theirs);
          onEnd(theirs ?? UNDECODABLE_REPLY);
        }
      },
    });
  }

  /** Logs each problem and conflict when it first appears. */
  private note(node: ClusterNode, outcome: Outcome): void {
    const { ledger, log, view } = this.parts;
    const partner = this.partnerOf(node);
    if (outcome instanceof PeerFailure) {
      if (outcome.kind === 'other' && outcome.text !== partner.problem)
        log.warning(`Could not exchange search definitions. ${shardName(node)} ${outcome.text}`);
      partner.problem = outcome.text;
      return;
    }
    partner.problem = undefined;
    const areCompared =
      outcome.isMaster && view.myself.isMaster && outcome.clusterId === ledger.clusterId;
    const entries = areCompared ? outcome.entries : [];
    const conflicts = entries.flatMap((theirs) => {
      const mine = ledger.entry(theirs.name);
      if (mine === undefined || mine.digest === theirs.digest) return [];
      return wins(theirs, mine) || wins(mine, theirs) ? [] : [theirs.name];
    });
    for (const name of conflicts)
      if (!partner.conflicts.includes(name)) log.warning(conflictText(node, name));
    partner.conflicts = conflicts;
  }
}

/** A node that is loading counts as down: it catches up when it has finished. */
export function failureOf(reply: Reply | PeerFailure): PeerFailure | undefined {
  if (reply instanceof PeerFailure) return reply;
  if (!(reply instanceof Error)) return undefined;
  const { message } = reply;
  return new PeerFailure(message.startsWith('LOADING') ? 'down' : 'other', `replies: ${message}`);
}

function conflictText(node: ClusterNode, name: string): string {
  return (
    `${shardName(node)} has a conflicting definition of ${name}. Drop it without its documents and create it again, ` +
    'or make the masters agree under cluster-query-scope node'
  );
}
