/**
 * Warnings about settings that are valid but probably a mistake, or that have no effect. They are
 * logged at startup, and when CONFIG SET causes one. Where Redis has such a warning, its text is
 * used.
 */
import type { Log } from '../server/api/log.js';
import { isLocal, OPEN_ACCESS, publicAddresses } from '../server/clients/access-advice.js';
import { adviceOfLimit } from '../server/config/advice.js';
import type { Config } from '../server/config/config.js';
import {
  type DirectiveName,
  type DirectiveValues,
  INERT_DIRECTIVES,
} from '../server/config/directives/index.js';
import { type MachineMemory, machineMemory } from '../server/config/machine-memory.js';
import { backlogAdvice, waitingConnections } from '../server/network/accept-queue.js';

const MB = 1024 ** 2;
/** The directives that decide which clients can connect without a password. */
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
  /** Whether the default user needs no password. */
  defaultUserIsOpen(): boolean;
  /** Whether the rules of the default user have set `requirepass` aside. */
  overridesRequirepass(): boolean;
  /** The memory of the machine and container; by default the real values. */
  machine?(): MachineMemory;
  /** The system's limit on the listen backlog (somaxconn); by default the real value. */
  waitingConnections?(): number;
}

export class ConfigAdvice {
  /** The last warning about access, so that it is not repeated. */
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
        this.say(
          `if '${aclfile}' has a password for the default user, run ACL SAVE to replace it.`,
        );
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

  /** Logs all warnings that apply to the current configuration. */
  atStart(): void {
    const { config } = this.parts;
    const inert = INERT_DIRECTIVES.filter((name) => !config.isDefault(name));
    this.say(
      withoutEffect(inert),
      ...this.ofMemory(),
      this.ofBacklog(),
      this.ofRequirepass(),
      this.ofAuthentication(),
      this.ofAccess(),
      adviceOfBus(config.values),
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
      adviceOfLimit(maxmemory, (this.parts.machine ?? machineMemory)())?.join(' '),
    ];
  }

  private ofBacklog(): string | undefined {
    const most = (this.parts.waitingConnections ?? waitingConnections)();
    return backlogAdvice(this.parts.config.values, most);
  }

  private ofRequirepass(): string | undefined {
    if (!this.parts.overridesRequirepass()) return undefined;
    const { aclfile } = this.parts.config.values;
    const place = aclfile === '' ? "the line 'user default'" : `'${aclfile}'`;
    return this.parts.defaultUserIsOpen()
      ? `requirepass has no effect, because ${place} restricts the default user and gives it 'nopass'. To require a login, replace that with '>password'.`
      : `requirepass has no effect, because ${place} decides how the default user logs in. To use requirepass, delete that user's line.`;
  }

  /** The line of Redis 8.8, which log monitors may look for. */
  private ofAuthentication(): string | undefined {
    const { follows, values } = this.parts.config;
    if (!follows.openServerWarning || !this.parts.defaultUserIsOpen()) return undefined;
    const open = 'Redis does not require authentication';
    const accepts = 'Redis will accept connections from any';
    if (values['protected-mode']) return `${open}. ${accepts} local client.`;
    return values.bind.some((address) => /^-?(\*|0\.0\.0\.0|::\*?)$/.test(address))
      ? `${open} and is not protected by network restrictions. ${accepts} IP address on any network interface.`
      : `${open}. ${accepts} IP address on the configured network interface.`;
  }

  /** A warning if access without a password is wider or narrower than the user probably expects. */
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

function withoutEffect(names: readonly string[]): string | undefined {
  if (names.length === 0) return undefined;
  return `these directives have no effect in this version of respd: ${names.join(', ')}`;
}

function adviceOfAccess(values: DirectiveValues, isDefaultBind: boolean): string | undefined {
  const addresses = publicAddresses(values);
  if (addresses.length === 0) return undefined;
  if (!values['protected-mode']) return `${OPEN_ACCESS} Set requirepass, or bind 127.0.0.1.`;
  // Only warn if the addresses were set explicitly, which shows that remote clients are expected.
  if (isDefaultBind) return undefined;
  return (
    `no password is set, so protected-mode refuses remote clients on ` +
    `${addresses.join(' ')}. Set requirepass.`
  );
}

function adviceOfBus(values: DirectiveValues): string | undefined {
  if (!values['cluster-enabled'] || values['tls-cluster'] || values.bind.every(isLocal))
    return undefined;
  return (
    'the cluster bus has no authentication: any host that reaches its port can join the cluster. ' +
    'Set tls-cluster yes, or restrict the port with a firewall.'
  );
}
