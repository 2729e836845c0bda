/**
 * XGROUP: creates and deletes consumer groups and consumers, and sets a group's last delivered ID.
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import { type ConsumerGroup, ENTRIES_READ_UNKNOWN } from '../../keyspace/stream/consumer-group.js';
import { type Counter, counter } from '../../keyspace/stream/counter.js';
import { clampEntriesRead } from '../../keyspace/stream/lag.js';
import { Stream } from '../../keyspace/stream/stream.js';
import { StreamId } from '../../keyspace/stream/stream-id.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { badSubcommand } from '../bad-subcommand.js';
import { oneKey } from '../key-specs.js';
import { helpCommand } from '../server/help.js';
import { parseAnyId, parseId } from './ids.js';
import { consumerOf, createConsumer, groupOf, keptName, noGroup, writeStream } from './lookup.js';
import { propagateConsumer, propagateGroupId } from './propagate.js';

const BUSY_GROUP = new ReplyError('BUSYGROUP Consumer Group name already exists');
const BAD_ENTRIES_READ = new ReplyError('ERR value for ENTRIESREAD must be positive or -1');
const NO_KEY = new ReplyError(
  'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use ' +
    'the MKSTREAM option to create an empty stream automatically.',
);

/** The options follow `XGROUP CREATE key group id`. */
const FIRST_OPTION = 5;
/** CREATE's maximum argument count: Redis allows each option once, in any order. */
const CREATE_MAX = 8;
const SETID_COUNTS = [5, 7];

const create: CommandSpec = {
  name: 'create',
  summary: 'Adds a consumer group to a stream.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(1)',
  arity: -5,
  flags: ['write', 'denyoom'],
  keys: [oneKey(['RW', 'insert'], 2)],
  args: 'key group (id-selector: id|(new-id: $)) [MKSTREAM] [ENTRIESREAD entries-read:int]@7.0.0',
  history: [['7.0.0', 'Takes `ENTRIESREAD`.']],
  reply: 'OK',
  run(call: Call) {
    const { args, db } = call;
    const { makesStream, entriesRead } = parseOptions(call, true);
    const found = writeStream(call, 2);
    if (found === undefined && !makesStream) throw NO_KEY;
    if (args.count > CREATE_MAX) throw badSubcommand(call);
    const id = args.is(4, '$') ? (found?.lastId ?? new StreamId()) : parseId(call, 4);
    if (found !== undefined && groupOf(call, found, 3) !== undefined) throw BUSY_GROUP;
    const stream = found ?? new Stream(db.arena);
    const group = stream.addGroup(keptName(call, 3), id, clampEntriesRead(stream, entriesRead));
    call.reply.ok();
    if (found === undefined) {
      call.addObject(2, Kind.Stream, stream);
      call.changed(2, EventClass.Stream, 'xgroup-create');
    } else {
      told(call, 'xgroup-create');
      db.content.updateMemory(stream);
    }
    // Redis 6.2 accepts only a single option, so a longer form is rewritten.
    if (args.count <= FIRST_OPTION + 1) return;
    const names = [args.bytes(2), args.bytes(3)];
    const options = makesStream ? ['MKSTREAM'] : [];
    call.propagateAs('XGROUP', 'CREATE', ...names, id.toString(), ...options);
    if (entriesRead !== ENTRIES_READ_UNKNOWN) propagateGroupId(call, 2, 3, group);
  },
};

const setid: CommandSpec = {
  name: 'setid',
  summary: 'Sets the last delivered ID of a consumer group.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(1)',
  arity: -5,
  flags: ['write'],
  keys: [oneKey(['RW', 'update'], 2)],
  args: 'key group (id-selector: id|(new-id: $)) [entriesread: ENTRIESREAD entries-read:int]@7.0.0',
  history: [['7.0.0', 'Takes `ENTRIESREAD`.']],
  reply: 'OK',
  run(call: Call) {
    const { args } = call;
    const { entriesRead } = parseOptions(call, false);
    const { stream, group } = openGroup(call);
    if (!SETID_COUNTS.includes(args.count)) throw badSubcommand(call);
    const id = args.is(4, '$') ? stream.lastId : parseAnyId(call, 4, new StreamId());
    stream.setGroupId(group, id);
    group.entriesRead = clampEntriesRead(stream, entriesRead);
    if (args.count > FIRST_OPTION) propagateGroupId(call, 2, 3, group);
    call.reply.ok();
    told(call, 'xgroup-setid');
  },
};

