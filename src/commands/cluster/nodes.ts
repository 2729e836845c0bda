/** CLUSTER subcommands for nodes: membership, roles and epochs. */

import { isIP } from 'node:net';
import { SYNTAX_ERROR, wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import { BUS_PORT_OFFSET } from '../../server/api/cluster/cluster.js';
import type { CommandSpec } from '../../server/api/command.js';
import { badSubcommand } from '../bad-subcommand.js';
import { replyFields } from '../reply-fields.js';
import { changing, clusterOf } from './cluster-of.js';
import { infoText, migrationInfoText } from './replies.js';
import { CHANGES_CLUSTER, MAX_GIVEN_EPOCH } from './specs.js';

const MAX_PORT = 65535;

const bumpepoch: CommandSpec = {
  name: 'bumpepoch',
  summary: "Raises this node's config epoch above that of every other node.",
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 2,
  flags: CHANGES_CLUSTER,
  tips: ['nondeterministic_output'],
  reply: 'status',
  run(call: Call) {
    const cluster = clusterOf(call);
    cluster.change((admin) => {
      const outcome = admin.bumpEpoch() ? 'BUMPED' : 'STILL';
      call.reply.status(`${outcome} ${cluster.reports.summary().myEpoch}`);
    });
  },
};

const countFailureReports: CommandSpec = {
  name: 'count-failure-reports',
  summary: 'Counts the nodes that currently report a node as PFAIL or FAIL.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(N) for N reports.',
  arity: 3,
  flags: ['admin', 'stale'],
  args: 'node-id',
  tips: ['nondeterministic_output'],
  reply: 'integer',
  run(call: Call) {
    call.reply.int(clusterOf(call).reports.countFailureReports(call.args.text(2)));
  },
};

const explain: CommandSpec = {
  name: 'explain',
  summary: 'Diagnoses problems of the cluster in plain text and suggests fixes.',
  since: '9.0.0',
  onlyIn: 'respd',
  group: 'cluster',
  complexity: 'O(N) for N nodes.',
  arity: -2,
  flags: ['stale'],
  args: '[PROBLEMS]',
  tips: ['nondeterministic_output'],
  reply: { oneOf: [{ arrayOf: 'bulk' }, { arrayOf: { arrayOf: 'bulk' } }] },
  run(call: Call) {
    const { reply } = call;
    if (option(call, ['problems']) === undefined) return reply.bulkTexts(clusterOf(call).explain());
    const problems = clusterOf(call).problems();
    reply.array(problems.length);
    for (const { cure, description, kind } of problems) reply.bulkTexts([kind, description, cure]);
  },
};

const failover: CommandSpec = {
  name: 'failover',
  summary: 'Starts a manual failover that promotes this replica.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: -2,
  flags: CHANGES_CLUSTER,
  args: '[options: FORCE|TAKEOVER]',
  reply: 'OK',
  run: changing((call, admin) => {
    if (!isShutdownHandover(call)) admin.failover(option(call, ['force', 'takeover']) ?? 'plain');
    else if (call.args.text(4) === clusterOf(call).reports.myId) admin.failover('force');
  }),
};

/** Whether this is `FORCE REPLICAID id`, which SHUTDOWN FAILOVER sends to all replicas. */
function isShutdownHandover({ args, client }: Call): boolean {
  const isFromMaster = (client.flags & ClientFlag.Master) !== 0;
  return isFromMaster && args.count === 5 && args.is(2, 'FORCE') && args.is(3, 'REPLICAID');
}

const forget: CommandSpec = {
  name: 'forget',
  summary: "Removes a node from this node's view of the cluster.",
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 3,
  flags: CHANGES_CLUSTER,
  args: 'node-id',
  reply: 'OK',
  run: changing(({ args }, admin) => admin.forget(args.text(2))),
};

const info: CommandSpec = {
  name: 'info',
  summary: "Returns the cluster's state and statistics, as this node sees them.",
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 2,
  flags: ['loading', 'stale'],
  tips: ['nondeterministic_output'],
  reply: 'bulk',
  run(call: Call) {
    const { moves, reports } = clusterOf(call);
    const migrations = call.follows.moreStatistics ? migrationInfoText(moves) : '';
    call.reply.verbatim(infoText(reports.summary()) + migrations);
  },
};

const links: CommandSpec = {
  name: 'links',
  summary: "Lists this node's cluster bus connections.",
  since: '7.0.0',
  group: 'cluster',
  complexity: 'O(N) for N nodes.',
  arity: 2,
  flags: ['stale'],
  tips: ['nondeterministic_output'],
  reply: { arrayOf: { mapOf: 'any' } },
  run(call: Call) {
    const all = clusterOf(call).reports.links();
    call.reply.array(all.length);
    for (const { createdUnixMs, isInbound, nodeId, queuedBytes } of all) {
      replyFields(call.reply, {
        direction: isInbound ? 'from' : 'to',
        node: nodeId,
        'create-time': createdUnixMs,
        events: queuedBytes > 0 ? 'rw' : 'r',
        'send-buffer-allocated': queuedBytes,
        'send-buffer-used': queuedBytes,
      });
    }
  },
};

const meet: CommandSpec = {
  name: 'meet',
  summary: 'Starts a handshake with another node, so that both join one cluster.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: -4,
  flags: CHANGES_CLUSTER,
  args: 'ip port:int [cluster-bus-port:int]@4.0.0',
  history: [['4.0.0', 'Takes the port of the cluster bus.']],
  reply: 'OK',
  run: changing((call, admin) => {
    const { args } = call;
    if (args.count > 5) throw badSubcommand(call);
    const portAt = (i: number, kind: string) =>
      args.int(i, new ReplyError(`ERR Invalid ${kind} port specified: ${args.text(i)}`));
    const ip = args.text(2);
    const port = portAt(3, 'base');
    const busPort = args.count === 5 ? portAt(4, 'bus') : port + BUS_PORT_OFFSET;
    if (isIP(ip) === 0 || Math.min(port, busPort) <= 0 || Math.max(port, busPort) > MAX_PORT) {
      throw new ReplyError(`ERR Invalid node address specified: ${ip}:${args.text(3)}`);
    }
    admin.meet(ip, port, busPort);
  }),
};

const myid: CommandSpec = {
  name: 'myid',
  summary: 'Returns the ID of this node.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 2,
  flags: ['loading', 'stale'],
  reply: 'bulk',
  run(call: Call) {
    call.reply.bulkText(clusterOf(call).reports.myId);
  },
};

const myshardid: CommandSpec = {
  name: 'myshardid',
  summary: 'Returns the ID of the shard that this node belongs to.',
  since: '7.2.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 2,
  flags: ['loading', 'stale'],
  tips: ['nondeterministic_output'],
  reply: 'bulk',
  run(call: Call) {
    call.reply.bulkText(clusterOf(call).reports.myShardId);
  },
};

const nodes: CommandSpec = {
  name: 'nodes',
  summary: 'Lists all known nodes, in the format of nodes.conf.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(N) for N nodes.',
  arity: 2,
  flags: ['loading', 'stale'],
  tips: ['nondeterministic_output'],
  reply: 'bulk',
  run(call: Call) {
    call.reply.verbatim(clusterOf(call).reports.nodes(call.client));
  },
};

const replicas: CommandSpec = {
  name: 'replicas',
  summary: 'Lists the replicas of a master.',
  since: '5.0.0',
  group: 'cluster',
  complexity: 'O(N) for N replicas.',
  arity: 3,
  flags: ['admin', 'stale'],
  args: 'node-id',
  tips: ['nondeterministic_output'],
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    call.reply.bulkTexts(clusterOf(call).reports.replicas(call.args.text(2), call.client));
  },
};

