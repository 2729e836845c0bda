/**
 * `emulate`: refuses what the named server lacks, with that server's errors.
 *
 * At startup, each command is compared with the server. One that differs is taken off the fast path
 * (`RegisteredCommand.restrict`), so that the others, and all commands without the directive, pay
 * nothing.
 *
 *     a missing command, or a smaller arity    rejected before the gate, which aborts a transaction
 *     a missing option (options.ts)            hidden from the handler
 *     a missing form (forms.ts)                an error in place of the handler
 *     a service's rule (service-rules.ts)      rejected before the gate
 *
 * The error stays the server's own, because clients match it. A warning tells once for each feature
 * which release has it.
 */
import { versionNumber } from '../../platform/version.js';
import type { Args } from '../../resp/args.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { type AclUser, type ClientApi, isObeyed } from '../../server/api/client.js';
import { type Command, type CommandListing, fitsArity } from '../../server/api/command-table.js';
import { type EmulationApi, isWebUi, WEB_LIBRARY } from '../../server/api/emulation.js';
import { Trait } from '../../server/api/traits.js';
import type { CommandTable, RegisteredCommand } from '../../server/command-table/command-table.js';
import {
  isAmong,
  requirementOf,
  TITLES,
  type Versions,
} from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { emulateDirectives } from './directives.js';
import { type ErrorTexts, errorTextsOf } from './error-texts.js';
import { FORMS, type Form, unknownInRule } from './forms.js';
import { emulatedModule, unmetNeed } from './modules.js';
import { MaskedArgs, type MissingOptions, missingOptions } from './options.js';
import { emulateReplies } from './replies.js';
import { scriptDialectOf } from './scripts.js';
import { isDisabled, type ServiceRule, serverFor, serviceRules } from './service-rules.js';
import { shuffleReplies } from './shuffle.js';

/** Valkey 9 aborts a transaction for these, where Redis queues or ignores them. */
const NOT_IN_VALKEY_TRANSACTIONS = ['client|reply', 'multi', 'watch'];
/** Client libraries send it on their own and ignore the error, so it is not worth a warning. */
const SETINFO = 'client|setinfo';
const DISABLED = 'The service does not offer this command.';
/** A failover needs commands that the services disable. */
const SENTINEL_LINK = /^sentinel-[0-9a-f]{8}-cmd$/;
/** In Redis 7.0, the request that these examine must have an argument. */
const GETKEYS = ['command|getkeys', 'command|getkeysandflags'];
const SETUSER = 'acl|setuser';
const LUA_OF_REDIS_7 = ['redis.acl_check_cmd', 'redis.REDIS_VERSION', 'redis.REDIS_VERSION_NUM'];

export interface EmulationParts {
  readonly commands: CommandTable;
  readonly isCluster: boolean;
  /** The user of the test controls. */
  readonly superuser: AclUser;
  warn(message: string): void;
}

/** How the server's command differs from respd's. */
interface Difference extends MissingOptions {
  /** Set if the server lacks the whole command. */
  readonly need: string | undefined;
  readonly forms: readonly Form[];
  readonly rules: readonly ServiceRule[];
  readonly abortsTransaction: boolean;
}

export class Emulation implements EmulationApi {
  readonly commands: CommandListing;
  readonly scripts: EmulationApi['scripts'];
  readonly reworded: EmulationApi['reworded'];
  private readonly texts: ErrorTexts;
  private readonly differences = new Map<Command, Difference>();
  private readonly warned = new Set<string>();

  constructor(
    readonly server: EmulatedServer,
    private readonly parts: EmulationParts,
  ) {
    this.texts = errorTextsOf(server);
    this.scripts = scriptDialectOf(server);
    emulateDirectives(parts.commands, server, (detail, need) =>
      this.warn({ fullName: 'config|set' }, detail, need),
    );
    this.reworded = emulateReplies(parts.commands, server);
    if (server.shuffle) shuffleReplies(parts.commands, server, () => this.tellSeed());
    const forms = new Map<string, Form[]>([[SETUSER, []]]);
    for (const form of FORMS.filter(({ since }) => !isAmong(server, since)))
      for (const name of form.commands.split(' '))
        forms.set(name, [...(forms.get(name) ?? []), form]);
    for (const command of parts.commands.everything)
      if (!command.has(Trait.TestControl | Trait.NodeProtocol))
        this.compare(command, forms.get(command.fullName));
    this.commands = this.listing();
  }

