/**
 * A server's access control (acl.c in Redis): users, roles, permission checks and the ACL log.
 *
 * Permissions are checked only for restricted users. This file keeps each client's gate bits
 * (ClientGate.Restricted, ClientGate.NeedsAuth) up to date whenever the client's user or that
 * user's permissions change:
 *
 *     SETUSER alice … ──draft──rules──> all valid? ──> alice ──> gate bits of alice's clients
 *                                   └─> an error: the draft is discarded
 *
 * The default user always exists and is always the same object; every client starts as that user.
 * Its password is `requirepass`, unless its rules give it a password, restrict it or disable it.
 * Rules that leave it open to anyone do not count at a load, because every CONFIG REWRITE and ACL
 * SAVE of a server without a password writes them.
 */

import { resolve } from 'node:path';
import { SteadyMap } from '../../datastructs/steady-map.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import { untilNul } from '../../text/c-string.js';
import { plainFile } from '../../text/plain-file.js';
import type {
  AclApi,
  AclLogEntry,
  DenialContext,
  LoginAttempt,
  RoleDescription,
  UserDescription,
} from '../api/acl.js';
import { type ClientApi, ClientFlag, ClientGate } from '../api/client.js';
import { exactClientInfo } from '../api/client-info.js';
import type { Clock } from '../api/clock.js';
import type { Command } from '../api/command-table.js';
import { databaseFor } from '../api/databases.js';
import type { Log } from '../api/log.js';
import { Trait } from '../api/traits.js';
import { ACL_CATEGORIES, type CommandTable } from '../command-table/command-table.js';
import type { Config } from '../config/config.js';
import { bytesFromText, fromLatin1, toLatin1 } from '../config/config-text.js';
import { type ConfigFiles, FileFailure } from '../config/host.js';
import { isAmong } from '../config/server-versions.js';
import { userData } from '../log/user-data.js';
import type { Stats } from '../stats.js';
import { readAclFile } from './acl-file.js';
import { AclLog } from './acl-log.js';
import { CommandIndex } from './command-index.js';
import { hasFeedOf, hasForbiddenSubscription, keepFeedOwners } from './feeds.js';
import { Permission } from './patterns.js';
import { Permissions } from './permissions.js';
import { RuleSet } from './rule-set.js';
import {
  applyRule,
  hasBlanks,
  joinSelectors,
  newSelector,
  type RuleContext,
  roleNameError,
  withDefaultChannels,
} from './rules.js';
import { mayLogIn, passwordDigest, User } from './user.js';

/** A client with the full User object, as permission checks need it. */
export interface AclClient extends ClientApi {
  user: User;
}

export interface AclParts {
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly files: ConfigFiles;
  readonly log: Log;
  readonly stats: Stats;
  /** All clients of the server. */
  clients(): Iterable<AclClient>;
  /** Called before clients' permissions change, to send the invalidations that are due to them. */
  beforeChange(): void;
}

/** A `user` or `role` line of the config file. Strings use the encoding of config-text.ts. */
export interface UserLine {
  readonly name: string;
  readonly rules: readonly string[];
}

/** The configured users are invalid, so the server cannot start. */
export class AclStartError extends Error {
  /** @param reason the specific cause, where `message` is Redis's generic one */
  constructor(
    message: string,
    readonly reason = message,
  ) {
    super(message);
  }
}

export const DEFAULT_USER = 'default';
const SUPERUSER = '(superuser)';
const NODE_USER = '(node)';
const NO_ACL_FILE = new ReplyError(
  'ERR This Redis instance is not configured to use an ACL file. You may want to specify users ' +
    'via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis ' +
    'configuration file set) in order to store users in the Redis configuration.',
);
const NOT_SAVED = new ReplyError(
  'ERR There was an error trying to save the ACLs. Please check the server logs for more ' +
    'information',
);
const TWO_SOURCES =
  'Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is ' +
  'invalid. This setup is very likely to lead to configuration errors and security holes, please ' +
  'define either an ACL file or declare users directly in your redis.conf, but not both.';
const NO_PERMISSION = {
  database: 'NOPERM No permissions to access database',
  key: 'NOPERM No permissions to access a key',
  channel: 'NOPERM No permissions to access a channel',
} as const;
/** The reasons that EXEC gives for a queued command that is no longer permitted. */
const WHY_NOT_IN_EXEC = {
  database: 'no permission to access the database',
  command: 'no permission to execute the command or subcommand',
  key: 'no permission to touch the specified keys',
  channel: 'no permission to access one of the channels used as arguments',
} as const;

