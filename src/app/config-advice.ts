/**
 * What an administrator is told about settings that are allowed and hardly what was meant, or that
 * cannot do what they say: at the start, and when CONFIG SET brings one about. Redis's own words
 * where it has any.
 */
import type { Log } from '../server/api/log.js';
import { isLoopback } from '../server/clients/peers.js';
import type { Config } from '../server/config/config.js';
import {
  type DirectiveName,
  type DirectiveValues,
  INERT_DIRECTIVES,
} from '../server/config/directives/index.js';
import { type MachineMemory, machineMemory } from '../server/config/machine-memory.js';
import { backlogAdvice, waitingConnections } from '../server/network/accept-queue.js';
import { formatMemory, humanBytes } from '../text/memory-units.js';

const MB = 1024 ** 2;
/** Of the memory there is, what data may take: the rest is for the program and its buffers. */
const DATA_SHARE = 0.75;
/** What decides who comes in without a password. */
const OF_ACCESS: readonly DirectiveName[] = [
  'bind',
  'port',
  'tls-port',
  'http-bind',
  'http-port',
  'protected-mode',
  'requirepass',
];

export interface AdviceParts {
  readonly config: Config;
  readonly log: Log;
  usedBytes(): number;
  /** Whether anybody can be the default user. */
  defaultUserIsOpen(): boolean;
  /** By default, of the machine at hand. */
  machine?(): MachineMemory;
  /** How many connections the system lets wait; by default, of the system at hand. */
  waitingConnections?(): number;
}

export class ConfigAdvice {
  /** What was said last of who may come in: it is not said again. */
  private saidOfAccess: string | undefined = undefined;

  constructor(private readonly parts: AdviceParts) {
    const { config } = parts;
    config.onChange(['maxmemory'], (now) => {
      this.say(this.ofUsedMemory(now.maxmemory), ...this.ofMemory());
      return undefined;
    });
    config.onChange(['requirepass'], () => {
      const { aclfile } = config.values;
      if (aclfile !== '')
        this.say(`requirepass counts until '${aclfile}' is read again: ${SAVE_IT}`);
      return undefined;
    });
    config.onChange(OF_ACCESS, () => {
      this.say(this.ofAccess());
      return undefined;
    });
    config.onChange(INERT_DIRECTIVES, (now, before) => {
      this.say(withoutEffect(INERT_DIRECTIVES.filter((name) => now[name] !== before[name])));
      return undefined;
    });
  }

  /** All that is to be said of the configuration as it is. */
  atStart(): void {
    const { config } = this.parts;
    const inert = INERT_DIRECTIVES.filter((name) => !config.isDefault(name));
    this.say(
      withoutEffect(inert),
      ...this.ofMemory(),
      this.ofBacklog(),
      this.ofAclFile(),
      this.ofAccess(),
    );
  }

  private say(...lines: readonly (string | undefined)[]): void {
    for (const line of lines) if (line !== undefined) this.parts.log.warning(`WARNING: ${line}`);
  }

  private ofUsedMemory(maxMemory: number): string | undefined {
    const used = this.parts.usedBytes();
    if (maxMemory === 0 || maxMemory >= used) return undefined;
    return (
      `the new maxmemory value set via CONFIG SET (${maxMemory}) is smaller than the current memory ` +
      `usage (${used}). This will result in key eviction and/or the inability to accept new write ` +
      'commands depending on the maxmemory-policy.'
    );
  }

  private ofMemory(): (string | undefined)[] {
    const { maxmemory } = this.parts.config.values;
    const isTiny = maxmemory > 0 && maxmemory < MB;
    return [
      isTiny
        ? 'You specified a maxmemory value that is less than 1MB (current value is ' +
          `${maxmemory} bytes). Are you sure this is what you really want?`
        : undefined,
      adviceOfLimit(maxmemory, (this.parts.machine ?? machineMemory)()),
    ];
  }

  private ofBacklog(): string | undefined {
    const most = (this.parts.waitingConnections ?? waitingConnections)();
    return backlogAdvice(this.parts.config.values, most);
  }

  private ofAclFile(): string | undefined {
    const { aclfile, requirepass } = this.parts.config.values;
    if (aclfile === '' || !requirepass) return undefined;
    const isOpen = this.parts.defaultUserIsOpen();
    return (
      `requirepass is without effect: the users are those of '${aclfile}'.` +
      (isOpen ? ` They let everybody in without a password: ${GIVE_PASSWORD}` : '')
    );
  }

  /** Who may come in without a password, if those are more or fewer than one might think. */
  private ofAccess(): string | undefined {
    const { config, defaultUserIsOpen } = this.parts;
    const advice = defaultUserIsOpen()
      ? adviceOfAccess(config.values, config.isDefault('bind') && config.isDefault('http-bind'))
      : undefined;
    const isNews = advice !== this.saidOfAccess;
    this.saidOfAccess = advice;
    return isNews ? advice : undefined;
  }
}

const GIVE_PASSWORD = "write 'user default on >password ~* &* +@all' there.";
const SAVE_IT = 'ACL SAVE writes the password there.';

function withoutEffect(names: readonly string[]): string | undefined {
  if (names.length === 0) return undefined;
  return `without effect in this version of respd: ${names.join(', ')}`;
}

function adviceOfLimit(maxmemory: number, machine: MachineMemory): string | undefined {
  const { totalBytes, usableBytes } = machine;
  const fitting = formatMemory(Math.floor((usableBytes * DATA_SHARE) / MB) * MB);
  const has =
    usableBytes < totalBytes
      ? `this container may use only ${humanBytes(usableBytes)} of the machine's ${humanBytes(totalBytes)}`
      : `this machine has only ${humanBytes(totalBytes)}`;
  if (maxmemory >= usableBytes) {
    return (
      `maxmemory is ${humanBytes(maxmemory)}, but ${has}: the system would end the server before ` +
      `anything is evicted. Set maxmemory to ${fitting} or less.`
    );
  }
  if (maxmemory > 0 || usableBytes === totalBytes) return undefined;
  return (
    `${has}, and maxmemory sets no limit: the system would end the server when the data outgrow it. ` +
    `Set maxmemory to ${fitting} or less.`
  );
}

function adviceOfAccess(values: DirectiveValues, isDefaultBind: boolean): string | undefined {
  const hasPort = values.port !== 0 || values['tls-port'] !== 0;
  const addresses = [
    ...(hasPort ? values.bind : []),
    ...(values['http-port'] === 0 ? [] : values['http-bind']),
  ].filter((address) => !isLocal(address.replace(/^-/, '')));
  if (addresses.length === 0) return undefined;
  if (!values['protected-mode']) {
    return (
      'there is no password, and protected-mode is off: whoever reaches this machine may read and ' +
      'change all data. Set requirepass, or bind 127.0.0.1.'
    );
  }
  // Whoever chose the addresses expects others to come in by them.
  if (isDefaultBind) return undefined;
  return (
    `there is no password, so that protected-mode refuses all who come from other machines to ` +
    `${addresses.join(' ')}. Set requirepass.`
  );
}

function isLocal(address: string): boolean {
  return address === 'localhost' || isLoopback(address);
}