  private compare(command: RegisteredCommand, forms: readonly Form[] | undefined): void {
    const server = serverFor(command, this.server);
    const need = isDisabled(command, server)
      ? DISABLED
      : (this.needOf(command.parent) ?? unmetNeed(command, server));
    const rules = serviceRules(command, server, this.parts.isCluster);
    const options = missingOptions(command, server);
    const abortsTransaction =
      isAmong(server, 'valkey 9.0') && NOT_IN_VALKEY_TRANSACTIONS.includes(command.fullName);
    const differs = need || forms || abortsTransaction || options.keywords.size + rules.length > 0;
    if (!differs && !command.isRestricted) return;
    const difference = { ...options, need, forms: forms ?? [], rules, abortsTransaction };
    this.differences.set(command, difference);
    const { run } = command;
    command.restrict((call) => this.run(call, run, difference));
  }

  private needOf(command: Command | undefined): string | undefined {
    return command && this.differences.get(command)?.need;
  }

  private listing(): CommandListing {
    const table = this.parts.commands;
    const shown = new Map<Command | undefined, Command>();
    for (const command of table.everything.filter((one) => !this.needOf(one))) {
      const kept = [...(command.subcommands ?? [])].filter(([, sub]) => !this.needOf(sub));
      const subcommands = { value: new Map(kept) };
      shown.set(command, command.subcommands ? Object.create(command, { subcommands }) : command);
    }
    const modules = new Set([...shown.values()].flatMap(({ spec }) => spec.module ?? []));
    return {
      get all() {
        return table.all.flatMap((command) => shown.get(command) ?? []);
      },
      modules: [...modules].map((module) => emulatedModule(module, this.server)),
      byName: (name) => shown.get(table.byName(name)),
    };
  }

  get luaChanges(): EmulationApi['luaChanges'] {
    const { product, version } = this.server;
    if (product === 'valkey') {
      return {
        'redis.SERVER_NAME': product,
        'redis.VALKEY_VERSION': version,
        'redis.VALKEY_VERSION_NUM': versionNumber(version),
      };
    }
    const missing = ['server', ...(this.is('redis 7.0') ? [] : LUA_OF_REDIS_7)];
    return Object.fromEntries(missing.map((name) => [name, undefined]));
  }

  is(versions: Versions): boolean {
    return isAmong(this.server, versions);
  }

  appliesTo(client: ClientApi): boolean {
    if (this.server.service && SENTINEL_LINK.test(client.name)) return false;
    return !isWebUi(client) && !isObeyed(client) && client.user !== this.parts.superuser;
  }

  unknown(args: Args): string {
    return this.hasSubcommand(args) ? this.texts.subcommand(args) : this.texts.command(args);
  }

  private hasSubcommand(args: Args): boolean {
    return args.count > 1 && this.commands.byName(args.text(0))?.subcommands !== undefined;
  }

  refusal(client: ClientApi, command: Command, args: Args): string | undefined {
    if (this.isExempt(client, command, args)) return undefined;
    const fault = this.faultOf(command, args);
    if (fault !== undefined)
      return fault === 'unknown' ? this.unknown(args) : wrongArity(command.fullName).text;
    const { abortsTransaction, rules } = this.differences.get(command)!;
    if (client.transaction === undefined || !abortsTransaction)
      return this.serviceError(rules, client, command, args);
    return `ERR Command '${command.fullName}' not allowed inside a transaction`;
  }

  scriptRefusal(client: ClientApi, command: Command | undefined, args: Args): string | undefined {
    if (!this.appliesTo(client)) return undefined;
    const fault = command === undefined ? 'unknown' : this.faultOf(command, args);
    if (fault === 'unknown' && this.texts.namesSubcommandInScript && this.hasSubcommand(args))
      return `-${this.unknown(args)}`;
    if (fault !== undefined) return this.texts.inScript[fault];
    const rules = this.differences.get(command!)!.rules.filter((rule) => !rule.exemptsScripts);
    const error = this.serviceError(rules, client, command!, args);
    return error && `-${error}`;
  }