export class Acl implements AclApi {
  readonly categories = ACL_CATEGORIES;
  readonly defaultUser: User;
  /**
   * The unrestricted user of the link to this server's master. Clients cannot authenticate as it.
   */
  readonly superuser: User;
  /** Memory of all roles, and of all users but the default one. */
  bytes = 0;
  private users = new SteadyMap<string, User>();
  private roles = new SteadyMap<string, RuleSet>();
  private readonly commands: CommandIndex;
  private readonly context: RuleContext;
  /** For the rules of ACL SETUSER, to which an emulated default applies too. */
  private readonly commandContext: RuleContext;
  private readonly permissions = new Permissions();
  private readonly log: AclLog;

  constructor(private readonly parts: AclParts) {
    const { config, log } = parts;
    this.commands = new CommandIndex(parts.commands);
    this.context = ruleContext(
      this.commands,
      config,
      (name) => this.roles.get(name),
      (text) => log.warning(fromLatin1(text)),
    );
    // An emulated Redis 6 refuses a channel pattern for a new user. A service's default refuses nothing.
    const channelsByDefault = () =>
      this.context.channelsByDefault() ||
      (this.context.channelsIfUnmentioned() && !isAmong(config.values.emulate!, 'redis 7.0'));
    this.commandContext = { ...this.context, channelsByDefault };
    this.log = new AclLog(() => config.values['acllog-max-len']);
    this.defaultUser = this.makeUser(DEFAULT_USER);
    this.superuser = this.makeUser(SUPERUSER);
    this.users.set(DEFAULT_USER, this.defaultUser);
  }

  // ---- startup

  /**
   * Loads the users and roles from the config file or the ACL file.
   * @throws AclStartError if they are invalid; the error has already been logged
   */
  loadAtStart(users: readonly UserLine[], roles: readonly UserLine[] = []): void {
    const { aclfile, requirepass } = this.parts.config.values;
    const fail = (message: string, reason?: string): never => {
      this.parts.log.warning(message);
      throw new AclStartError(message, reason);
    };
    if (aclfile !== '' && users.length + roles.length > 0) fail(TWO_SOURCES);
    for (const [i, line] of [...roles, ...users].entries()) {
      const set = new (i < roles.length ? RuleSet : User)(
        toLatin1(line.name),
        newSelector(this.context),
      );
      const error = this.addConfigured(set, line.rules.map(toLatin1));
      if (error === undefined) continue;
      const shown = fromLatin1(error);
      this.parts.log.warning(shown);
      fail('Critical error while loading ACLs. Exiting.', shown);
    }
    if (users.some(({ name }) => name === DEFAULT_USER)) this.keepPasswordOfFile();
    if (requirepass !== '' && isOpenToAll(this.defaultUser)) {
      this.setDefaultPassword(requirepass);
      this.parts.log.notice(OVERRIDDEN);
    }
    if (aclfile === '') return;
    const errors = this.readFile(undefined);
    if (errors !== undefined) fail(`Aborting Redis startup because of ACL errors: ${errors}`);
  }

  /** A `user default` line, as an earlier CONFIG REWRITE left it, must not override the file. */
  private keepPasswordOfFile(): void {
    const { config, log } = this.parts;
    if (config.values['requirepass-file'] === '') return;
    if (this.defaultUser.needsNoPassword || this.defaultUser.passwords.length > 0)
      log.warning("requirepass-file replaces the passwords or 'nopass' of 'user default'.");
    this.setDefaultPassword(config.values.requirepass);
  }

