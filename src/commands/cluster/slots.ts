/** CLUSTER subcommands for hash slots: their owners and their keys. */

import { keySlot, SLOT_COUNT } from '../../keyspace/key-slot.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { visibleKeysIn } from '../keys/hidden-keys.js';
import { changing, clusterOf, takingSlots } from './cluster-of.js';
import { replaySetslot, unlessFromMaster } from './from-master.js';
import { replyRange, replyShard } from './replies.js';
import { runSetslot } from './setslot.js';
import { listedSlots, rangedSlots, slotsToBe } from './slot-args.js';
import { CHANGES_CLUSTER, SLOT_RANGES } from './specs.js';

const BAD_SLOT = new ReplyError('ERR Invalid slot');
const BAD_SLOT_OR_COUNT = new ReplyError('ERR Invalid slot or number of keys');

const addslots: CommandSpec = {
  name: 'addslots',
  summary: 'Assigns unassigned slots to this node.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(N) for N slots named.',
  arity: -3,
  flags: CHANGES_CLUSTER,
  args: 'slot:int...',
  reply: 'OK',
  run: takingSlots(
    changing((call, admin) => admin.addSlots(slotsToBe('busy', call, listedSlots(call)))),
  ),
};

const addslotsrange: CommandSpec = {
  name: 'addslotsrange',
  summary: 'Assigns ranges of unassigned slots to this node.',
  since: '7.0.0',
  group: 'cluster',
  complexity: 'O(N) for N slots in the ranges.',
  arity: -4,
  flags: CHANGES_CLUSTER,
  args: SLOT_RANGES,
  reply: 'OK',
  run: takingSlots(
    changing((call, admin) => admin.addSlots(slotsToBe('busy', call, rangedSlots(call)))),
  ),
};

const countkeysinslot: CommandSpec = {
  name: 'countkeysinslot',
  summary: "Counts this node's keys in a slot, in the selected database.",
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 3,
  flags: ['stale'],
  args: 'slot:int',
  reply: 'integer',
  run(call: Call) {
    const { args, reply } = call;
    clusterOf(call);
    reply.int(visibleKeysIn(call, args.intWithin(2, 0, SLOT_COUNT - 1, BAD_SLOT)));
  },
};

const delslots: CommandSpec = {
  name: 'delslots',
  summary: "Marks slots as unassigned in this node's view.",
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(N) for N slots named.',
  arity: -3,
  flags: CHANGES_CLUSTER,
  args: 'slot:int...',
  reply: 'OK',
  run: changing((call, admin) =>
    admin.deleteSlots(slotsToBe('unassigned', call, listedSlots(call))),
  ),
};

const delslotsrange: CommandSpec = {
  name: 'delslotsrange',
  summary: "Marks slot ranges as unassigned in this node's view.",
  since: '7.0.0',
  group: 'cluster',
  complexity: 'O(N) for N slots in the ranges.',
  arity: -4,
  flags: CHANGES_CLUSTER,
  args: SLOT_RANGES,
  reply: 'OK',
  run: changing((call, admin) =>
    admin.deleteSlots(slotsToBe('unassigned', call, rangedSlots(call))),
  ),
};

const flushslots: CommandSpec = {
  name: 'flushslots',
  summary: 'Unassigns all slots of this node.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 2,
  flags: CHANGES_CLUSTER,
  reply: 'OK',
  run: changing((_, admin) => admin.flushSlots()),
};

const getkeysinslot: CommandSpec = {
  name: 'getkeysinslot',
  summary: "Returns up to a given number of this node's keys in a slot, in the selected database.",
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(N) for N keys asked for.',
  arity: 4,
  flags: ['stale'],
  args: 'slot:int count:int',
  tips: ['nondeterministic_output'],
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    const { args, db, reply } = call;
    clusterOf(call);
    const slot = args.int(2);
    const wanted = args.int(3);
    if (slot < 0 || slot >= SLOT_COUNT || wanted < 0) throw BAD_SLOT_OR_COUNT;
    const { dict, slotIndex } = db;
    const count = Math.min(wanted, visibleKeysIn(call, slot));
    reply.array(count);
    for (let i = 0, e = slotIndex.first(slot); i < count; i++, e = slotIndex.next(e)) {
      dict.locate(e);
      reply.bulk(dict.buf, dict.keyOff, dict.keyLen);
    }
  },
};

const keyslot: CommandSpec = {
  name: 'keyslot',
  summary: 'Computes the hash slot that a key maps to.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(N) for a key name of N bytes.',
  arity: 3,
  flags: ['stale'],
  args: 'key:string',
  reply: 'integer',
  run(call: Call) {
    const { args, reply } = call;
    clusterOf(call);
    reply.int(keySlot(args.buf, args.off(2), args.len(2)));
  },
};

const setslot: CommandSpec = {
  name: 'setslot',
  summary: 'Assigns a slot to a node, or marks it as migrating, importing or stable.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: -4,
  flags: CHANGES_CLUSTER,
  args:
    'slot:int (subcommand: (importing: IMPORTING node-id)|(migrating: MIGRATING node-id)|' +
    '(node: NODE node-id)|STABLE) [TIMEOUT timeout:int]@valkey-8.0.0',
  reply: 'OK',
  run: unlessFromMaster(replaySetslot, runSetslot),
};

const shards: CommandSpec = {
  name: 'shards',
  summary: 'Lists the shards, each with its slots and nodes.',
  since: '7.0.0',
  group: 'cluster',
  complexity: 'O(N) for N nodes.',
  arity: 2,
  flags: ['loading', 'stale'],
  tips: ['nondeterministic_output'],
  reply: { arrayOf: { mapOf: 'any' } },
  run(call: Call) {
    const all = clusterOf(call).reports.shards(call.client);
    call.reply.array(all.length);
    for (const shard of all) replyShard(call.reply, shard);
  },
};

const slots: CommandSpec = {
  name: 'slots',
  summary: 'Lists ranges of slots, each with the nodes that serve it.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(N) for N nodes.',
  arity: 2,
  flags: ['loading', 'stale'],
  history: [
    ['4.0.0', 'Also returns node IDs.'],
    ['7.0.0', "Also returns each node's other endpoints, such as its hostname."],
  ],
  deprecated: { since: '7.0.0', replacedBy: '`CLUSTER SHARDS`' },
  tips: ['nondeterministic_output'],
  reply: { arrayOf: 'any' },
  run(call: Call) {
    const ranges = clusterOf(call).reports.slots(call.client);
    const preferred = call.server.config.values['cluster-preferred-endpoint-type'];
    call.reply.array(ranges.length);
    for (const range of ranges) replyRange(call.reply, range, preferred);
  },
};

/** In alphabetical order. */
export const slotSubcommands: readonly CommandSpec[] = [
  addslots,
  addslotsrange,
  countkeysinslot,
  delslots,
  delslotsrange,
  flushslots,
  getkeysinslot,
  keyslot,
  setslot,
  shards,
  slots,
];
