/**
 * Implements `record`, `fail` and `hang` with an interceptor in the command processor. The interceptor is
 * installed only while one of them is active, so it costs nothing otherwise.
 */
import type { Server } from '../../app/server.js';
import { ReplyError } from '../../resp/reply-error.js';
import { type ClientApi, ClientFlag } from '../../server/api/client.js';
import type { Command } from '../../server/api/command-table.js';
import { toLatin1 } from '../../server/config/config-text.js';
import type { Interceptor } from '../../server/execution/command-processor.js';
import { ServerGate } from '../../server/execution/gate.js';
import type { Fault, FaultOptions } from '../server-types.js';

interface Rule {
  meets(command: Command): boolean;
  /** The number of requests that the rule still applies to. */
  left: number;
  /** The error to reply with. If undefined, matching requests hang. */
  readonly error: ReplyError | undefined;
  readonly hanging: WeakSet<ClientApi>;
}

/** Handshake commands, which client libraries and other servers send on their own. They are skipped by default. */
const GREETINGS =
  /^(auth|client|cluster|command|hello|info|psync|quit|readonly|replconf|select)(\||$)/;

export class Interception {
  private readonly rules = new Set<Rule>();
  private recorded: string[][] | undefined = undefined;

  constructor(private readonly server: Server) {}

  record(): string[][] {
    this.recorded = [];
    this.update();
    return this.recorded;
  }

  /**
   * @param error the error reply, or undefined to make the commands hang
   * @throws RangeError for an unknown command, or `times` below 1
   */
  add({ command = '', times = 1 }: FaultOptions, error: string | undefined): Fault {
    const named = this.server.commands.byName(command.trim().replace(/ +/, '|'));
    if (named === undefined && command !== '' && command !== '*') {
      throw new RangeError(`There is no command ${JSON.stringify(command)}.`);
    }
    if (!(times >= 1)) throw new RangeError('times must be 1 or more.');
    const rule: Rule = {
      meets: (one) =>
        named === undefined
          ? command === '*' || !GREETINGS.test(one.fullName)
          : one === named || one.parent === named,
      left: times,
      error:
        error === undefined ? undefined : new ReplyError(toLatin1(error).replace(/[\r\n]/g, ' ')),
      hanging: new WeakSet(),
    };
    this.rules.add(rule);
    this.update();
    const end = () => {
      this.rules.delete(rule);
      this.update();
      this.server.pauses.release();
    };
    return { end, [Symbol.dispose]: end };
  }

  private update(): void {
    const isOn = this.rules.size > 0 || this.recorded !== undefined;
    this.server.gate.set(ServerGate.Intercepted, isOn);
    this.server.execution.processor.interceptor = isOn ? this.intercept : undefined;
  }

  private readonly intercept: Interceptor = (client, command, args, pass) => {
    if ((client.flags & (ClientFlag.Master | ClientFlag.Replica)) !== 0) return pass();
    const isRecorded = this.recorded !== undefined && !GREETINGS.test(command.fullName);
    const words = isRecorded
      ? Array.from({ length: args.count }, (_, i) => args.utf8(i))
      : undefined;
    const outcome = this.faultFor(client, command) ?? pass();
    // A postponed request passes through here again, and is recorded then.
    if (words !== undefined && outcome !== 'postponed' && outcome !== 'preparing')
      this.recorded!.push(words.with(0, words[0]!.toUpperCase()));
    return outcome;
  };

  private faultFor(client: ClientApi, command: Command): ReplyError | 'postponed' | undefined {
    const rules = [...this.rules];
    if (rules.some(({ hanging }) => hanging.has(client))) return 'postponed';
    const rule = rules.find(({ left, meets }) => left > 0 && meets(command));
    if (rule === undefined) return undefined;
    rule.left--;
    if (rule.error === undefined) rule.hanging.add(client);
    else if (rule.left <= 0) this.rules.delete(rule);
    this.update();
    return rule.error ?? 'postponed';
  }
}