  /** @returns an error message if the user or role is invalid */
  private addConfigured(set: RuleSet, words: readonly string[]): string | undefined {
    const { name } = set;
    const isUser = set instanceof User;
    const badName = isUser
      ? hasBlanks(name) && 'Spaces not allowed in ACL usernames'
      : roleNameError(name);
    if (badName) return badName;
    const rules = joinSelectors(withDefaultChannels(this.context, set, words));
    const shown = (text: string) => userData(this.parts.config, text);
    for (const rule of typeof rules === 'number' ? [] : rules) {
      const error = applyRule(this.context, set, rule);
      if (error !== undefined) {
        return `Error loading ACL rule '${shown(rule)}' for the ${isUser ? 'user' : 'role'} named '${shown(name)}': ${error}`;
      }
    }
    if (isUser && !set.isOn) {
      this.parts.log.notice(
        `The user '${shown(fromLatin1(name))}' is disabled (there is no 'on' modifier in the user ` +
          'description). Make sure this is not a configuration error.',
      );
    }
    if (isUser) this.replace(name, set);
    else this.replaceRole(set, undefined);
    return undefined;
  }

  applyConfig(config: Config): void {
    config.follow(['requirepass'], ({ requirepass }) => this.setDefaultPassword(requirepass ?? ''));
  }

  /** Sets the default user's password from `requirepass`; '' makes it `nopass`. */
  setDefaultPassword(password: string): void {
    const draft = this.defaultUser.draft();
    setOnlyPassword(draft, password);
    this.replace(DEFAULT_USER, draft);
  }

  // ---- authentication

  get defaultNeedsNoPassword(): boolean {
    return this.defaultUser.needsNoPassword;
  }

  /** Whether `requirepass` is set, but is not a password of the default user. */
  get overridesRequirepass(): boolean {
    const { requirepass } = this.parts.config.values;
    if (requirepass === '') return false;
    return this.defaultNeedsNoPassword || !mayLogIn(this.defaultUser, bytesFromText(requirepass));
  }

  /** Whether clients need no password, and no user has one. */
  get hasNoPassword(): boolean {
    return this.isOpen && [...this.users.values()].every((user) => user.passwords.length === 0);
  }

  /** Whether new connections are authenticated as the default user automatically. */
  private get isOpen(): boolean {
    return this.defaultUser.needsNoPassword && this.defaultUser.isOn;
  }

  authenticate(client: ClientApi, attempt: LoginAttempt): boolean {
    const { name, password, context, command, object } = attempt;
    const user = this.users.get(name);
    if (!mayLogIn(user, password)) {
      this.parts.stats.authFailures++;
      client.lastCommand = context === 'multi' ? 'exec' : command.fullName;
      this.note(client as AclClient, 'auth', object, name, context);
      return false;
    }
    this.become(client as AclClient, user!, true);
    return true;
  }

  /** Logs a new client in as the first enabled user that its certificate names, if there is one. */
  authenticateByCertificate(client: AclClient, names: readonly string[]): void {
    const user = names.map((name) => this.users.get(name)).find((found) => found?.isOn);
    if (user !== undefined) {
      this.become(client, user, true);
      return;
    }
    this.parts.stats.deniedCertificates++;
    this.note(client, 'tls-cert', '', names[0]!, 'toplevel');
  }

  resetClient(client: ClientApi): void {
    this.become(client as AclClient, this.defaultUser, this.isOpen);
  }

  become(client: AclClient, user: User, isAuthenticated: boolean): void {
    if ((client.flags & ClientFlag.TrackingBcast) !== 0) this.parts.beforeChange();
    keepFeedOwners(client, user);
    client.user = user;
    client.authenticated = isAuthenticated;
    if (isAuthenticated) client.flags |= ClientFlag.WasAuthenticated;
    this.updateGate(client);
  }

  private updateGate(client: AclClient): void {
    const { NeedsAuth, Restricted } = ClientGate;
    client.gate &= ~(NeedsAuth | Restricted);
    if (!client.authenticated && !this.isOpen) client.gate |= NeedsAuth;
    if (!client.user.isUnlimited) client.gate |= Restricted;
  }

  private updateGates(): void {
    for (const client of this.parts.clients()) this.updateGate(client);
  }

  // ---- permission checks

  /**
   * Checks whether the client may run this command, and records a denial in the ACL log. Called
   * only for clients with ClientGate.Restricted.
   * @returns the error, or undefined if the command is allowed
   */
  refusal(client: AclClient, command: Command, args: Args): string | undefined {
    const { permissions } = this;
    const { db, transaction } = client;
    // The conditions of EXEC are tested before any queued SELECT runs.
    const selected = command.has(Trait.RunsTransaction) ? undefined : transaction?.selected;
    if (permissions.allows(client.user, command, args, selected ?? db.index)) {
      if (transaction !== undefined)
        transaction.selected = databaseFor('select', command, args) ?? transaction.selected;
      return undefined;
    }
    this.noteDenial(client, command, command.fullName, args, contextOf(client));
    if (permissions.reason !== 'command') return NO_PERMISSION[permissions.reason as 'key'];
    return `NOPERM ${denialOfCommand(client.user, command)}`;
  }

