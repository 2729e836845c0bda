/** One fault of `fail`, `hang` or `delay`: validates its options, and decides which commands it applies to. */
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ClientApi } from '../../server/api/client.js';
import type { Command, CommandTableApi } from '../../server/api/command-table.js';
import { keyPositions, takesKeys } from '../../server/api/keys.js';
import { RUNS_SCRIPT, Trait } from '../../server/api/traits.js';
import { toLatin1 } from '../../server/config/config-text.js';
import { globMatch } from '../../text/glob.js';
import { type AnyFaultOptions, expectFaultOptions, type FaultKind } from './helper-arguments.js';

export class FaultRule {
  /** The number of commands that the rule still applies to. */
  left: number;
  /** For `fail`. */
  readonly error: ReplyError;
  /** How long a reply is held: until the fault ends, except for `delay`. */
  readonly ms: number;
  /** For `hang`: the clients whose next command is held. */
  readonly hanging = new WeakSet<ClientApi>();
  /** A command's full name, `*`, or '' for the default. It is a name because a restart creates new commands. */
  private readonly name: string;
  private readonly pattern: Buffer | undefined;

  /** @throws TypeError or RangeError for an invalid option */
  constructor(
    readonly kind: FaultKind,
    options: AnyFaultOptions,
    commands: CommandTableApi,
  ) {
    expectFaultOptions(kind, options);
    const { command = '', error = 'ERR failed on purpose', key, ms, times = 1 } = options;
    const named = commands.byName(command.trim().replace(/ +/, '|'));
    if (named === undefined && command !== '' && command !== '*')
      throw new RangeError(`Unknown command ${JSON.stringify(command)}.`);
    if (key !== undefined && named !== undefined && !hasKeys(named))
      throw new RangeError(`${JSON.stringify(command)} has no keys for the pattern to match.`);
    this.left = times;
    this.error = new ReplyError(toLatin1(error).replace(/[\r\n]/g, ' '));
    this.ms = ms ?? Number.POSITIVE_INFINITY;
    this.name = named?.fullName ?? command;
    this.pattern = key === undefined ? undefined : Buffer.from(key);
  }

  /** Whether the rule applies to a request of a client. */
  meetsRequest(command: Command, args: Args): boolean {
    // A script's own commands meet the fault instead. `hang` cannot wait for those: scripts are atomic.
    const isLeftToScript =
      this.pattern !== undefined && this.kind !== 'hang' && command.has(RUNS_SCRIPT);
    return (!isLeftToScript || this.name === command.fullName) && this.meets(command, args);
  }

  /** Whether the rule applies to a command that a script calls. */
  meetsInScript(command: Command, args: Args): boolean {
    return this.pattern !== undefined && this.meets(command, args);
  }

  private meets(command: Command, args: Args): boolean {
    const { fullName, parent } = command;
    const { left, name, pattern } = this;
    const isNamed =
      name === ''
        ? !command.has(Trait.Handshake)
        : ['*', fullName, parent?.fullName].includes(name);
    if (left <= 0 || !isNamed) return false;
    if (pattern === undefined) return true;
    return keyPositions(command, args).some(({ index }) =>
      globMatch(pattern, args.buf, args.off(index), args.len(index)),
    );
  }
}

function hasKeys({ spec, subcommands }: Command): boolean {
  return takesKeys(spec) || [...(subcommands?.values() ?? [])].some(hasKeys);
}
