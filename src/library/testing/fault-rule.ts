/** One fault of `fail`, `hang` or `delay`: validates its options, and decides which commands it applies to. */
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ClientApi } from '../../server/api/client.js';
import type { Command, CommandTableApi } from '../../server/api/command-table.js';
import { keyPositions, takesKeys } from '../../server/api/keys.js';
import { toLatin1 } from '../../server/config/config-text.js';
import { runsScript } from '../../server/execution/gate.js';
import { globMatch } from '../../text/glob.js';
import { expectNames } from '../expect-names.js';
import type { FaultOptions } from '../server-types.js';

export type FaultKind = 'fail' | 'hang' | 'delay';
export type AnyFaultOptions = FaultOptions & { error?: string; ms?: number };

const OWN_OPTIONS = { fail: ['error'], hang: [], delay: ['ms'] } as const;

/** Handshake commands, which client libraries and other servers send on their own. They are skipped by default. */
export const GREETINGS =
  /^(auth|client|cluster|command|hello|info|psync|quit|readonly|replconf|select)(\||$)/;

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
    expectNames(kind, options, ['command', 'key', 'times', ...OWN_OPTIONS[kind]]);
    const { command = '', error = 'ERR failed on purpose', key, ms, times = 1 } = options;
    for (const [name, value] of Object.entries({ command, error, key })) {
      if (value !== undefined && typeof value !== 'string')
        throw new TypeError(`${name} must be a string.`);
    }
    const named = commands.byName(command.trim().replace(/ +/, '|'));
    if (named === undefined && command !== '' && command !== '*')
      throw new RangeError(`There is no command ${JSON.stringify(command)}.`);
    if (key !== undefined && named !== undefined && !hasKeys(named))
      throw new RangeError(`${JSON.stringify(command)} has no keys for the pattern to match.`);
    if (key === '') throw new RangeError('key must not be empty.');
    if (!(times >= 1)) throw new RangeError('times must be 1 or more.');
    if (kind === 'delay' && !(Number.isFinite(ms) && ms! >= 0))
      throw new RangeError('ms must be a number of milliseconds, 0 or more.');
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
      this.pattern !== undefined && this.kind !== 'hang' && runsScript(command);
    return (!isLeftToScript || this.name === command.fullName) && this.meets(command, args);
  }

  /** Whether the rule applies to a command that a script calls. */
  meetsInScript(command: Command, args: Args): boolean {
    return this.pattern !== undefined && this.meets(command, args);
  }

  private meets({ fullName, parent, spec }: Command, args: Args): boolean {
    const { left, name, pattern } = this;
    const isNamed =
      name === '' ? !GREETINGS.test(fullName) : ['*', fullName, parent?.fullName].includes(name);
    if (left <= 0 || !isNamed) return false;
    if (pattern === undefined) return true;
    return keyPositions(spec, args).some(({ index }) =>
      globMatch(pattern, args.buf, args.off(index), args.len(index)),
    );
  }
}

function hasKeys({ spec, subcommands }: Command): boolean {
  return takesKeys(spec) || [...(subcommands?.values() ?? [])].some(hasKeys);
}
