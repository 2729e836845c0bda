/** Parsing of slot arguments. Each function throws a ReplyError for the first invalid one. */
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { Args } from '../../resp/args.js';
import { BAD_SLOT, wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { SlotRange } from '../../server/api/cluster/slot-moves.js';
import { clusterOf } from './cluster-of.js';

const NO_RANGES = new ReplyError('ERR No slot ranges specified');
const NO_END = new ReplyError('ERR No end slot for final slot range');

export function slotArg(args: Args, i: number): number {
  return args.intWithin(i, 0, SLOT_COUNT - 1, BAD_SLOT, BAD_SLOT);
}

export function listedSlots({ args }: Call): number[] {
  return Array.from({ length: args.count - 2 }, (_, i) => slotArg(args, 2 + i));
}

export function* rangedSlots({ args, command }: Call, first = 2): Generator<number> {
  if ((args.count - first) % 2 !== 0) throw wrongArity(command.fullName);
  for (let i = first; i < args.count; i += 2) {
    const from = slotArg(args, i);
    const to = slotArg(args, i + 1);
    if (from > to) {
      throw new ReplyError(`ERR start slot number ${from} is greater than end slot number ${to}`);
    }
    for (let slot = from; slot <= to; slot++) yield slot;
  }
}

/** Parses the ranges after Valkey's SLOTSRANGE, up to the first argument that is not a number. */
export function readRanges(args: Args, first: number): SlotRange[] {
  const ranges: SlotRange[] = [];
  const rangeOfSlot = new Map<number, string>();
  for (let i = first; i < args.count && /^-?\d+$/.test(args.text(i)); i += 2) {
    if (i + 1 === args.count) throw NO_END;
    const from = slotArg(args, i);
    const to = slotArg(args, i + 1);
    if (from > to) {
      throw new ReplyError(`ERR Start slot number ${from} is greater than end slot number ${to}.`);
    }
    const range = `${from}-${to}`;
    for (let slot = from; slot <= to; slot++) {
      const other = rangeOfSlot.get(slot);
      if (other !== undefined) {
        throw new ReplyError(`ERR Slot range ${range} overlaps with previous range ${other}.`);
      }
      rangeOfSlot.set(slot, range);
    }
    ranges.push({ from, to });
  }
  if (ranges.length === 0) throw NO_RANGES;
  return ranges;
}

/**
 * Validates slots that are to become `wanted`: none may be in that state already or be listed
 * twice.
 */
export function slotsToBe(
  wanted: 'busy' | 'unassigned',
  call: Call,
  slots: Iterable<number>,
): number[] {
  const { reports } = clusterOf(call);
  return Array.from(distinctSlots(slots), (slot) => {
    const state = reports.hasOwner(slot) ? 'busy' : 'unassigned';
    if (state === wanted) throw new ReplyError(`ERR Slot ${slot} is already ${state}`);
    return slot;
  });
}

export function* distinctSlots(slots: Iterable<number>): Generator<number> {
  const seen = new Set<number>();
  for (const slot of slots) {
    if (seen.has(slot)) throw new ReplyError(`ERR Slot ${slot} specified multiple times`);
    seen.add(slot);
    yield slot;
  }
}
