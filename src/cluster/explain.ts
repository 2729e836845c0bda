/**
 * CLUSTER EXPLAIN: describes the cluster's problems and their fixes in plain sentences. It sends no
 * packets, and only compares the local view with the last packet header received from each node.
 */

import { SLOT_COUNT } from '../keyspace/key-slot.js';
import { toRanges } from '../server/api/cluster/slot-moves.js';
import { type Header, MessageFlag, NodeFlag } from './bus/packet.js';
import { nodeFacts } from './node-line.js';
import type { NodesStore } from './nodes-store.js';
import type { SlotMoves } from './slot-migration/slot-moves.js';
import type { ClusterNode } from './state/cluster-node.js';
import type { ClusterState } from './state/cluster-state.js';
import { hasSlot, toSlots } from './state/slot-map.js';
import { slotsIn } from './state/slot-table.js';
import type { ClusterView } from './state/view.js';

const SHOWN_RANGES = 8;
const FIX = 'redis-cli --cluster fix';

export class Explainer {
  private readonly view: ClusterView;
  private readonly lastHeaders = new WeakMap<ClusterNode, Header>();

  constructor(
    private readonly state: ClusterState,
    private readonly store: NodesStore,
    private readonly moves: SlotMoves,
  ) {
    this.view = state.view;
  }

  heard(sender: ClusterNode, header: Header): void {
    this.lastHeaders.set(sender, header);
  }

  sentences(): string[] {
    const { isUp, nodes, size } = this.view;
    const findings = [...this.ofCluster(), ...this.ofSlots()];
    for (const node of nodes.values()) findings.push(...this.ofNode(node));
    const nothing = isUp
      ? 'No problems were found.'
      : 'This master has just started, or was partitioned. It waits up to 5 seconds to hear from the other nodes.';
    return [
      `The cluster is ${isUp ? 'up' : 'down'}, as this node sees it. Nodes: ${nodes.size}. Masters with slots: ${size}.`,
      ...(findings.length > 0 ? findings : [nothing]),
    ];
  }

  private *ofCluster(): Generator<string> {
    const { nodes, quorum, size } = this.view;
    const working = [...nodes.values()].filter((node) => node.isVoter && node.isWorking).length;
    if (size > 0 && working < quorum) {
      yield `This node reaches ${working} of ${size} masters, but needs ${quorum} to serve clients or hold an election. Check the network. If the others are permanently lost, send CLUSTER FAILOVER TAKEOVER to their replicas.`;
    }
    if (this.store.failure !== undefined) {
      yield `This node can't write its cluster-config-file (${this.store.failure}), so it cannot vote. Check the disk and the directory's permissions.`;
    }
  }

  private *ofSlots(): Generator<string> {
    const { disputed, facts, myself, slots } = this.view;
    const all = toSlots([{ from: 0, to: SLOT_COUNT - 1 }]);
    const free = all.filter((slot) => slots.owners[slot] === undefined);
    if (free.length > 0) {
      yield `No node serves ${named(free)}. Send CLUSTER ADDSLOTSRANGE to a master, or run ${FIX}.`;
    }
    if (!myself.isMaster) return;
    if (disputed.length > 0) {
      yield `This node does not serve ${named(toSlots(disputed))}: another master has a claim with the same config epoch, and this node can't save a new one. Repair its disk, or send CLUSTER BUMPEPOCH to the other master.`;
    }
    for (const [way, open] of [
      ['to', slots.migrating],
      ['from', slots.importing],
    ] as const) {
      for (const [other, moving] of byNode(open.keys(), (slot) => open.get(slot))) {
        yield `This node is moving ${named(moving)} ${way} ${this.name(other)}. If no resharding is running, run ${FIX}.`;
      }
    }
    const isExpected = (slot: number) =>
      this.state.view.serves(slot) || this.moves.strays.has(slot);
    const foreign = all.filter((slot) => facts.keysIn(slot) > 0 && !isExpected(slot));
    if (foreign.length > 0) {
      yield `This node has unreachable keys in ${named(foreign)}, which it does not own. Run ${FIX} with --cluster-search-multiple-owners.`;
    }
  }

