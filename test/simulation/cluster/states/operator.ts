/**
 * Admin actions at the worst moments: failovers, slot migrations, address changes and node
 * removals.
 */
import { toSlots } from '../../../../src/cluster/state/slot-map.js';
import type { SlotRange } from '../../../../src/server/api/cluster/slot-moves.js';
import type { Fault } from '../../faults.js';
import type { Group } from './group.js';
import type { Machine } from './machine.js';

const WAYS = ['plain', 'plain', 'force', 'takeover'] as const;
/** Between two commands of a resharding, in µs. */
const STEP_US = 5000;

export class Operator {
  readonly counts = { reshards: 0, forgotten: 0, reuses: 0, ties: 0 };
  /** Nodes that were taken out. */
  readonly removed = new Set<Machine>();
  /** Slots that SETSLOT has opened. */
  private readonly opened = new Set<number>();
  private addresses = 0;

  constructor(private readonly group: Group) {
    for (const machine of group.machines) machine.undergoes = (fault) => this.act(machine, fault);
  }

  private act(machine: Machine, fault: Fault): void {
    const { forMs, kind, size } = fault;
    const pick = <T>(list: readonly T[]) => list[Math.floor(size * list.length)]!;
    if (kind === 'torn') machine.tearsForMs = forMs;
    else if (kind === 'fill') machine.disk.staysFull = true;
    else if (kind === 'move') this.move(machine, fault);
    else if (kind === 'reuse') this.reuse(machine, fault);
    else if (kind === 'tie') this.tie(pick(this.group.parcels), machine, fault);
    else if (kind === 'reshard') this.reshard(pick(this.group.parcels), machine);
    else if (kind === 'forget') this.remove(machine, this.group.machines[fault.b]!);
    else this.failOver(machine, pick(WAYS));
  }

  /**
   * Fails over to this replica. If it is a master, all replicas try at once and compete for votes.
   */
  private failOver(machine: Machine, way: (typeof WAYS)[number]): void {
    const replicas = this.group.live.filter(({ view }) => !view.myself.isMaster);
    for (const replica of replicas.includes(machine) ? [machine] : replicas) {
      replica.command(`FAILOVER ${way}`, (admin) => admin.failover(way));
    }
  }

  private move(a: Machine, { b: index, forMs, size }: Fault): void {
    const b = this.group.machines[index]!;
    [a.ip, b.ip] = [b.ip, a.ip];
    for (const machine of [a, b]) {
      machine.dies(false);
      if (size < 0.5) machine.ip = `10.0.1.${++this.addresses}`;
      machine.startsAfter(forMs);
    }
  }

  private reuse(dead: Machine, { b, forMs }: Fault): void {
    const successor = this.group.machines[b]!;
    [dead.ip, successor.ip] = [successor.ip, dead.ip];
    for (const machine of [dead, successor]) machine.dies(false);
    successor.start();
    dead.startsAfter(forMs);
    this.counts.reuses++;
  }

  /** As when an import ends while its source takes a new epoch. `b` picks the full disks: none, either or both. */
  private tie(parcel: SlotRange, rival: Machine, { b }: Fault): void {
    const owner = this.group.live.find((machine) => machine.owns(parcel.from));
    if (owner === undefined || owner === rival) return;
    const pair = [owner, rival];
    if (!pair.every(({ acceptsWrites }) => acceptsWrites)) return;
    const before = Math.max(...pair.map(({ view }) => view.currentEpoch));
    for (const [i, machine] of pair.entries()) {
      machine.takesSlots(toSlots([parcel]), before);
      machine.disk.staysFull ||= ((b >> i) & 1) === 1;
    }
    this.counts.ties++;
  }

  /**
   * A single slot migrates by SETSLOT, as with redis-cli; several change owner at once, as after
   * MIGRATESLOTS between other servers.
   */
  private reshard(parcel: SlotRange, target: Machine): void {
    const slot = parcel.from;
    const source = this.group.withId(target.view.slots.ownerOf(slot)?.id);
    if (source === target || !source?.acceptsWrites || !source.owns(slot)) return;
    if (!target.view.myself.isMaster || !target.view.isUp) return;
    this.counts.reshards++;
    if (parcel.to > slot) {
      const { configEpoch } = source.view.myself;
      target.takesSlots(toSlots([parcel]), configEpoch);
      return;
    }
    this.opened.add(slot);
    const assign = (machine: Machine) => () =>
      machine.command(`SETSLOT ${slot} NODE ${target.host.name}`, (admin) =>
        admin.assign(slot, target.id),
      );
    this.inTurn([
      () => target.command(`SETSLOT ${slot} IMPORTING`, (admin) => admin.import(slot, source.id)),
      () => source.command(`SETSLOT ${slot} MIGRATING`, (admin) => admin.migrate(slot, target.id)),
      assign(target),
      assign(source),
    ]);
  }

  /** Runs the steps in order until one fails. */
  private inTurn([first, ...rest]: readonly (() => boolean)[]): void {
    if (first?.()) this.group.world.after(STEP_US, undefined, 'admin', () => this.inTurn(rest));
  }

  /**
   * Removes at most one node per run, which all know as a replica. Only one node gets FORGET, so
   * the ban must spread.
   */
  private remove(machine: Machine, told: Machine): void {
    const isSpare = this.group.machines.every(({ view }) => {
      return view.nodes.get(machine.id)?.isMaster === false && view.shardMaster.id !== machine.id;
    });
    if (!isSpare || this.removed.size > 0 || !this.forget(machine, told)) return;
    this.removed.add(machine);
    this.counts.forgotten++;
    machine.staysDown = true;
    machine.dies(false);
  }

  private forget({ host, id }: Machine, told: Machine): boolean {
    return told.command(`FORGET ${host.name}`, (admin) => admin.forget(id));
  }

  /**
   * Bans end on restart and Redis 7.0 does not gossip them, so every node that still knows a
   * removed node gets FORGET.
   */
  finishRemovals(): void {
    for (const machine of this.removed) {
      for (const told of this.group.live)
        if (told.view.nodes.has(machine.id)) this.forget(machine, told);
    }
  }

  /**
   * C8's exception: a SETSLOT migration may leave its slot unowned. This repairs it as `redis-cli
   * --cluster fix` does.
   */
  finishMoves(): void {
    const { live } = this.group;
    for (const slot of this.opened) {
      if (live.some((machine) => machine.owns(slot))) continue;
      const successor = live.find(({ view }) => view.myself.isVoter);
      successor?.takesSlots([slot], 0);
    }
  }
}
