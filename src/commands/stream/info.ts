/** XINFO: the state of a stream, its consumer groups and their consumers. */
import type { Consumer, ConsumerGroup } from '../../keyspace/stream/consumer-group.js';
import { NEVER_ACTIVE } from '../../keyspace/stream/consumer-group.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { NO_SUCH_KEY } from '../../resp/errors.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { badSubcommand } from '../bad-subcommand.js';
import { oneKey } from '../key-specs.js';
import { helpCommand } from '../server/help.js';
import { replyStream, replyStreamFull } from './info-stream.js';
import { groupOf, noGroup, readStream } from './lookup.js';
import { replyId, replyProgress } from './reply.js';

const DEFAULT_FULL_COUNT = 10;

/** Declaration fields shared by the subcommands. */
const FORM = {
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(1)',
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'], 2)],
} as const;

const consumers: CommandSpec = {
  ...FORM,
  name: 'consumers',
  summary: 'Returns the consumers of a group.',
  arity: 4,
  args: 'key group',
  history: [['7.2.0', 'Also returns `inactive`.']],
  tips: ['nondeterministic_output'],
  reply: { arrayOf: { mapOf: 'any' } },
  run(call: Call) {
    const group = groupOf(call, openStream(call), 3);
    if (group === undefined) throw noGroup(call, 2, 3);
    call.reply.array(group.consumers.size);
    for (const consumer of group.consumers) replyConsumer(call, consumer);
  },
};

const groups: CommandSpec = {
  ...FORM,
  name: 'groups',
  summary: "Lists a stream's consumer groups, with their progress.",
  arity: 3,
  args: 'key',
  history: [['7.0.0', 'Also returns `entries-read` and `lag`.']],
  reply: { arrayOf: { mapOf: 'any' } },
  run(call: Call) {
    const { reply } = call;
    const stream = openStream(call);
    reply.array(stream.groups?.size ?? 0);
    for (const group of stream.groups ?? []) replyGroup(reply, stream, group);
  },
};

const stream: CommandSpec = {
  ...FORM,
  name: 'stream',
  summary: "Returns a stream's length, IDs and other metadata; FULL adds entries and groups.",
  arity: -3,
  args: 'key [full-block: (FULL) [COUNT count:int]]',
  history: [
    ['6.0.0', 'Takes `FULL`.'],
    [
      '7.0.0',
      'Also returns `max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, ' +
        '`entries-read` and `lag`.',
    ],
    ['7.2.0', 'Also returns `active-time`; `seen-time` is now the last attempted interaction.'],
  ],
  reply: { mapOf: 'any' },
  run(call: Call) {
    const { args } = call;
    const found = openStream(call);
    if (args.count === 3) {
      replyStream(call, found);
      return;
    }
    if ((args.count !== 4 && args.count !== 6) || !args.is(3, 'FULL')) throw badSubcommand(call);
    let count = DEFAULT_FULL_COUNT;
    if (args.count === 6) {
      if (!args.is(4, 'COUNT')) throw badSubcommand(call);
      const given = args.int(5);
      if (given >= 0) count = given;
    }
    replyStreamFull(call, found, count);
  },
};

export const xinfo: CommandSpec = {
  name: 'xinfo',
  summary: 'Inspects streams, consumer groups and consumers.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    consumers,
    groups,
    {
      ...helpCommand(
        'XINFO',
        '5.0.0',
        [],
        [
          'CONSUMERS <key> <groupname>',
          "    List the group's consumers, with their pending counts and idle times.",
          'GROUPS <key>',
          "    List the stream's consumer groups, with their progress.",
          'STREAM <key> [FULL [COUNT <count>]',
          "    Return the stream's length, IDs and other metadata. FULL adds entries and groups.",
        ],
      ),
      group: 'stream',
    },
    stream,
  ],
};

function openStream(call: Call): Stream {
  const found = readStream(call, 2);
  if (found === undefined) throw NO_SUCH_KEY;
  return found;
}

function replyConsumer({ now, reply }: Call, consumer: Consumer): void {
  const { activeTime, name, pel, seenTime } = consumer;
  reply.map(4);
  reply.bulkText('name');
  reply.bulk(name, 0, name.length);
  reply.bulkText('pending');
  reply.int(pel.size);
  reply.bulkText('idle');
  reply.int(Math.max(0, now - seenTime));
  reply.bulkText('inactive');
  reply.int(activeTime === NEVER_ACTIVE ? NEVER_ACTIVE : now - activeTime);
}

function replyGroup(reply: ReplyWriter, found: Stream, group: ConsumerGroup): void {
  reply.map(6);
  reply.bulkText('name');
  reply.bulk(group.name, 0, group.name.length);
  reply.bulkText('consumers');
  reply.int(group.consumers.size);
  reply.bulkText('pending');
  reply.int(group.pel.size);
  reply.bulkText('last-delivered-id');
  replyId(reply, group.lastId);
  replyProgress(reply, found, group);
}