  /** Like `refusal`, for a queued command that EXEC is about to run. */
  refusalInExec(client: AclClient, command: Command, args: Args): string | undefined {
    const { permissions } = this;
    if (permissions.allows(client.user, command, args, client.db.index)) return undefined;
    this.noteDenial(client, command, 'exec', args, 'multi');
    return (
      'NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC ' +
      'call. This command is no longer allowed for the following reason: ' +
      WHY_NOT_IN_EXEC[permissions.reason]
    );
  }

  /**
   * Like `refusal`, for a command called by the client's script. The error has no error code.
   * @param sent the full name of the command that the client sent
   */
  refusalInScript(
    client: AclClient,
    command: Command,
    args: Args,
    sent: string,
  ): string | undefined {
    const { permissions } = this;
    if (permissions.allows(client.user, command, args, client.db.index)) return undefined;
    this.noteDenial(client, command, sent, args, 'lua');
    const why =
      permissions.reason === 'command'
        ? denialOfCommand(client.user, command)
        : NO_PERMISSION[permissions.reason as 'key'].replace('NOPERM ', '');
    return `ACL failure in script: ${why}`;
  }

  /** Whether the client's user may run this command. A denial is not logged. */
  mayRun(client: AclClient, command: Command, args: Args): boolean {
    return this.permissions.allows(client.user, command, args, client.db.index);
  }

  mayReadAllKeys(client: ClientApi, command: Command, args: Args): boolean {
    const { user } = client as AclClient;
    return this.permissions.allowsWithAllKeys(
      user,
      command,
      args,
      client.db.index,
      Permission.Read,
    );
  }

  mayReadKey(client: ClientApi, command: Command, args: Args, key: Buffer): boolean {
    const { db, user } = client as AclClient;
    return this.permissions.allowsWithKey(user, command, args, db.index, Permission.Read, key);
  }

  mayChangeKey(
    client: ClientApi,
    command: Command,
    args: Args,
    name: string,
    reads: boolean,
  ): boolean {
    const { db, user } = client as AclClient;
    if (user.isUnlimited) return true;
    const key = Buffer.from(name, 'latin1');
    const needs = reads ? Permission.All : Permission.Write;
    return this.permissions.allowsWithKey(user, command, args, db.index, needs, key);
  }

  mayUsePrefixes(
    client: ClientApi,
    command: Command,
    args: Args,
    prefixes: readonly string[],
    access: 'read' | 'change',
  ): boolean {
    const { user } = client as AclClient;
    const needs = access === 'read' ? Permission.Read : Permission.All;
    return prefixes.every((prefix) =>
      this.permissions.allowsWithAllKeys(user, command, args, 0, needs, prefix),
    );
  }

  explainRefusal(name: string, command: Command, args: Args, db: number): string | undefined {
    const { permissions } = this;
    const user = this.users.get(name)!;
    if (permissions.allows(user, command, args, db)) return undefined;
    const { reason, deniedArg } = permissions;
    if (reason === 'command') return denialOfCommand(user, command);
    const object = args.text(deniedArg);
    if (reason === 'database')
      return `User ${user.name} has no permissions to access database ${object}`;
    return `User ${user.name} has no permissions to access the '${object}' ${reason}`;
  }

  private noteDenial(
    client: AclClient,
    command: Command,
    sent: string,
    args: Args,
    context: DenialContext,
  ): void {
    const { stats } = this.parts;
    const { reason, deniedArg } = this.permissions;
    if (reason === 'command') stats.deniedCommands++;
    else if (reason === 'key') stats.deniedKeys++;
    else if (reason === 'database') stats.deniedDatabases++;
    else stats.deniedChannels++;
    client.lastCommand = sent;
    const object = deniedArg === 0 ? command.fullName : args.text(deniedArg);
    this.note(client, reason, object, client.user.name, context);
  }

