/**
 * The counters of CLUSTER SLOT-STATS. As in Redis, a slot's output includes what its writes send to replicas,
 * and what its shard channels send to subscribers. This class is a propagation sink for that reason.
 */
import { keySlot, SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { Args } from '../../resp/args.js';
import { type ClientApi, ClientFlag } from '../api/client.js';
import { isOfShard, type SlotRoutes } from '../api/cluster/slot-routes.js';
import type { Command } from '../api/command-table.js';
import { PropagateTo } from '../api/propagation.js';
import type { SlotCounters } from '../api/traffic.js';
import { Trait } from '../api/traits.js';
import type { CommandTable } from '../command-table/command-table.js';
import { firstSlot, NO_SLOT } from '../execution/slot-router.js';
import type { PropagationSink } from '../propagation/propagation.js';
import { bulkBytes, encodedBytes, headerBytes } from './encoded-size.js';

const MULTI_BYTES = headerBytes(1) + bulkBytes('MULTI'.length);
const MESSAGE_FRAME_BYTES = headerBytes(3) + bulkBytes('smessage'.length);

export interface SlotTrafficParts {
  readonly commands: CommandTable;
  replicaCount(): number;
}

export class SlotTraffic implements SlotCounters, PropagationSink {
  readonly target = PropagateTo.Replicas;
  readonly usec = new Float64Array(SLOT_COUNT);
  readonly bytesIn = new Float64Array(SLOT_COUNT);
  readonly bytesOut = new Float64Array(SLOT_COUNT);
  /** The last command with a slot. When EXEC is noted, that is one of its queued commands, or another client's. */
  private readonly last = { clientId: 0, slot: NO_SLOT };

  constructor(private readonly parts: SlotTrafficParts) {}

  note(
    client: ClientApi,
    command: Command,
    args: Args,
    usec: number,
    requestBytes: number,
    replyBytes: number,
  ): void {
    const { last } = this;
    if (command.has(Trait.RunsTransaction) && last.clientId === client.id)
      this.bytesIn[last.slot]! += MULTI_BYTES + requestBytes;
    if (command.has(Trait.NeverQueued)) last.clientId = 0;
    const slot = firstSlot(command, args);
    if (slot === NO_SLOT || command.has(Trait.RunsTransaction)) return;
    last.clientId = client.id;
    last.slot = slot;
    this.usec[slot]! += usec;
    this.bytesIn[slot]! += requestBytes;
    // The master gets no replies.
    if ((client.flags & ClientFlag.Master) === 0) this.bytesOut[slot]! += replyBytes;
  }

  /** @param channel and `message` are argument indexes */
  noteMessage(args: Args, channel: number, message: number, receivers: number): void {
    const bytes = MESSAGE_FRAME_BYTES + bulkBytes(args.len(channel)) + bulkBytes(args.len(message));
    this.bytesOut[keySlot(args.buf, args.off(channel), args.len(channel))]! += bytes * receivers;
  }

  command(_db: number, args: Args): void {
    const { commands, replicaCount } = this.parts;
    const replicas = replicaCount();
    const top = replicas > 0 ? commands.find(args.buf, args.off(0), args.len(0)) : undefined;
    const command = top?.subcommands ? commands.byName(`${args.text(0)}|${args.text(1)}`) : top;
    const slot = command === undefined ? NO_SLOT : firstSlot(command, args);
    if (slot !== NO_SLOT) this.bytesOut[slot]! += encodedBytes(args) * replicas;
  }

  multi(): void {}

  exec(): void {}

  reset(): void {
    for (const counters of [this.usec, this.bytesIn, this.bytesOut]) counters.fill(0);
  }

  forgetLostSlots(routes: SlotRoutes): void {
    const { bytesIn, bytesOut, usec } = this;
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      if (bytesIn[slot]! + bytesOut[slot]! === 0 || isOfShard(routes, slot)) continue;
      usec[slot] = bytesIn[slot] = bytesOut[slot] = 0;
    }
  }
}
