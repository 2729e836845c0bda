/**
 * CLUSTER EXPLAIN: describes the cluster's problems and their fixes in plain sentences. It sends no
 * packets, and only compares the local view with the last packet header received from each node.
 * problems.ts has the checks that it shares with the doctor.
 */

import { SLOT_COUNT } from '../keyspace/key-slot.js';
import type { ClusterProblem, ClusterProblemKind } from '../server/api/cluster/cluster.js';
import type { Problem } from '../text/problem.js';
import { type Header, MessageFlag } from './bus/packet.js';
import { FLAG_NAMES, nodeFacts } from './node-line.js';
import type { NodesStore } from './nodes-store.js';
import {
  coverageProblem,
  FIX,
  type Member,
  nodeProblem,
  openSlotsProblem,
  quorumProblem,
  replicaProblem,
  slotsText,
} from './problems.js';
import type { SlotMoves } from './slot-migration/slot-moves.js';
import type { ClusterNode } from './state/cluster-node.js';
import type { ClusterState } from './state/cluster-state.js';
import { isHeldByImport } from './state/election.js';
import { MISSED_IMPORT } from './state/last-import.js';
import { hasSlot, isSameMap, toSlots } from './state/slot-map.js';
import { slotsIn } from './state/slot-table.js';
import type { ClusterView } from './state/view.js';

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
    const findings = this.problems().map(({ cure, description }) =>
      `${description} ${cure}`.trim(),
    );
    const nothing = isUp
      ? 'No problems were found.'
      : 'This master has just started, or was partitioned. It waits up to 5 seconds to hear from the other nodes.';
    return [
      `The cluster is ${isUp ? 'up' : 'down'}, as this node sees it. Nodes: ${nodes.size}. Masters with slots: ${size}.`,
      ...(findings.length > 0 ? findings : [nothing]),
    ];
  }

  problems(): ClusterProblem[] {
    const members = Array.from(this.view.nodes.values(), (node) => this.member(node));
    const problems = [...this.ofCluster(members), ...this.ofSlots()];
    for (const member of members) problems.push(...this.ofNode(member, members));
    return problems;
  }

  private *ofCluster(members: readonly Member[]): Generator<ClusterProblem> {
    yield* ofKind('no-quorum', quorumProblem(members));
    if (this.store.failure !== undefined) {
      yield* ofKind('config-unwritable', [
        `This node can't write its cluster-config-file (${this.store.failure}), so it cannot vote.`,
        "Check the disk and the directory's permissions.",
      ]);
    }
    const isMasterDown = this.view.myself.master?.isWorking === false;
    if (isMasterDown && isHeldByImport(this.view)) yield* ofKind('import-missed', MISSED_IMPORT);
    yield* ofKind('slots-uncovered', coverageProblem(members));
  }

  private *ofSlots(): Generator<ClusterProblem> {
    const { disputed, facts, myself, slots } = this.view;
    if (!myself.isMaster) return;
    if (disputed.length > 0) {
      yield* ofKind('slots-disputed', [
        `This node does not serve ${slotsText(toSlots(disputed))}: another master has a claim with the same config epoch, and this node can't save a new one.`,
        'Repair its disk, or send CLUSTER BUMPEPOCH to the other master.',
      ]);
    }
    for (const [way, open] of [
      ['to', slots.migrating],
      ['from', slots.importing],
    ] as const) {
      for (const [other, moving] of byNode(open.keys(), (slot) => open.get(slot))) {
        yield* ofKind('slots-open', openSlotsProblem(moving, way, this.name(other)));
      }
    }
    const isExpected = (slot: number) =>
      this.state.view.serves(slot) || this.moves.strays.has(slot);
    const foreign: number[] = [];
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      if (facts.keysIn(slot) > 0 && !isExpected(slot)) foreign.push(slot);
    if (foreign.length > 0) {
      yield* ofKind('keys-unreachable', [
        `This node has unreachable keys in ${slotsText(foreign)}, which it does not own.`,
        `Run ${FIX} with --cluster-search-multiple-owners.`,
      ]);
    }
  }

  private *ofNode(member: Member, members: readonly Member[]): Generator<ClusterProblem> {
    const node = this.view.nodes.get(member.id)!;
    const problem = nodeProblem(member, members, this.state.failures.countReports(node));
    if (problem !== undefined) return yield* ofKind('node-down', problem);
    const { name } = member;
    const { isUp, slots } = this.view;
    if (this.state.failures.countReports(node) > 0) {
      const reporters = Array.from(node.reports.keys(), (other) => this.name(other)).join(', ');
      yield* ofKind('node-suspected', [
        `${name} answers this node, but not ${reporters}.`,
        'Check the network between them.',
      ]);
    }
    const unprotected = replicaProblem(member, members);
    if (unprotected !== undefined) yield* ofKind('no-replica', [unprotected, '']);
    const said = this.lastHeaders.get(node);
    const saysDiverged = said?.isRespd && (said.messageFlags & MessageFlag.Diverged) !== 0;
    if (node === this.view.myself ? this.view.facts.isDiverged : saysDiverged) {
      yield* ofKind('replica-diverged', [
        `${name} has diverged from its master: it could not apply a command. It ranks last in an election until it has resynchronized.`,
        'Its log and INFO replication name the command.',
      ]);
    }
    if (said === undefined) return;
    if (said.isClusterOk !== isUp) {
      yield* ofKind('states-differ', [
        `${name} last said that the cluster is ${isUp ? 'down' : 'up'}.`,
        'Send it CLUSTER NODES to see its view.',
      ]);
    }
    if (said.master !== '' || isSameMap(said.slots, node.slots)) return;
    for (const [owner, claimed] of byNode(slotsIn(said.slots), (slot) => slots.owners[slot])) {
      if (owner === node) continue;
      yield* ofKind('claims-conflict', [
        `${name} claims ${slotsText(claimed)} under epoch ${said.configEpoch}, and ${this.name(owner)} under epoch ${owner.configEpoch}.`,
        'The greater epoch wins; if the conflict persists, send CLUSTER BUMPEPOCH to the node that has the data.',
      ]);
    }
    const dropped = slotsIn(node.slots).filter((slot) => !hasSlot(said.slots, slot));
    if (dropped.length > 0) {
      yield* ofKind('claim-dropped', [
        `This node redirects clients for ${slotsText(dropped)} to ${name}, which has given up that claim.`,
        `Run ${FIX}.`,
      ]);
    }
  }

  private member(node: ClusterNode): Member {
    return {
      id: node.id,
      name: this.name(node),
      host: node.ip,
      busPort: node.busPort,
      flags: FLAG_NAMES.filter(([, flag]) => node.is(flag)).map(([name]) => name),
      masterId: node.master?.id,
      slots: node.slotCount === 0 ? [] : slotsIn(node.slots),
    };
  }

  private name(node: ClusterNode): string {
    const { ip, nodeName, port, tlsPort } = nodeFacts(this.view, node);
    return `${ip}:${port || tlsPort} (${nodeName || node.id.slice(0, 8)})`;
  }
}

function ofKind(kind: ClusterProblemKind, problem: Problem | undefined): ClusterProblem[] {
  return problem === undefined ? [] : [{ kind, description: problem[0], cure: problem[1] }];
}

function byNode(
  slots: Iterable<number>,
  nodeOf: (slot: number) => ClusterNode | undefined,
): Map<ClusterNode, number[]> {
  const groups = new Map<ClusterNode, number[]>();
  for (const slot of slots) {
    const node = nodeOf(slot);
    if (node !== undefined) groups.getOrInsertComputed(node, () => []).push(slot);
  }
  return groups;
}