  private note(
    client: AclClient,
    reason: AclLogEntry['reason'],
    object: string,
    username: string,
    context: DenialContext,
  ): void {
    const { clock, config } = this.parts;
    const info = exactClientInfo(client, clock.monotonicNow(), config.follows);
    this.log.add({ reason, context, object, username, clientInfo: info }, clock);
  }

  // ---- users

  hasUser(name: string): boolean {
    return this.users.has(name);
  }

  user(name: string): User | undefined {
    return this.users.get(name);
  }

  userNames(): readonly string[] {
    return [...this.users.keys()].sort(byBytes);
  }

  lines(): readonly string[] {
    return [
      ...linesOf(this.roles.values()).map((line) => `role ${line}`),
      ...linesOf(this.users.values()).map((line) => `user ${line}`),
    ];
  }

  /** The lines for CONFIG REWRITE, without their keywords; none if they are in an ACL file. */
  configuredLines(): Record<'users' | 'roles', string[]> {
    if (this.parts.config.values.aclfile !== '') return { users: [], roles: [] };
    const saved = this.defaultUser.draft();
    if (this.parts.config.values['requirepass-file'] !== '') saved.clearPasswords(false);
    const others = [...this.users.values()].filter(({ name }) => name !== DEFAULT_USER);
    return {
      users: linesOf([saved, ...others]).map(fromLatin1),
      roles: linesOf(this.roles.values()).map(fromLatin1),
    };
  }

  describe(name: string): UserDescription | undefined {
    const user = this.users.get(name);
    if (user === undefined) return undefined;
    const roles = user.roles.map((role) => role.name);
    const passwords = user.passwords.map((digest) => digest.toString('hex'));
    return { ...user.describe(), flags: user.flags, passwords, roles };
  }

  setUser(name: string, words: readonly string[], by: ClientApi): void {
    if (hasBlanks(name)) {
      throw new ReplyError("ERR Usernames can't contain spaces or null characters");
    }
    const user = this.users.get(name);
    const draft = user?.draft() ?? new User(name, newSelector(this.commandContext));
    this.applyRules(
      draft,
      user ? words : withDefaultChannels(this.context, draft, words),
      'SETUSER',
    );
    const losesChannels = user !== undefined && mayLoseChannels(user, draft);
    this.parts.beforeChange();
    this.replace(name, draft);
    // The password was removed on purpose, so no load or rewritten configuration may bring it back.
    if (user === this.defaultUser && isOpenToAll(user)) this.parts.config.force('requirepass', '');
    if (losesChannels) this.endForbiddenSubscribers((owner) => owner === user, by);
  }

  private applyRules(draft: RuleSet, words: readonly string[], subcommand: string): void {
    const rules = joinSelectors(words);
    if (typeof rules === 'number') {
      const start = untilNul(words[rules]!);
      throw new ReplyError(`ERR Unmatched parenthesis in acl selector starting at '${start}'.`);
    }
    for (const rule of rules) {
      const error = applyRule(this.commandContext, draft, rule);
      if (error === undefined) continue;
      throw new ReplyError(`ERR Error in ACL ${subcommand} modifier '${untilNul(rule)}': ${error}`);
    }
  }

  deleteUsers(names: readonly string[], by: ClientApi): number {
    if (names.some((name) => untilNul(name) === DEFAULT_USER)) {
      throw new ReplyError("ERR The 'default' user cannot be removed");
    }
    let deleted = 0;
    for (const name of names) {
      const user = this.users.get(name);
      if (user === undefined) continue;
      this.users.delete(name);
      this.bytes -= user.bytes;
      this.endClientsOf(user, by);
      deleted++;
    }
    return deleted;
  }

  /** Installs a draft. An existing user is updated in place, so references to it stay valid. */
  private replace(name: string, draft: User): void {
    const old = this.users.get(name);
    const user = old ?? new User(name, draft.root);
    const wasUnlimited = user.isUnlimited;
    const oldBytes = old?.bytes ?? 0;
    user.become(draft);
    if (name !== DEFAULT_USER) this.bytes += user.bytes - oldBytes;
    this.users.set(name, user);
    if (name === DEFAULT_USER || (old && user.isUnlimited !== wasUnlimited)) this.updateGates();
  }

  /** Authenticates another cluster node, which lifts the limits on request sizes. It gets no permissions. */
  admitNode(client: AclClient): void {
    const user = new User(NODE_USER, newSelector(this.context));
    user.derivePermissions();
    this.become(client, user, true);
  }