  private *ofNode(node: ClusterNode): Generator<string> {
    const name = this.name(node);
    if (node.is(NodeFlag.Handshake)) {
      yield `No reply to the handshake yet from ${node.ip}, bus port ${node.busPort}. Check that this port is open, too.`;
    } else if (node.is(NodeFlag.NoAddress)) {
      yield `Another node has the address of ${node.id}. Send CLUSTER MEET with its new address, or CLUSTER FORGET if it is gone.`;
    } else if (node.is(NodeFlag.Fail)) yield `${name} has failed. ${this.cureFor(node)}`;
    else if (node.is(NodeFlag.Pfail)) {
      yield `${name} does not answer this node (PFAIL). Failure reports from other masters: ${this.state.failures.countReports(node)}. Check its process and its bus port ${node.busPort}.`;
    } else yield* this.ofWorking(node, name);
  }

  private cureFor(node: ClusterNode): string {
    if (!node.isVoter) return `It has no slots. Restart it, or send CLUSTER FORGET ${node.id}.`;
    const slots = named(slotsIn(node.slots));
    const successor = [...node.replicas].find(({ isWorking }) => isWorking);
    if (successor === undefined) return `No replica can take over ${slots}. Restart the node.`;
    return `Its replica ${this.name(successor)} has not taken over ${slots} yet. Check that replica's server log, or send it CLUSTER FAILOVER FORCE.`;
  }

  private *ofWorking(node: ClusterNode, name: string): Generator<string> {
    const { isUp, slots } = this.view;
    if (this.state.failures.countReports(node) > 0) {
      const reporters = Array.from(node.reports.keys(), (other) => this.name(other)).join(', ');
      yield `${name} answers this node, but not ${reporters}. Check the network between them.`;
    }
    if (node.isVoter && node.replicas.size > 0 && node.workingReplicas === 0) {
      yield `${name} has no working replica: its slots cannot fail over.`;
    }
    const said = this.lastHeaders.get(node);
    const saysDiverged = said?.isRespd && (said.messageFlags & MessageFlag.Diverged) !== 0;
    if (node === this.view.myself ? this.view.facts.isDiverged : saysDiverged) {
      yield `${name} has diverged from its master: it could not apply a command. It ranks last in an election until it has resynchronized. Its log and INFO replication name the command.`;
    }
    if (said === undefined) return;
    if (said.isClusterOk !== isUp) {
      yield `${name} last said that the cluster is ${isUp ? 'down' : 'up'}. Send it CLUSTER NODES to see its view.`;
    }
    if (said.master !== '') return;
    for (const [owner, claimed] of byNode(slotsIn(said.slots), (slot) => slots.owners[slot])) {
      if (owner === node) continue;
      yield `${name} claims ${named(claimed)} under epoch ${said.configEpoch}, and ${this.name(owner)} under epoch ${owner.configEpoch}. The greater epoch wins; if the conflict persists, send CLUSTER BUMPEPOCH to the node that has the data.`;
    }
    const dropped = slotsIn(node.slots).filter((slot) => !hasSlot(said.slots, slot));
    if (dropped.length > 0) {
      yield `This node redirects clients for ${named(dropped)} to ${name}, which has given up that claim. Run ${FIX}.`;
    }
  }

  private name(node: ClusterNode): string {
    const { ip, nodeName, port, tlsPort } = nodeFacts(this.view, node);
    return `${ip}:${port || tlsPort} (${nodeName || node.id.slice(0, 8)})`;
  }
}

function named(slots: readonly number[]): string {
  const ranges = toRanges(slots).map(({ from, to }) => (from === to ? from : `${from}-${to}`));
  const more = ranges.length > SHOWN_RANGES ? ` and others, ${slots.length} in all` : '';
  return `slot${slots.length > 1 ? 's' : ''} ${ranges.slice(0, SHOWN_RANGES).join(', ')}${more}`;
}

function byNode(
  slots: Iterable<number>,
  nodeOf: (slot: number) => ClusterNode | undefined,
): Map<ClusterNode, number[]> {
  const groups = new Map<ClusterNode, number[]>();
  for (const slot of slots) {
    const node = nodeOf(slot);
    if (node === undefined) continue;
    if (!groups.has(node)) groups.set(node, []);
    groups.get(node)!.push(slot);
  }
  return groups;
}
