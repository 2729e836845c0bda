/**
 * The SENTINEL subcommands that change state. Methods throw ReplyError on failure. The caller saves
 * the config file.
 */
import { ReplyError } from '../../resp/reply-error.js';
import { upperAscii } from '../../text/ascii-case.js';
import type { Address } from './addresses.js';
import { chooseReplica } from './choice.js';
import type { Failovers } from './failovers.js';
import type { Group } from './group.js';
import type { Links } from './links.js';
import type { Members } from './members.js';
import {
  isIn,
  isPrintable,
  NO_SCRIPT,
  parseValue,
  type Settings,
  settingName,
} from './settings.js';
import type { SentinelView } from './view.js';

const IN_PROGRESS = new ReplyError('INPROG Failover already in progress');
const NO_REPLICA = new ReplyError('NOGOODSLAVE No suitable replica to promote');
const NO_MASTER = new ReplyError(
  'NOGOODPRIMARY A coordinated failover needs a master that answers',
);
const NOT_NOW = new ReplyError(
  'ERR The master is down or being replaced: this Sentinel may be partitioned',
);
const SCRIPTS_DENIED = new ReplyError(
  'ERR Reconfiguration of scripts path is denied for security reasons. Check the deny-scripts-reconfig ' +
    'configuration directive in your Sentinel configuration',
);

export class Admin {
  constructor(
    private readonly view: SentinelView,
    private readonly links: Links,
    private readonly members: Members,
    private readonly failovers: Failovers,
  ) {}

  /** Validates the name of a new master. @returns the error message, if any */
  nameRefusal(name: string): string | undefined {
    if (this.view.groups.has(name)) return 'Duplicate master name.';
    // Hello messages are split at commas, and events at spaces.
    const isPlain = /^[^, ]+$/.test(name) && isPrintable(name);
    return isPlain
      ? undefined
      : 'A master name must not contain commas, spaces or control characters.';
  }

  monitor(name: string, address: Address, quorum: number): void {
    const refusal = this.nameRefusal(name);
    if (refusal !== undefined) throw new ReplyError(`ERR ${refusal}`);
    this.announce(this.members.addGroup(name, address, quorum));
  }

  announce({ master, options }: Group): void {
    this.view.event('warning', '+monitor', master, `quorum ${options.quorum}`);
  }

  remove(group: Group): void {
    this.view.event('warning', '-monitor', group.master);
    this.members.removeGroup(group);
  }

  reset(group: Group): void {
    const { view } = this;
    if (group.master.isSdown) {
      view.outside.log(
        'warning',
        `${group.name} is reset while it is down: without its replicas, this Sentinel can't fail it over.`,
      );
    }
    this.members.reset(group);
    view.event('warning', '+reset-master', group.master);
  }

  /**
   * Removes replicas and Sentinels that have been SDOWN for `downForMs`. @returns their
   * descriptions
   */
  prune(group: Group, downForMs: number): string[] {
    const { view } = this;
    if (!group.master.isWorking || group.failover !== undefined) throw NOT_NOW;
    const gone = [...group.replicas, ...group.peers].filter(
      ({ isSdown, sdownSinceMs }) => isSdown && view.nowMs - sdownSinceMs >= downForMs,
    );
    for (const instance of gone) {
      view.event('notice', `-${instance.kind}`, instance);
      this.members.drop(instance);
    }
    return gone.map((instance) => view.describe(instance));
  }

  failover(group: Group, cause: 'forced' | 'coordinated'): void {
    if (group.failover !== undefined) throw IN_PROGRESS;
    if (chooseReplica(this.view, group) === undefined) throw NO_REPLICA;
    if (cause === 'coordinated' && !group.master.isWorking) throw NO_MASTER;
    this.view.outside.log('notice', `Executing user requested FAILOVER of '${group.name}'`);
    this.failovers.begin(group, cause);
  }

  /**
   * SENTINEL SET. @param words options with their values. Those before an invalid one stay applied.
   */
  set(group: Group, words: readonly string[]): void {
    for (let i = 0; i < words.length;) {
      const word = words[i]!;
      const name = settingName(word);
      const count = name === 'rename-command' ? 2 : 1;
      const values = words.slice(i + 1, i + 1 + count);
      // A client must not choose a file, whose contents would be sent to the master.
      const isOption = isIn(group.options, name) && name !== 'auth-pass-file';
      if (values.length < count || (count === 1 && !isOption)) {
        throw new ReplyError(
          `ERR Unknown option or number of arguments for SENTINEL SET '${word}'`,
        );
      }
      const wrong = isIn(group.options, name)
        ? this.setOption(group, name, values[0]!)
        : rename(group, values);
      if (wrong !== undefined)
        throw new ReplyError(`ERR Invalid argument '${wrong}' for SENTINEL SET '${word}'`);
      this.view.event(
        'warning',
        '+set',
        group.master,
        `${word} ${name === 'auth-pass' ? '******' : values.join(' ')}`,
      );
      i += 1 + count;
    }
  }

  /** @returns `text` if it is invalid */
  private setOption(group: Group, name: keyof Group['options'], text: string): string | undefined {
    const { outside, settings } = this.view;
    const value = parseValue(name, group.options[name], text);
    if (value === undefined) return text;
    if (name in NO_SCRIPT) {
      if (settings['deny-scripts-reconfig']) throw SCRIPTS_DENIED;
      if (text !== '' && !outside.isExecutable(text))
        throw new ReplyError(`ERR ${NO_SCRIPT[name]}`);
    }
    Object.assign(group.options, { [name]: value });
    if (name.startsWith('auth-')) this.reauthenticate(group);
    return undefined;
  }

  private reauthenticate(group: Group): void {
    // The master only looked down. With working credentials, the failover would find a replica and go through.
    if (group.master.instanceLink.isLockedOut) this.failovers.withdraw(group);
    for (const { instanceLink } of group.servers) this.links.reauthenticate(instanceLink);
  }

  configure(changes: Partial<Settings>): void {
    Object.assign(this.view.settings, changes);
    if (!('sentinel-user' in changes || 'sentinel-pass' in changes)) return;
    for (const { instanceLink } of this.members.allPeers()) this.links.reauthenticate(instanceLink);
  }
}

/** Applies `rename-command`. @returns the invalid name, if any */
function rename({ renames }: Group, names: readonly string[]): string | undefined {
  const [from = '', to = ''] = names;
  const wrong = names.find((name) => name === '' || !isPrintable(name));
  if (wrong !== undefined) return wrong;
  if (upperAscii(from) === upperAscii(to)) renames.delete(upperAscii(from));
  else renames.set(upperAscii(from), to);
  return undefined;
}