  /** Creates a user with all permissions. */
  private makeUser(name: string): User {
    const user = new User(name, newSelector(this.context));
    for (const rule of ['+@all', '~*', '&*', 'on', 'nopass']) applyRule(this.context, user, rule);
    user.derivePermissions();
    return user;
  }

  /** Disconnects a user's clients. @param by the calling client, which still gets its reply */
  private endClientsOf(user: User, by: ClientApi | undefined): void {
    for (const client of this.parts.clients()) {
      if (client.user !== user && !hasFeedOf(client, user)) continue;
      // Deauthenticate it, in case it runs anything before it is closed.
      this.become(client, this.defaultUser, false);
      client.close(client === by);
    }
  }

  /** Disconnects clients subscribed to channels that these users may no longer access. */
  private endForbiddenSubscribers(
    hasChanged: (user: User) => boolean,
    by: ClientApi | undefined,
  ): void {
    for (const client of this.parts.clients()) {
      if (hasForbiddenSubscription(client, hasChanged)) client.close(client === by);
    }
  }

  // ---- roles

  roleNames(): readonly string[] {
    return [...this.roles.keys()].sort(byBytes);
  }

  describeRole(name: string): RoleDescription | undefined {
    const role = this.roles.get(name);
    if (role === undefined) return undefined;
    const users = this.holdersOf(role).map((user) => user.name);
    return { ...role.describe(), users: users.sort(byBytes) };
  }

  setRole(name: string, words: readonly string[], by: ClientApi): void {
    const error = roleNameError(name);
    if (error !== undefined) throw new ReplyError(`ERR ${error}`);
    const draft = new RuleSet(name, newSelector(this.context));
    draft.selectors = (this.roles.get(name) ?? draft).selectors.map((selector) => selector.copy());
    this.applyRules(draft, words, 'SETROLE');
    this.parts.beforeChange();
    this.replaceRole(draft, by);
  }

  deleteRoles(names: readonly string[]): number {
    const roles = new Set(names.flatMap((name) => this.roles.get(name) ?? []));
    const held = new Set([...this.users.values()].flatMap((user) => user.roles));
    for (const role of roles) {
      if (!held.has(role)) continue;
      throw new ReplyError(
        `ERR Role '${role.name}' is assigned to one or more users. Remove it from them first.`,
      );
    }
    for (const role of roles) {
      this.roles.delete(role.name);
      this.bytes -= role.bytes;
    }
    return roles.size;
  }

  /** Installs a draft. An existing role is updated in place, with its users and their clients. */
  private replaceRole(draft: RuleSet, by: ClientApi | undefined): void {
    const role = this.roles.get(draft.name);
    this.bytes += draft.bytes - (role?.bytes ?? 0);
    if (role === undefined) {
      this.roles.set(draft.name, draft);
      return;
    }
    role.selectors = draft.selectors;
    for (const user of this.holdersOf(role)) {
      const oldBytes = user.bytes;
      user.derivePermissions();
      if (user !== this.defaultUser) this.bytes += user.bytes - oldBytes;
    }
    this.updateGates();
    this.endForbiddenSubscribers((owner) => owner.roles.includes(role), by);
  }

  private holdersOf(role: RuleSet): User[] {
    return [...this.users.values()].filter((user) => user.roles.includes(role));
  }

  // ---- the ACL file

  load(by: ClientApi): void {
    if (this.parts.config.values.aclfile === '') throw NO_ACL_FILE;
    this.parts.beforeChange();
    const errors = this.readFile(by);
    if (errors !== undefined) throw new ReplyError(`ERR ${errors}`);
  }

  save(): void {
    const { files, log } = this.parts;
    if (this.parts.config.values.aclfile === '') throw NO_ACL_FILE;
    const text = this.lines()
      .map((line) => `${line}\n`)
      .join('');
    const failure = files.replace(this.filePath(), Buffer.from(text, 'latin1'));
    if (failure === undefined) return;
    log.warning(`Writing ACL file for ACL SAVE: ${failure.reason}`);
    throw NOT_SAVED;
  }

  private filePath(): string {
    const { aclfile, dir } = this.parts.config.values;
    return resolve(dir, aclfile);
  }

