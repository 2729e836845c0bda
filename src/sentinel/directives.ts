/**
 * Reads and writes the `sentinel …` lines of the config file, which also hold the Sentinel's
 * persistent state. The file is interchangeable with Redis Sentinel's. A line is represented by its
 * arguments after `sentinel`. Redis: `sentinelHandleConfiguration`, `rewriteConfigSentinelOption`.
 */
import { upperAscii } from '../text/ascii-case.js';
import { type Address, parseAddress } from './state/addresses.js';
import { type Group, NO_LEADER } from './state/group.js';
import type { SentinelState } from './state/sentinel-state.js';
import {
  ALIASES,
  DEFAULT_OPTIONS,
  DEFAULT_SETTINGS,
  isHost,
  isIn,
  isSentinelId,
  NO_SCRIPT,
  parseCount,
  parseValue,
  settingName,
  showValue,
  type Value,
} from './state/settings.js';
import type { SentinelView } from './state/view.js';

type Words = readonly string[];

/** Number of arguments of each directive. */
const ARITY: ReadonlyMap<string, number> = new Map([
  ...[...Object.keys(DEFAULT_SETTINGS), 'myid', 'current-epoch'].map((name) => [name, 1] as const),
  ...[...Object.keys(DEFAULT_OPTIONS), 'config-epoch', 'leader-epoch'].map(
    (name) => [name, 2] as const,
  ),
  ['known-replica', 3],
  ['rename-command', 3],
  ['known-sentinel', 4],
  ['monitor', 4],
]);
export const DIRECTIVE_NAMES: readonly string[] = [...ARITY.keys(), ...ALIASES.keys()];

export class DirectiveError extends Error {
  /** Zero-based index of the offending line. */
  index = 0;
}

// ---- reading

/** The order of the lines does not matter. @throws DirectiveError */
export function readDirectives(state: SentinelState, lines: readonly Words[]): void {
  const round = ({ name }: { name: string }) =>
    ARITY.get(name) === 1 ? 0 : name === 'monitor' ? 1 : 2;
  const all = lines.map(([word = '', ...args], index) => ({
    name: settingName(word),
    args,
    index,
  }));
  for (const { args, index, name } of all.sort((a, b) => round(a) - round(b))) {
    try {
      // Very old files list Sentinels without an ID. Hello messages rediscover them.
      if (name === 'known-sentinel' && args.length === 3) continue;
      // Redis 8.12 saves `no`, which is what respd does. To ignore `yes` would trust more peers.
      if (name === 'tls-verify-hostnames') {
        if (/^no$/i.test(args.join(' '))) continue;
        refuse('respd verifies only the CA of a certificate, so the value must be no.');
      }
      if (ARITY.get(name) !== args.length) refuse('Unrecognized sentinel configuration statement.');
      if (args.length === 1) readGlobal(state.view, name, args[0]!);
      else if (name === 'monitor') readMonitor(state, args);
      else readOfGroup(state, name, args);
    } catch (error) {
      if (error instanceof DirectiveError) error.index = index;
      throw error;
    }
  }
}

function readGlobal(view: SentinelView, name: string, text: string): void {
  if (isIn(view.settings, name)) assign(view.settings, name, text);
  else if (name === 'current-epoch') readEpoch(view, text);
  else view.myId = isSentinelId(text) ? text : refuse('Malformed Sentinel id in myid option.');
}

function readMonitor(
  { admin, members, view }: SentinelState,
  [name = '', host = '', port, count]: Words,
): void {
  const quorum = parseCount(count) || refuse('Quorum must be 1 or greater.');
  const refusal = admin.nameRefusal(name);
  if (refusal !== undefined) refuse(refusal);
  members.addGroup(name, readAddress(view, host, port), quorum);
}

