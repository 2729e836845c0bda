/**
 * C5: one writer per slot. Two cannot be ruled out while packets are lost, so each case has a
 * bound:
 *
 *     partitioned  A master accepts no writes once most masters have been silent for 1.5 T. Its
 *                  successor starts after T at the earliest, so they overlap for less than T/2.
 *     connected    Two masters that can reach each other do not both accept writes for over 1.5 T.
 *     resumed      A master that starts, or was paused for over T, accepts no write for a slot that
 *                  all other nodes assign to another master.
 *
 * The first two count ticks, since a paused process accepts nothing.
 */
import { Violation } from '../../world.js';
import { TIMEOUT_MS } from '../layout.js';
import type { Group } from './group.js';
import { type Machine, TICK_MS } from './machine.js';

const LIMIT_TICKS = (1.5 * TIMEOUT_MS) / TICK_MS;

class Writer {
  /** The times of the ticks in which it accepted writes under the current set of voters. */
  readonly ticksMs: number[] = [];
  voters = 0;
  lastTickMs = 0;
  rivalTicks = 0;
  /** The slots that another master owned when it resumed, and its epoch at that time. */
  lost: readonly number[] = [];
  lostEpoch = 0;
}

export class Writers {
  private readonly writers: readonly Writer[];

  constructor(private readonly group: Group) {
    this.writers = group.machines.map(() => new Writer());
  }

  wakes(machine: Machine): void {
    const writer = this.writers[machine.host.index]!;
    const { configEpoch, id } = machine.view.myself;
    const knowsBetter = (other: Machine, slot: number) => {
      if (!other.host.isUp || other.view.isSaveOwed) return false;
      // A slot that its owner no longer claims is unowned.
      if (other.view.slots.unclaimed.has(slot)) return false;
      const owner = other.view.slots.ownerOf(slot);
      return owner !== undefined && owner.id !== id && owner.configEpoch > configEpoch;
    };
    writer.lastTickMs = machine.nowMs;
    // The only master is replaced by TAKEOVER alone, which C5 excepts.
    if (machine.view.size === 1) return;
    writer.lostEpoch = configEpoch;
    writer.lost = this.group.slots.filter(
      (slot) =>
        machine.owns(slot) &&
        this.group.machines.every((other) => other === machine || knowsBetter(other, slot)),
    );
  }

  /** After each of its ticks. */
  check(machine: Machine): void {
    const { host, nowMs, view } = machine;
    const writer = this.writers[host.index]!;
    if (nowMs - writer.lastTickMs > TIMEOUT_MS + TICK_MS) this.wakes(machine);
    writer.lastTickMs = nowMs;
    if (!machine.acceptsWrites) {
      writer.rivalTicks = 0;
      return;
    }
    if (this.isCutOff(machine, writer)) {
      throw new Violation(
        `C5: ${host.name} accepts writes, though it is cut off from most masters`,
      );
    }
    const rival = this.rivalOf(machine);
    writer.rivalTicks = rival === undefined ? 0 : writer.rivalTicks + 1;
    if (writer.rivalTicks > LIMIT_TICKS) {
      throw new Violation(
        `C5: ${host.name} and ${rival!.host.name} go on accepting writes for one slot`,
      );
    }
    if (
      view.myself.configEpoch === writer.lostEpoch &&
      writer.lost.some((slot) => machine.owns(slot))
    ) {
      throw new Violation(`C5: ${host.name} has woken, and accepts writes for another's slot`);
    }
  }

  private isCutOff({ heardMs, nowMs, view }: Machine, writer: Writer): boolean {
    const { ticksMs } = writer;
    const sinceMs = ticksMs.at(-LIMIT_TICKS) ?? 0;
    let voters = 0;
    let lead = 0;
    for (const node of view.all) {
      if (!node.isVoter) continue;
      const index = this.group.layout.indexOf(node.id)!;
      voters |= 1 << index;
      lead += node === view.myself || (heardMs[index] ?? 0) >= sinceMs ? 1 : -1;
    }
    if (voters !== writer.voters) ticksMs.length = 0;
    writer.voters = voters;
    return ticksMs.push(nowMs) > LIMIT_TICKS && lead <= 0;
  }

  private rivalOf(machine: Machine): Machine | undefined {
    const { machines, network, slots } = this.group;
    for (const other of machines) {
      if (other === machine) return undefined;
      if (!other.acceptsWrites || !network.isSound(machine.host, other.host)) continue;
      for (const slot of slots) if (machine.serves(slot) && other.serves(slot)) return other;
    }
    return undefined;
  }
}
