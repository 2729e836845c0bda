/**
 * SENTINEL subcommands that manage monitored masters: MONITOR, REMOVE, SET, RESET, PRUNE and
 * FAILOVER.
 */
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { globMatchText } from '../../text/glob.js';
import { parseAddress } from '../state/addresses.js';
import { GONE_MS } from '../state/pings.js';
import { isHost, parseCount } from '../state/settings.js';
import {
  answerWhenSaved,
  COMMON,
  checkPrintable,
  groupOf,
  sentinelOf,
  wordsFrom,
} from './subcommand.js';

const BAD_QUORUM = new ReplyError('ERR Invalid quorum');
const SMALL_QUORUM = new ReplyError('ERR Quorum must be 1 or greater.');
const BAD_HOST = new ReplyError('ERR Invalid IP address or hostname specified');
const BAD_PORT = new ReplyError('ERR Invalid port');
const NO_SUCH_PORT = new ReplyError('ERR Invalid port number.');

const monitor: CommandSpec = {
  ...COMMON,
  name: 'monitor',
  summary: 'Starts monitoring a master.',
  arity: 6,
  args: 'name ip port:int quorum:int',
  reply: 'OK',
  run(call: Call) {
    const { args } = call;
    const { admin, view } = sentinelOf(call).state;
    const [name = '', host = ''] = wordsFrom(call, 2);
    checkPrintable(call, 'Master name', name);
    const quorum = args.int(5, BAD_QUORUM);
    const address = parseAddress(host, String(args.int(4, BAD_PORT)));
    if (quorum <= 0) throw SMALL_QUORUM;
    if (parseCount(args.text(5)) === undefined) throw BAD_QUORUM;
    if (!isHost(host) || !view.addresses.isAllowed(host)) throw BAD_HOST;
    if (address === undefined) throw NO_SUCH_PORT;
    const added = new Promise<void>((done) => view.addresses.lookUp(host, done)).then(() => {
      if (view.addresses.ipOf(host) === '') throw BAD_HOST;
      admin.monitor(name, address, quorum);
    });
    answerWhenSaved(call, undefined, added);
  },
};

const remove: CommandSpec = {
  ...COMMON,
  name: 'remove',
  summary: 'Stops monitoring a master.',
  arity: 3,
  args: 'master-name',
  reply: 'OK',
  run(call: Call) {
    sentinelOf(call).state.admin.remove(groupOf(call));
    answerWhenSaved(call);
  },
};

const set: CommandSpec = {
  ...COMMON,
  name: 'set',
  summary: 'Changes the monitoring options of a master.',
  arity: -5,
  args: 'master-name (data: option value)...',
  reply: 'OK',
  run(call: Call) {
    const { admin, view } = sentinelOf(call).state;
    const group = groupOf(call);
    const words = wordsFrom(call, 3);
    checkNamesAndPaths(call, words);
    // The save starts after this command, so it includes the options set before an invalid one
    // throws.
    view.save();
    admin.set(group, words);
    answerWhenSaved(call);
  },
};

const reset: CommandSpec = {
  ...COMMON,
  name: 'reset',
  summary: 'Resets the masters that match a pattern, forgetting their replicas and Sentinels.',
  arity: 3,
  args: 'pattern:glob',
  reply: 'integer',
  run(call: Call) {
    const { admin, view } = sentinelOf(call).state;
    const groups = [...view.groups.values()].filter(({ name }) =>
      globMatchText(call.args.text(2), name),
    );
    for (const group of groups) admin.reset(group);
    view.save();
    call.reply.int(groups.length);
  },
};

const prune: CommandSpec = {
  ...COMMON,
  name: 'prune',
  summary:
    "Forgets a master's replicas and Sentinels that have been down for the given time (default: one hour).",
  since: '9.0.0',
  onlyIn: 'respd',
  arity: -3,
  args: 'master-name [milliseconds:int]',
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    const { args } = call;
    if (args.count > 4) throw SYNTAX_ERROR;
    const downForMs = args.count === 4 ? args.intWithin(3, 0, Number.MAX_SAFE_INTEGER) : GONE_MS;
    const gone = sentinelOf(call).state.admin.prune(groupOf(call), downForMs);
    answerWhenSaved(call, (reply) => reply.bulkTexts(gone));
  },
};

const failover: CommandSpec = {
  ...COMMON,
  name: 'failover',
  summary:
    'Forces a failover at once; with COORDINATED, after an election and without losing writes.',
  arity: -3,
  args: 'master-name [COORDINATED]@valkey-9.0.0',
  reply: 'OK',
  run(call: Call) {
    const { args, reply } = call;
    const isCoordinated = args.count === 4 && args.is(3, 'COORDINATED');
    if (args.count > 3 && !isCoordinated) throw SYNTAX_ERROR;
    sentinelOf(call).state.admin.failover(groupOf(call), isCoordinated ? 'coordinated' : 'forced');
    reply.ok();
  },
};

export const masterSubcommands: readonly CommandSpec[] = [
  failover,
  monitor,
  prune,
  remove,
  reset,
  set,
];

/** @param words the options of SENTINEL SET, with their values @throws ReplyError */
function checkNamesAndPaths(call: Call, words: readonly string[]): void {
  for (let i = 0; i < words.length; i += 2) {
    const option = words[i]!.toLowerCase();
    if (option.endsWith('-script')) checkPrintable(call, option, words[i + 1] ?? '');
    if (option !== 'rename-command') continue;
    checkPrintable(call, `${option} arguments`, words.slice(i + 1, i + 3).join(''));
    i++;
  }
}