function readOfGroup(
  { members, view }: SentinelState,
  name: string,
  [master = '', first = '', second = '', id = '']: Words,
): void {
  const group = view.groups.get(master) ?? refuse('No such master with specified name.');
  switch (name) {
    case 'config-epoch':
      group.configEpoch = readEpoch(view, first);
      return;
    case 'leader-epoch':
      group.vote = { leader: NO_LEADER, epoch: readEpoch(view, first) };
      return;
    case 'known-replica': {
      const address = readAddress(view, first, second);
      if (members.serverAt(group, address) === undefined) members.addReplica(group, address);
      return;
    }
    case 'known-sentinel':
      // Skip our own ID, which a file copied from another Sentinel may list, so that it does not
      // count twice.
      if (id === view.myId || group.peers.some(({ runId }) => runId === id) || second === '0')
        return;
      members.addPeer(group, readAddress(view, first, second), id);
      return;
    case 'rename-command':
      if (group.renames.has(upperAscii(first)))
        refuse('Same command renamed multiple times with rename-command.');
      group.renames.set(upperAscii(first), second);
      return;
    default:
      if (name in NO_SCRIPT && !view.outside.isExecutable(first)) refuse(`${NO_SCRIPT[name]}.`);
      assign(group.options, name, first);
  }
}

function assign(values: Record<string, Value>, name: string, text: string): void {
  const like = values[name]!;
  const kind = typeof like === 'number' ? 'a positive number without a unit' : 'plain text';
  values[name] =
    parseValue(name, like, text) ??
    refuse(
      `Please specify ${typeof like === 'boolean' ? 'yes or no' : kind} for the ${name} option.`,
    );
}

function readEpoch(view: SentinelView, text: string): number {
  const epoch = Number(text);
  if (!Number.isSafeInteger(epoch) || epoch < 0)
    refuse('The epoch must be a non-negative integer.');
  view.currentEpoch = Math.max(view.currentEpoch, epoch);
  return epoch;
}

/** A host name need not resolve yet: the host may appear later. */
function readAddress({ addresses }: SentinelView, host: string, port: string | undefined): Address {
  if (!isHost(host)) refuse("Can't resolve instance hostname.");
  if (!addresses.isAllowed(host))
    refuse("Can't resolve instance hostname. Names need 'sentinel resolve-hostnames yes'.");
  return parseAddress(host, port) ?? refuse('Invalid port number.');
}

function refuse(reason: string): never {
  throw new DirectiveError(reason);
}

// ---- writing

export interface DirectiveLine {
  readonly words: Words;
  /** False for a default value, which is written only if the file already has that line. */
  readonly isNeeded: boolean;
}

export function writeDirectives(view: SentinelView): DirectiveLine[] {
  const needed = (words: Words) => ({ words, isNeeded: true });
  const saved = { ...view.settings };
  if (saved['sentinel-pass-file'] !== '') saved['sentinel-pass'] = '';
  const settings = Object.entries(saved).map(([name, value]) => ({
    words: [name, showValue(value)],
    isNeeded: value !== DEFAULT_SETTINGS[name as keyof typeof DEFAULT_SETTINGS],
    isSwitch: typeof value === 'boolean',
  }));
  return [
    needed(['myid', view.myId]),
    ...settings.filter(({ isSwitch }) => isSwitch),
    ...[...view.groups.values()].flatMap((group) => [...groupLines(view, group)].map(needed)),
    needed(['current-epoch', String(view.currentEpoch)]),
    ...settings.filter(({ isNeeded, isSwitch }) => isNeeded && !isSwitch),
  ];
}

function* groupLines({ addresses }: SentinelView, group: Group): Generator<Words> {
  const { currentMaster, name, options } = group;
  // Keep host names, so that they are resolved again after a restart.
  const at = ({ host, port }: Address) => [
    addresses.isAllowed(host) ? host : addresses.ipOf(host) || host,
    String(port),
  ];
  yield ['monitor', name, ...at(currentMaster.address), String(options.quorum)];
  for (const [option, usual] of Object.entries(DEFAULT_OPTIONS)) {
    if (option === 'auth-pass' && options['auth-pass-file'] !== '') continue;
    const value = options[option as keyof typeof DEFAULT_OPTIONS];
    if (value !== usual) yield [option, name, String(value)];
  }
  yield ['config-epoch', name, String(group.configEpoch)];
  yield ['leader-epoch', name, String(group.vote.epoch)];
  for (const server of group.servers) {
    if (server !== currentMaster) yield ['known-replica', name, ...at(server.address)];
  }
  for (const { address, runId } of group.peers)
    yield ['known-sentinel', name, ...at(address), runId];
  for (const names of group.renames) yield ['rename-command', name, ...names];
}