  private serviceError(
    rules: readonly ServiceRule[],
    client: ClientApi,
    command: Command,
    args: Args,
  ): string | undefined {
    for (const rule of rules) {
      const error = fitsArity(command, args) && rule.error(args, client);
      if (!error) continue;
      this.warn(command, rule.about, rule.reason);
      return error;
    }
    return undefined;
  }

  /** The web UI of another node must be able to identify itself. */
  private isExempt(client: ClientApi, { fullName }: Command, args: Args): boolean {
    if (!this.appliesTo(client)) return true;
    return fullName === SETINFO && args.count === 4 && args.text(3) === WEB_LIBRARY;
  }

  /** What the server finds wrong before it runs the command. */
  private faultOf(command: Command, args: Args): 'unknown' | 'arity' | undefined {
    const { keywords, maxArgs, need } = this.differences.get(command)!;
    if (this.isCheckedByContainer(command) && fitsArity(command, args)) return undefined;
    if (need !== undefined) {
      this.warn(command, '', need);
      return 'unknown';
    }
    const needsArgument = GETKEYS.includes(command.fullName) && this.is('before redis 7.2');
    if (needsArgument && args.count < 4) return 'arity';
    if (args.count <= maxArgs) return undefined;
    for (const keyword of keywords.keys())
      if (args.indexOf(keyword, maxArgs - 1) > 0) this.warnOfOption(command, keyword);
    return 'arity';
  }

  /** Before Redis 7, a container looks up its subcommand only when it runs. */
  private isCheckedByContainer({ parent }: Command): boolean {
    return parent !== undefined && !this.needOf(parent) && this.is('before redis 7.0');
  }

  private run(call: Call, handler: (call: Call) => void, difference: Difference): void {
    const { args, client, command } = call;
    if (!this.isExempt(client, command, args)) {
      const error = this.errorOf(call, difference);
      if (error !== undefined) throw new ReplyError(error);
      const { keywords } = difference;
      if (keywords.size > 0)
        call.args = new MaskedArgs(args, keywords, (word) => this.warnOfOption(command, word));
    }
    try {
      handler(call);
    } finally {
      call.args = args;
    }
  }

  private errorOf(call: Call, { forms, maxArgs, need }: Difference): string | undefined {
    const { args, command } = call;
    if (need !== undefined) this.warn(command, '', need);
    if (need !== undefined || args.count > maxArgs) return this.unknown(args);
    for (const form of forms) {
      const error = form.error(call, this.texts);
      if (!error) continue;
      this.warn(command, form.about, requirementOf(form.since));
      return error;
    }
    if (command.fullName !== SETUSER) return undefined;
    return unknownInRule(args, (rule) => this.namesMissingCommands(rule));
  }

  /** Whether an ACL rule names a command or a category that only other servers have. */
  private namesMissingCommands(rule: string): boolean {
    const [, at, name = ''] = /^[+-](@?)(.+)/.exec(rule.toLowerCase()) ?? [];
    const named = this.parts.commands.everything.filter(({ categories, fullName }) =>
      at ? categories.includes(name) : fullName === name,
    );
    const isMissing = (one: Command) => this.needOf(one) && !this.isCheckedByContainer(one);
    if (named.length === 0 || !named.every(isMissing)) return false;
    this.warn(named[0]!, '', this.needOf(named[0])!);
    return true;
  }

  private tellSeed(): void {
    const { isGiven, seed } = this.server.shuffle!;
    if (isGiven || this.warned.has('shuffle')) return;
    this.warned.add('shuffle');
    this.parts.warn(
      `Replies are shuffled. To repeat this order, write shuffle=${seed} in emulate.`,
    );
  }

  private warnOfOption(command: Command, keyword: string): void {
    const option = this.differences.get(command)!.keywords.get(keyword)!;
    this.warn(command, `with ${keyword}`, requirementOf(option));
  }

  private warn({ fullName }: Pick<Command, 'fullName'>, detail: string, need: string): void {
    const feature = `${fullName.toUpperCase().replace('|', ' ')} ${detail}`.trimEnd();
    if (fullName === SETINFO || this.warned.has(feature)) return;
    this.warned.add(feature);
    const { product, series, service } = this.server;
    const engine = `${TITLES[product]} ${series}`;
    const title = service ? `${service.title} (${engine})` : engine;
    this.parts.warn(`The emulated ${title} refuses ${feature}. ${need}`);
  }
}
