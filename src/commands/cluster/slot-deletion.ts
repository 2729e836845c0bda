/**
 * Commands that delete all keys of hash slots: Redis 8's TRIMSLOTS, which a master propagates after
 * a slot migration, and Valkey 9's CLUSTER FLUSHSLOT.
 *
 * From a master or an AOF they also work without cluster mode, so that a standalone server can take
 * over the data of a cluster node. They are propagated as DELs, which every server understands.
 */
import type { Database } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { keySlot, SLOT_COUNT } from '../../keyspace/key-slot.js';
import { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { PropagateTo } from '../../server/api/propagation.js';
import { clusterOf } from './cluster-of.js';
import { distinctSlots, rangedSlots, slotArg } from './slot-args.js';
import { SLOT_RANGES } from './specs.js';

const NO_RANGES = new ReplyError('ERR missing ranges argument');
const BAD_COUNT = new ReplyError('ERR invalid number of ranges');

export const trimslots: CommandSpec = {
  name: 'trimslots',
  summary: 'Deletes the keys of slots that this node does not serve.',
  since: '8.4.0',
  group: 'cluster',
  complexity: 'O(N) for N keys in the slots.',
  arity: -5,
  flags: ['write', 'touches_arbitrary_keys'],
  categories: ['keyspace', 'dangerous'],
  databases: { use: 'all' },
  args: `(RANGES numranges:int) ${SLOT_RANGES}`,
  reply: 'OK',
  run(call: Call) {
    const { args } = call;
    const reports = call.isReplayed ? undefined : clusterOf(call).reports;
    if (!args.is(1, 'RANGES')) throw NO_RANGES;
    if (args.count !== 3 + 2 * args.intWithin(2, 1, SLOT_COUNT, BAD_COUNT)) throw BAD_COUNT;
    const slots = [...distinctSlots(rangedSlots(call, 3))];
    const served = slots.find((slot) => reports?.serves(slot));
    if (served !== undefined) throw new ReplyError(`ERR the slot ${served} is served by this node`);
    // The keys still exist on another node, so there is no keyspace notification.
    deleteSlots(call, slots, undefined);
  },
};

export const flushslot: CommandSpec = {
  name: 'flushslot',
  summary: 'Deletes the keys of a slot, in all databases.',
  since: '9.0.0',
  onlyIn: 'valkey',
  group: 'cluster',
  complexity: 'O(N) for N keys in the slot.',
  arity: -3,
  flags: ['write', 'admin', 'no_async_loading', 'touches_arbitrary_keys'],
  categories: ['keyspace'],
  databases: { use: 'all' },
  args: 'slot:int [ASYNC|SYNC]',
  reply: 'OK',
  run(call: Call) {
    const { args } = call;
    if (!call.isReplayed) clusterOf(call);
    const slot = slotArg(args, 2);
    const hasMode = args.count === 4 && (args.is(3, 'ASYNC') || args.is(3, 'SYNC'));
    if (args.count > 3 && !hasMode) throw SYNTAX_ERROR;
    deleteSlots(call, [slot], 'del');
  },
};

/** @param event the keyspace notification for each key, if any */
function deleteSlots(call: Call, slots: readonly number[], event: string | undefined): void {
  const { keyspace, server } = call;
  const entriesIn = server.cluster === undefined ? scannedEntries : indexedEntries;
  for (const db of keyspace.databases) {
    for (const e of entriesIn(db, slots)) {
      const key = db.keyName(e);
      db.remove(e);
      call.dirty++;
      if (call.propagating) server.propagation.also(db, Args.from(['DEL', key]), PropagateTo.All);
      if (event !== undefined) call.changedKey(db, key, EventClass.Generic, event);
      else if (keyspace.observed) keyspace.observers.keyChanged(db, key, 'server');
    }
  }
  // The DELs replace the command itself.
  if (call.propagating) call.rewritten = [];
  call.reply.ok();
}

/** The caller must remove each entry before it asks for the next. */
function* indexedEntries({ slotIndex }: Database, slots: readonly number[]): Generator<number> {
  for (const slot of slots) while (slotIndex.count(slot) > 0) yield slotIndex.first(slot);
}

function* scannedEntries({ dict }: Database, slots: readonly number[]): Generator<number> {
  const wanted = new Set(slots);
  for (let e = 1; e < dict.entryTop; e++) {
    if (!dict.isUsed(e)) continue;
    dict.locate(e);
    if (wanted.has(keySlot(dict.buf, dict.keyOff, dict.keyLen))) yield e;
  }
}
