/**
 * Safety invariants of votes, epochs and slots, which hold at every instant.
 *
 *     C1   A node votes for one candidate per epoch, even across a crash.
 *     C2   No two nodes win an election for the same epoch among the same masters. Majorities of
 *          two different sets need not intersect, and the protocol changes the set without
 *          consensus: a master and its successor may each vote. The resulting collision is
 *          resolved like that of epochs taken without votes (C8).
 *     C3   The epoch that a master sends never decreases, nor does that of its last vote. No epoch
 *          that a node knows is above its currentEpoch.
 *     C4   A slot passes only to a greater epoch, unless its owner released it or an admin moved it.
 *     C5   See writers.ts.
 *     C10  A forgotten node does not return while its ban lasts.
 *     C11  See packet-bound.ts.
 */
import type { Packet } from '../../../../src/cluster/bus/packet.js';
import type { ClusterNode } from '../../../../src/cluster/state/cluster-node.js';
import { hasSlot } from '../../../../src/cluster/state/slot-map.js';
import { Violation } from '../../world.js';
import { PacketBound } from '../packet-bound.js';
import type { Group } from './group.js';
import type { Machine, Watcher } from './machine.js';
import { Writers } from './writers.js';

const WON = /^configEpoch set to (\d+) after successful failover/;

/** What a machine has done so far. */
class Past {
  /** Candidates, by epoch. */
  readonly votes = new Map<number, Machine>();
  sentEpoch = 0;
  /** The master that it last tried to replace. */
  master = '';
  /** The claimants of the group's slots in its view, at the last check. */
  claimants: (ClusterNode | undefined)[] = [];
  readonly epochs: number[] = [];
}

export class Safety implements Watcher {
  readonly counts = { elections: 0, splitVotes: 0, updates: 0, migrations: 0 };
  private readonly pasts: readonly Past[];
  private readonly winners = new Map<string, Machine>();
  private readonly writers: Writers;
  private readonly bound = new PacketBound();

  constructor(private readonly group: Group) {
    this.pasts = group.machines.map(() => new Past());
    this.writers = new Writers(group);
    for (const machine of group.machines) machine.watcher = this;
  }

  started(machine: Machine): void {
    this.pasts[machine.host.index]!.claimants = [];
    this.writers.wakes(machine);
    this.changed(machine);
  }

  ticked(machine: Machine): void {
    this.writers.check(machine);
  }

  sent({ host }: Machine, { header, type }: Packet, to: Machine): void {
    const past = this.pasts[host.index]!;
    const { configEpoch, currentEpoch } = header;
    this.bound.count(host, to.host);
    if (header.master === '') {
      if (configEpoch < past.sentEpoch) {
        throw new Violation(`C3: ${host.name} sends epoch ${configEpoch} after ${past.sentEpoch}`);
      }
      past.sentEpoch = configEpoch;
    }
    if (type === 'update') this.counts.updates++;
    if (type !== 'auth-ack') return;
    if ((past.votes.get(currentEpoch) ?? to) !== to) {
      throw new Violation(`C1: ${host.name} votes twice in epoch ${currentEpoch}`);
    }
    past.votes.set(currentEpoch, to);
  }

  logged(machine: Machine, text: string): void {
    if (text.includes('already voted')) this.counts.splitVotes++;
    if (text.startsWith('Migrating to')) this.counts.migrations++;
    if (text.startsWith('Starting a failover'))
      this.pasts[machine.host.index]!.master = machine.view.shardMaster.id;
    const epoch = WON.exec(text)?.[1];
    if (epoch === undefined) return;
    const election = `${epoch} ${this.electorateOf(machine)}`;
    const other = this.winners.get(election);
    if (other !== undefined) {
      throw new Violation(
        `C2: ${other.host.name} and ${machine.host.name} have won epoch ${epoch}`,
      );
    }
    this.winners.set(election, machine);
    this.counts.elections++;
  }

  /** The masters with slots that a winner knew just before it won. */
  private electorateOf({ host, view }: Machine): string[] {
    const others = view.all
      .filter((node) => node.isVoter && node !== view.myself)
      .map(({ id }) => id);
    return [...new Set([...others, this.pasts[host.index]!.master])].sort();
  }

  changed(machine: Machine): void {
    const { host, view } = machine;
    if (view.lastVoteEpoch < Math.max(...this.pasts[host.index]!.votes.keys())) {
      throw new Violation(`C3: ${host.name} has forgotten a vote`);
    }
    if (view.all.some(({ configEpoch }) => configEpoch > view.currentEpoch)) {
      throw new Violation(`C3: ${host.name} knows an epoch above its currentEpoch`);
    }
    for (const [id, untilMs] of view.bans) {
      if (untilMs > view.nowMs && view.nodes.has(id))
        throw new Violation(`C10: ${host.name} knows a banned node`);
    }
    this.checkOwners(machine);
  }

  private checkOwners({ host, isInCommand, packet, view }: Machine): void {
    const { claimants, epochs } = this.pasts[host.index]!;
    const { slots } = view;
    this.group.slots.forEach((slot, i) => {
      const before = claimants[i];
      const owner = slots.ownerOf(slot);
      const epochBefore = epochs[i]!;
      epochs[i] = owner?.configEpoch ?? 0;
      claimants[i] = slots.unclaimed.has(slot) ? undefined : owner;
      if (before === undefined || before === owner || isInCommand) return;
      // An UPDATE is two claims: its sender's comes first, and meets the epoch from before.
      const isUpdated = packet?.type === 'update' && packet.node === before.id;
      if (owner !== undefined && owner.configEpoch > (isUpdated ? epochBefore : before.configEpoch))
        return;
      if (before !== view.myself && (!before.isMaster || !view.nodes.has(before.id))) return;
      // A replica's header has its master's slots.
      const speaksFor = packet?.header.master || packet?.header.sender;
      if (speaksFor === before.id && !hasSlot(packet!.header.slots, slot)) return;
      const text = `slot ${slot} passes from ${before} (${before.configEpoch}) to ${owner} (${owner?.configEpoch})`;
      throw new Violation(`C4: on ${host.name} ${this.group.layout.named(text)}`);
    });
  }
}
