/** PUBSUB: lists channels and counts subscribers. */
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { TopicKind } from '../../server/api/pubsub.js';
import { globMatch } from '../../text/glob.js';
import { badSubcommand } from '../bad-subcommand.js';
import { helpCommand } from '../server/help.js';

const COMMON = {
  group: 'pubsub',
  flags: ['pubsub', 'loading', 'stale'],
} as const satisfies Partial<CommandSpec>;

const channels: CommandSpec = {
  ...COMMON,
  name: 'channels',
  summary: 'Lists the channels that have subscribers.',
  since: '2.8.0',
  complexity: 'O(N) for N channels with subscribers, each matched against the pattern.',
  arity: -2,
  args: '[pattern:glob]',
  reply: { arrayOf: 'bulk' },
  run: (call) => list(call, 'channel'),
};

const shardchannels: CommandSpec = {
  ...COMMON,
  name: 'shardchannels',
  summary: 'Lists the shard channels that have subscribers.',
  since: '7.0.0',
  complexity: 'O(N) for N shard channels with subscribers, each matched against the pattern.',
  arity: -2,
  args: '[pattern:glob]',
  reply: { arrayOf: 'bulk' },
  run: (call) => list(call, 'shard'),
};

const numsub: CommandSpec = {
  ...COMMON,
  name: 'numsub',
  summary: 'Counts the subscribers of each given channel, not including pattern subscribers.',
  since: '2.8.0',
  complexity: 'O(N) for N channels.',
  arity: -2,
  args: '[channel]...',
  reply: { arrayOf: 'any' },
  run: (call) => count(call, 'channel'),
};

const shardnumsub: CommandSpec = {
  ...COMMON,
  name: 'shardnumsub',
  summary: 'Counts the subscribers of each given shard channel.',
  since: '7.0.0',
  complexity: 'O(N) for N shard channels.',
  arity: -2,
  args: '[shardchannel]...',
  reply: { arrayOf: 'any' },
  run: (call) => count(call, 'shard'),
};

const numpat: CommandSpec = {
  ...COMMON,
  name: 'numpat',
  summary: 'Counts the distinct patterns that have subscribers.',
  since: '2.8.0',
  complexity: 'O(1)',
  arity: 2,
  reply: 'integer',
  run({ reply, server }) {
    reply.int(server.pubsub.topics('pattern').size);
  },
};

const help = helpCommand(
  'PUBSUB',
  '6.2.0',
  [],
  [
    'CHANNELS [<pattern>]',
    '    List the channels that have subscribers, optionally filtered by a glob pattern.',
    'NUMPAT',
    '    Count the distinct patterns that have subscribers.',
    'NUMSUB [<channel> ...]',
    '    Count the subscribers of each channel, not including pattern subscribers.',
    'SHARDCHANNELS [<pattern>]',
    '    Like CHANNELS, for shard channels.',
    'SHARDNUMSUB [<shardchannel> ...]',
    '    Like NUMSUB, for shard channels.',
  ],
);

export const pubsub: CommandSpec = {
  name: 'pubsub',
  summary: 'Inspects channels and subscriptions.',
  since: '2.8.0',
  group: 'pubsub',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    channels,
    { ...help, group: 'pubsub', categories: ['-pubsub'] },
    numpat,
    numsub,
    shardchannels,
    shardnumsub,
  ],
};

function list(call: Call, kind: TopicKind): void {
  const { args, reply, server } = call;
  const topics = server.pubsub.topics(kind);
  if (args.count > 3) throw badSubcommand(call);
  if (args.count === 2) {
    reply.array(topics.size);
    for (const { name } of topics.values()) reply.bulk(name, 0, name.length);
    return;
  }
  const pattern = args.view(2);
  const begun = reply.beginDeferred();
  let n = 0;
  for (const { name } of topics.values()) {
    if (!globMatch(pattern, name, 0, name.length)) continue;
    reply.bulk(name, 0, name.length);
    n++;
  }
  reply.endDeferred(begun, 'array', n);
}

function count({ args, reply, server }: Call, kind: TopicKind): void {
  const topics = server.pubsub.topics(kind);
  reply.array((args.count - 2) * 2);
  for (let i = 2; i < args.count; i++) {
    reply.bulk(args.buf, args.off(i), args.len(i));
    reply.int(topics.get(args.text(i))?.subscribers.size ?? 0);
  }
}