const replicate: CommandSpec = {
  name: 'replicate',
  summary: 'Makes this node a replica of a master, or with NO ONE an empty master.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: -3,
  flags: CHANGES_CLUSTER,
  args: '(master: node-id|(no-one: (NO) ONE)@valkey-9.0.0)',
  reply: 'OK',
  run(call: Call) {
    const { args } = call;
    const isNoOne = args.count === 4 && args.is(2, 'NO') && args.is(3, 'ONE');
    // As in Redis, this error takes precedence over the one for a disabled cluster mode.
    if (args.count > 3 && !isNoOne) throw wrongArity('cluster|replicate');
    clusterOf(call).change((admin) => (isNoOne ? admin.detach() : admin.replicate(args.text(2))));
    call.reply.ok();
  },
};

const reset: CommandSpec = {
  name: 'reset',
  summary: 'Makes this node forget all other nodes and its slots; HARD also gives it a new ID.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(N) for N nodes.',
  arity: -2,
  flags: ['admin', 'noscript', 'stale'],
  args: '[reset-type: HARD|SOFT]',
  reply: 'OK',
  run(call: Call) {
    clusterOf(call).reset(option(call, ['hard', 'soft']) === 'hard');
    call.reply.ok();
  },
};

const saveconfig: CommandSpec = {
  name: 'saveconfig',
  summary: 'Writes the cluster configuration (nodes.conf) to disk.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 2,
  flags: CHANGES_CLUSTER,
  reply: 'OK',
  run(call: Call) {
    clusterOf(call).saveConfig();
    call.reply.ok();
  },
};

const setConfigEpoch: CommandSpec = {
  name: 'set-config-epoch',
  summary: 'Sets the config epoch of a node that has not joined a cluster yet.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: 3,
  flags: CHANGES_CLUSTER,
  args: 'config-epoch:int',
  reply: 'OK',
  run: changing(({ args }, admin) => {
    const invalid = new ReplyError(`ERR Invalid config epoch specified: ${args.text(2)}`);
    admin.setConfigEpoch(args.intWithin(2, 0, MAX_GIVEN_EPOCH, invalid));
  }),
};

const slaves: CommandSpec = {
  ...replicas,
  name: 'slaves',
  since: '3.0.0',
  deprecated: { since: '5.0.0', replacedBy: '`CLUSTER REPLICAS`' },
};

/**
 * Parses the optional last argument as one of `words`; undefined if it is absent.
 * @throws ReplyError
 */
function option<Word extends string>(call: Call, words: readonly Word[]): Word | undefined {
  const { args } = call;
  if (args.count > 3) throw badSubcommand(call);
  if (args.count === 2) return undefined;
  const word = words.find((each) => args.is(2, each.toUpperCase()));
  if (word === undefined) throw SYNTAX_ERROR;
  return word;
}

/** In alphabetical order. */
export const nodeSubcommands: readonly CommandSpec[] = [
  bumpepoch,
  countFailureReports,
  explain,
  failover,
  forget,
  info,
  links,
  meet,
  myid,
  myshardid,
  nodes,
  replicas,
  replicate,
  reset,
  saveconfig,
  setConfigEpoch,
  slaves,
];