const destroy: CommandSpec = {
  name: 'destroy',
  summary: 'Removes a consumer group.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(N) for N pending entries.',
  arity: 4,
  flags: ['write'],
  keys: [oneKey(['RW', 'delete'], 2)],
  args: 'key group',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const stream = writeStream(call, 2);
    if (stream === undefined) throw NO_KEY;
    const group = groupOf(call, stream, 3);
    if (group === undefined) {
      call.reply.int(0);
      return;
    }
    stream.removeGroup(group);
    call.db.content.updateMemory(stream);
    call.reply.int(1);
    told(call, 'xgroup-destroy');
    // Clients blocked on this group in XREADGROUP must get an error.
    call.signalReady(2);
  },
};

const createconsumer: CommandSpec = {
  name: 'createconsumer',
  summary: 'Adds a consumer to a group.',
  since: '6.2.0',
  group: 'stream',
  complexity: 'O(1)',
  arity: 5,
  flags: ['write', 'denyoom'],
  keys: [oneKey(['RW', 'insert'], 2)],
  args: 'key group consumer',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const { stream, group } = openGroup(call);
    if (consumerOf(call, group, 4) !== undefined) {
      call.reply.int(0);
      return;
    }
    propagateConsumer(call, 2, 3, createConsumer(call, 2, group, 4));
    call.db.content.updateMemory(stream);
    call.reply.int(1);
  },
};

const delconsumer: CommandSpec = {
  name: 'delconsumer',
  summary: 'Removes a consumer from a group, along with its pending entries.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(N) for N pending entries of the consumer.',
  arity: 5,
  flags: ['write'],
  keys: [oneKey(['RW', 'delete'], 2)],
  args: 'key group consumer',
  reply: 'integer',
  run(call: Call) {
    const { stream, group } = openGroup(call);
    const consumer = consumerOf(call, group, 4);
    if (consumer === undefined) {
      call.reply.int(0);
      return;
    }
    call.reply.int(consumer.pel.size);
    group.removeConsumer(consumer);
    call.db.content.updateMemory(stream);
    told(call, 'xgroup-delconsumer');
  },
};

export const xgroup: CommandSpec = {
  name: 'xgroup',
  summary: 'Manages consumer groups and their consumers.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    create,
    createconsumer,
    delconsumer,
    destroy,
    {
      ...helpCommand(
        'XGROUP',
        '5.0.0',
        [],
        [
          'CREATE <key> <groupname> <id|$> [option]',
          '    Add a consumer group that reads the entries after <id> ($: only new entries).',
          '    * MKSTREAM',
          '      Create <key> as an empty stream if it is missing.',
          '    * ENTRIESREAD entries_read',
          "      How many entries count as already read, for computing the group's lag.",
          'CREATECONSUMER <key> <groupname> <consumer>',
          '    Add a consumer to the group.',
          'DELCONSUMER <key> <groupname> <consumer>',
          '    Remove a consumer, along with its pending entries.',
          'DESTROY <key> <groupname>',
          '    Remove the group, along with its consumers and pending entries.',
          'SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]',
          "    Set the group's last delivered ID. ENTRIESREAD is as for CREATE.",
        ],
      ),
      group: 'stream',
    },
    setid,
  ],
};

function parseOptions(
  call: Call,
  isCreate: boolean,
): { makesStream: boolean; entriesRead: Counter } {
  const cursor = new ArgCursor(call.args, FIRST_OPTION);
  let makesStream = false;
  let entriesRead: Counter = ENTRIES_READ_UNKNOWN;
  while (cursor.hasNext) {
    if (isCreate && cursor.take('MKSTREAM')) makesStream = true;
    else if (cursor.take('ENTRIESREAD', 1)) {
      entriesRead = counter(cursor.int64());
      if (entriesRead < 0 && entriesRead !== ENTRIES_READ_UNKNOWN) throw BAD_ENTRIES_READ;
    } else throw badSubcommand(call);
  }
  return { makesStream, entriesRead };
}

/** The stream and group of a subcommand that needs both. */
function openGroup(call: Call): { stream: Stream; group: ConsumerGroup } {
  const stream = writeStream(call, 2);
  if (stream === undefined) throw NO_KEY;
  const group = groupOf(call, stream, 3);
  if (group === undefined) throw noGroup(call, 2, 3);
  return { stream, group };
}

/** Counts a change to the groups and emits its event, without marking the key as modified. */
function told(call: Call, event: string): void {
  call.dirty++;
  call.notify(2, EventClass.Stream, event);
}
