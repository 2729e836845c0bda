/**
 * SENTINEL subcommands that clients and other Sentinels use for queries, including the vote
 * request.
 */
import { answerWith } from '../../commands/answer.js';
import { replyFields } from '../../commands/reply-fields.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { instanceFields } from '../instance-fields.js';
import { type Instance, NO_LEADER } from '../state/group.js';
import { isSentinelId, parseCount } from '../state/settings.js';
import type { Opinion } from '../state/votes.js';
import { COMMON, groupOf, sentinelOf, wordsFrom } from './subcommand.js';

const BAD_REQUEST = new ReplyError(
  'ERR A vote needs an epoch of up to 15 digits and a run ID of 40 characters',
);
const INSTANCES = { arrayOf: { mapOf: 'bulk' } } as const;
const OF_MASTER = { ...COMMON, arity: 3, args: 'master-name' } as const;

function replyInstances(call: Call, instances: readonly Instance[]): void {
  const { view } = sentinelOf(call).state;
  call.reply.array(instances.length);
  for (const instance of instances) replyFields(call.reply, instanceFields(view, instance));
}

const masters: CommandSpec = {
  ...COMMON,
  name: 'masters',
  summary: 'Lists the monitored masters with their state.',
  arity: 2,
  reply: INSTANCES,
  run(call: Call) {
    replyInstances(
      call,
      Array.from(sentinelOf(call).state.view.groups.values(), (group) => group.master),
    );
  },
};

const master: CommandSpec = {
  ...OF_MASTER,
  name: 'master',
  summary: 'Returns the state and settings of one master.',
  reply: { mapOf: 'bulk' },
  run(call: Call) {
    replyFields(call.reply, instanceFields(sentinelOf(call).state.view, groupOf(call).master));
  },
};

const replicas: CommandSpec = {
  ...OF_MASTER,
  name: 'replicas',
  summary: 'Lists the replicas of a master.',
  since: '5.0.0',
  reply: INSTANCES,
  run(call: Call) {
    replyInstances(
      call,
      groupOf(call).replicas.filter(({ report }) => report.isAnnounced),
    );
  },
};

const sentinels: CommandSpec = {
  ...OF_MASTER,
  name: 'sentinels',
  summary: 'Lists the other Sentinels that monitor a master.',
  reply: INSTANCES,
  run(call: Call) {
    replyInstances(call, groupOf(call).peers);
  },
};

const masterAddress: CommandSpec = {
  ...OF_MASTER,
  name: 'get-master-addr-by-name',
  summary: 'Returns the current host and port of a master.',
  reply: { oneOf: ['null', { tuple: ['bulk', 'bulk'] }] },
  run(call: Call) {
    const { view } = sentinelOf(call).state;
    const group = view.groups.get(call.args.text(2));
    if (group === undefined) call.reply.nilArray();
    else call.reply.bulkTexts(view.words(group.currentMaster.address));
  },
};

const isMasterDown: CommandSpec = {
  ...COMMON,
  name: 'is-master-down-by-addr',
  summary: 'Internal: reports whether a master is SDOWN here, and votes for a failover leader.',
  arity: 6,
  args: 'ip port:int current-epoch:int runid',
  reply: { tuple: ['integer', 'bulk', 'integer'] },
  run(call: Call) {
    const { args } = call;
    const { votes } = sentinelOf(call).state;
    const address = { host: args.text(2), port: args.int(3) };
    const wanted = { epoch: args.int(4), leader: args.text(5) };
    const isRequest = isSentinelId(wanted.leader) && parseCount(args.text(4)) !== undefined;
    if (wanted.leader !== NO_LEADER && !isRequest) throw BAD_REQUEST;
    const opinion = new Promise<Opinion>((done) => votes.answer(address, wanted, done));
    answerWith(call, opinion, (reply, { epoch, isSdown, leader }) => {
      reply.array(3);
      reply.int(Number(isSdown));
      reply.bulkText(leader);
      reply.int(epoch);
    });
  },
};

const ckquorum: CommandSpec = {
  ...OF_MASTER,
  name: 'ckquorum',
  summary:
    'Checks whether enough Sentinels are reachable for the quorum and to authorize a failover.',
  reply: 'status',
  run(call: Call) {
    const { majority, options, usableVoters } = groupOf(call);
    const usable = `${usableVoters} usable Sentinels.`;
    const lacks = [
      ...(usableVoters < options.quorum ? ['specified quorum for this master'] : []),
      ...(usableVoters < majority ? ['majority and authorize a failover'] : []),
    ].map((goal) => `Not enough available Sentinels to reach the ${goal}`);
    if (lacks.length > 0) throw new ReplyError(`NOQUORUM ${usable} ${lacks.join('. ')}`);
    call.reply.status(`OK ${usable} Quorum and failover authorization can be reached`);
  },
};

const infoCache: CommandSpec = {
  ...COMMON,
  name: 'info-cache',
  summary: 'Returns the cached INFO replies of masters and their replicas, each with its age.',
  since: '3.2.0',
  arity: -3,
  args: 'nodename...',
  reply: { arrayOf: 'any' },
  run(call: Call) {
    const { reply } = call;
    const { view } = sentinelOf(call).state;
    const groups = [...new Set(wordsFrom(call, 2))].flatMap((name) => view.groups.get(name) ?? []);
    reply.array(2 * groups.length);
    for (const { name, servers } of groups) {
      reply.bulkText(name);
      reply.array(servers.length);
      for (const { info, reportMs } of servers) {
        reply.array(2);
        reply.int(info === undefined ? 0 : Math.floor(view.nowMs - reportMs));
        if (info === undefined) reply.nil();
        else reply.bulkText(info);
      }
    }
  },
};

const myid: CommandSpec = {
  ...COMMON,
  name: 'myid',
  summary: 'Returns the ID of this Sentinel.',
  since: '6.2.0',
  arity: 2,
  reply: 'bulk',
  run(call: Call) {
    call.reply.bulkText(sentinelOf(call).state.view.myId);
  },
};

const pendingScripts: CommandSpec = {
  ...COMMON,
  name: 'pending-scripts',
  summary: 'Lists the notification and reconfiguration scripts that are running or queued.',
  arity: 2,
  reply: { arrayOf: { mapOf: 'any' } },
  run(call: Call) {
    const { scripts, state } = sentinelOf(call);
    call.reply.array(scripts.jobs.size);
    for (const { argv, child, runs, startMs } of scripts.jobs) {
      const ageMs = Math.floor(state.view.nowMs - startMs);
      replyFields(call.reply, {
        argv,
        flags: child === undefined ? 'scheduled' : 'running',
        pid: String(child?.pid ?? 0),
        ...(child === undefined
          ? { 'run-delay': String(Math.max(0, -ageMs)) }
          : { 'run-time': String(ageMs) }),
        'retry-num': String(runs),
      });
    }
  },
};

/** Aliases for Valkey's clients, with "primary" instead of "master". */
const VALKEY_NAMES = [masters, master, masterAddress, isMasterDown].map((spec) => ({
  ...spec,
  name: spec.name.replace('masters', 'primaries').replace('master', 'primary'),
  since: '8.0.0',
  onlyIn: 'valkey' as const,
}));

export const questions: readonly CommandSpec[] = [
  ckquorum,
  infoCache,
  isMasterDown,
  master,
  masterAddress,
  masters,
  myid,
  pendingScripts,
  replicas,
  sentinels,
  {
    ...replicas,
    name: 'slaves',
    since: '2.8.0',
    deprecated: { since: '5.0.0', replacedBy: '`SENTINEL REPLICAS`' },
  },
  ...VALKEY_NAMES,
];