  /**
   * Replaces all users and roles with the file's. A client is disconnected only if its user is gone
   * or has lost a channel that it is subscribed to.
   * @returns the file's errors, in which case nothing has changed
   */
  private readFile(by: ClientApi | undefined): string | undefined {
    const { aclfile: name, requirepass } = this.parts.config.values;
    const content = this.parts.files.read(this.filePath());
    if (content instanceof FileFailure) {
      return `Error loading ACLs, opening file '${name}': ${content.reason}`;
    }
    const read = readAclFile(plainFile(content).toString('latin1'), name, this.context);
    if (typeof read === 'string') return read;
    const { roles, users } = read;
    if (!users.has(DEFAULT_USER) && requirepass === '') {
      this.parts.log.warning(
        `WARNING: '${name}' lacks the default user, who therefore has all permissions and no password.`,
      );
    }
    const defaultUser = users.getOrInsertComputed(DEFAULT_USER, () => this.makeUser(DEFAULT_USER));
    defaultUser.derivePermissions();
    if (isOpenToAll(defaultUser)) setOnlyPassword(defaultUser, requirepass);
    for (const user of this.users.values()) {
      const loaded = users.get(user.name);
      if (loaded === undefined) this.endClientsOf(user, by);
      else {
        // The existing object is kept, because its clients refer to it.
        user.become(loaded);
        users.set(user.name, user);
      }
    }
    this.users = new SteadyMap();
    this.bytes = -this.defaultUser.bytes;
    for (const user of users.values()) {
      this.users.set(user.name, user);
      user.derivePermissions();
      this.bytes += user.bytes;
    }
    this.roles = new SteadyMap();
    for (const role of roles.values()) this.replaceRole(role, by);
    this.updateGates();
    this.endForbiddenSubscribers(() => true, by);
    return undefined;
  }

  // ---- categories and the ACL log

  commandsOf(category: string): readonly string[] | undefined {
    return this.commands.inCategory(untilNul(category))?.map(({ fullName }) => fullName);
  }

  logEntries(): readonly AclLogEntry[] {
    return this.log.all();
  }

  clearLog(): void {
    this.log.clear();
  }
}

const OVERRIDDEN =
  "requirepass is in force, although the line 'user default' has nopass. To need no password, delete both lines.";

function isOpenToAll({ isAdministrator, isOn, needsNoPassword }: User): boolean {
  return isOn && needsNoPassword && isAdministrator;
}

/** @param password '' makes the user `nopass` */
function setOnlyPassword(user: User, password: string): void {
  user.clearPasswords(password === '');
  if (password !== '') user.addPassword(passwordDigest(bytesFromText(password)));
}

/** Builds the context for applying rules. */
export function ruleContext(
  commands: CommandIndex,
  config: Config,
  role: RuleContext['role'],
  warn: (text: string) => void,
): RuleContext {
  const isOpen = () => config.values['acl-pubsub-default'] === 'allchannels';
  const isEmulated = () => config.isEmulated('acl-pubsub-default');
  return {
    commands,
    // After `allchannels`, a channel pattern is an error, and a stored user would not load.
    channelsByDefault: () => isOpen() && !isEmulated(),
    channelsIfUnmentioned: () => isOpen() && isEmulated(),
    role,
    warn,
  };
}

/** Each name followed by its rules, sorted by name. */
function linesOf(sets: Iterable<RuleSet>): string[] {
  return [...sets]
    .sort((a, b) => byBytes(a.name, b.name))
    .map((set) => `${set.name} ${set.toRules()}`);
}

function contextOf({ transaction }: ClientApi): DenialContext {
  return transaction === undefined ? 'toplevel' : 'multi';
}

function denialOfCommand(user: User, { fullName }: Command): string {
  return `User ${user.name} has no permissions to run the '${fullName}' command`;
}

/** Spares the check of all subscriptions when a change keeps each of the user's channel patterns. */
function mayLoseChannels(user: User, next: User): boolean {
  next.derivePermissions();
  if (next.allSelectors.some(({ allChannels }) => allChannels)) return false;
  const kept = new Set(
    next.allSelectors.flatMap(({ channels }) => channels.map(({ text }) => text)),
  );
  return user.allSelectors.some(
    ({ allChannels, channels }) => allChannels || channels.some(({ text }) => !kept.has(text)),
  );
}

function byBytes(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
