/** CLUSTER SLOT-STATS. CPU time and traffic are counted per command; memory is summed on request. */

import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { isOfShard } from '../../server/api/cluster/slot-routes.js';
import { badSubcommand } from '../bad-subcommand.js';
import { replyFields } from '../reply-fields.js';
import { clusterOf } from './cluster-of.js';
import { slotArg } from './slot-args.js';

const BAD_METRIC = new ReplyError('ERR Unrecognized sort metric for ORDERBY.');
const BAD_LIMIT = new ReplyError(
  'ERR Limit has to lie in between 1 and 16384 (maximum number of slots).',
);
const TWICE = new ReplyError('ERR Multiple filters of the same type are disallowed.');
/** A slot's memory usage is extrapolated from at most this many keys. */
const KEYS_MEASURED = 1000;

type Metric = (slot: number) => number;

export function* replySlotStats(call: Call): Work {
  clusterOf(call);
  const metrics = metricsOf(call);
  const slots = call.args.is(2, 'ORDERBY')
    ? yield* orderedSlots(call, metrics)
    : slotsInRange(call);
  const rows: Record<string, number>[] = [];
  for (const slot of slots) {
    const row: Record<string, number> = {};
    for (const [name, metric] of metrics) row[name] = Math.floor(metric(slot));
    rows.push(row);
    yield;
  }
  const { reply } = call;
  reply.array(slots.length);
  slots.forEach((slot, i) => {
    reply.array(2);
    reply.int(slot);
    replyFields(reply, rows[i]!);
  });
}

function metricsOf({ keyspace, server }: Call): Map<string, Metric> {
  const isOn = (what: string) =>
    ['yes', what].some((word) => server.config.values['cluster-slot-stats-enabled'].includes(word));
  const counters = server.traffic.slots!;
  const metrics = new Map<string, Metric>([['key-count', (slot) => keyspace.keysInSlot(slot)]]);
  if (isOn('mem'))
    metrics.set('memory-bytes', (slot) =>
      keyspace.databases.reduce((sum, db) => sum + memoryBytes(db, slot), 0),
    );
  if (isOn('cpu')) metrics.set('cpu-usec', (slot) => counters.usec[slot]!);
  if (isOn('net')) {
    metrics.set('network-bytes-in', (slot) => counters.bytesIn[slot]!);
    metrics.set('network-bytes-out', (slot) => counters.bytesOut[slot]!);
  }
  return metrics;
}

function memoryBytes(db: Database, slot: number): number {
  const { slotIndex } = db;
  let bytes = 0;
  let keys = 0;
  for (let e = slotIndex.first(slot); e !== 0 && keys < KEYS_MEASURED; e = slotIndex.next(e)) {
    bytes += db.memoryBytes(e);
    keys++;
  }
  return keys === 0 ? 0 : (bytes * slotIndex.count(slot)) / keys;
}

function ownSlots({ server }: Call, from: number, to: number): number[] {
  const slots: number[] = [];
  for (let slot = from; slot <= to; slot++) if (isOfShard(server.routes!, slot)) slots.push(slot);
  return slots;
}

function slotsInRange(call: Call): number[] {
  const { args } = call;
  if (args.count !== 5 || !args.is(2, 'SLOTSRANGE')) throw badSubcommand(call);
  const from = slotArg(args, 3);
  const to = slotArg(args, 4);
  if (from > to)
    throw new ReplyError(`ERR Start slot number ${from} is greater than end slot number ${to}`);
  return ownSlots(call, from, to);
}

function* orderedSlots(call: Call, metrics: Map<string, Metric>): Work<number[]> {
  const metric = metrics.get(call.args.text(3).toLowerCase());
  if (metric === undefined) throw BAD_METRIC;
  const { limit = SLOT_COUNT, sign = -1 } = readOrder(call.args);
  const slots = ownSlots(call, 0, SLOT_COUNT - 1);
  const values = new Float64Array(SLOT_COUNT);
  for (const slot of slots) {
    values[slot] = sign * metric(slot);
    yield;
  }
  return slots.sort((a, b) => values[a]! - values[b]!).slice(0, limit);
}

function readOrder(args: Args): { limit?: number; sign?: number } {
  let limit: number | undefined;
  let sign: number | undefined;
  for (let i = 4; i < args.count; i++) {
    if (args.is(i, 'LIMIT') && i + 1 < args.count) {
      if (limit !== undefined) throw TWICE;
      limit = args.intWithin(++i, 1, SLOT_COUNT, BAD_LIMIT, BAD_LIMIT);
    } else if (args.is(i, 'ASC') || args.is(i, 'DESC')) {
      if (sign !== undefined) throw TWICE;
      sign = args.is(i, 'ASC') ? 1 : -1;
    } else throw SYNTAX_ERROR;
  }
  return { limit, sign };
}
