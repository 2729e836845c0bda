/**
 * Admits the commands of a group's master. A data command reads or writes the data set, directly or in a
 * script or transaction. It runs only while the group can confirm it, and its output is held until then.
 * Otherwise it waits unexecuted for `synchronous-timeout`, and then gets NOREPLICAS.
 */
import type { Args } from '../../resp/args.js';
import type { Clock } from '../../server/api/clock.js';
import { type Command, CommandBit } from '../../server/api/command-table.js';
import type { Config } from '../../server/api/config.js';
import type { PausesApi } from '../../server/api/pauses.js';
import { RUNS_SCRIPT, Trait } from '../../server/api/traits.js';
import type { Client } from '../../server/clients/client.js';
import type { GroupGate } from '../../server/execution/gate.js';
import type { HeldOutput } from './held-output.js';

export interface DataCommandsParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly pauses: PausesApi;
  /** Why the master does not serve. */
  reason(): string;
  /** Whether two other members could serve now, while this master needs a long fetch. */
  isWorthReplacing(): boolean;
}

interface Wait {
  readonly sinceMs: number;
  /** The client's total input when it was refused. The rest of that pipeline does not wait again. */
  refusedAtBytes: number | undefined;
}

const DATA = CommandBit.Write | CommandBit.Readonly;
const CHANGES_ROLE = new Set(['replicaof', 'slaveof']);
/** The transaction's writes would reach neither the old master's stream nor the new one's. */
const MIXED =
  'ERR A member of a synchronous group cannot run REPLICAOF in one transaction with data commands';

export function isDataCommand(command: Command): boolean {
  return (command.bits & DATA) !== 0 || command.has(RUNS_SCRIPT);
}

export class DataCommands implements GroupGate {
  /** Set while the master serves. */
  private held: HeldOutput | undefined = undefined;
  private readonly waits = new Map<Client, Wait>();

  constructor(private readonly parts: DataCommandsParts) {}

  get isServing(): boolean {
    return this.held !== undefined;
  }

  serve(held: HeldOutput): void {
    this.held = held;
    this.waits.clear();
    this.parts.pauses.end('group');
  }

  /** Expiry and eviction would only add to what is unconfirmed, and waiting input must not cost keys. */
  suspend(): void {
    this.held = undefined;
    this.parts.pauses.set('group', { waits: 'eviction' });
  }

  refusal({ name, transaction }: Client, command: Command): string | undefined {
    if (command.has(Trait.HealthCheck) && name.startsWith('sentinel-'))
      return this.parts.isWorthReplacing() ? this.error : undefined;
    if (transaction === undefined || (transaction.bits & CommandBit.Admin) === 0) return undefined;
    if (!command.has(Trait.RunsTransaction)) return undefined;
    const queued = transaction.queue.map((each) => each.command);
    const isMixed =
      queued.some(isDataCommand) && queued.some(({ fullName }) => CHANGES_ROLE.has(fullName));
    return isMixed ? MIXED : undefined;
  }

  admit(client: Client, command: Command, args: Args): 'run' | 'postponed' | { error: string } {
    if (!touchesData(client, command, args)) return 'run';
    const { held } = this;
    // A client that is blocked on keys cannot also be postponed.
    const canWait = client.blockedBy === undefined;
    if (held === undefined) return canWait ? this.wait(client) : { error: this.error };
    // A read's PING would move the offset for which a failover or a shutdown waits.
    if (canWait && this.parts.pauses.isPaused('writes')) return 'postponed';
    held.markCommand(client);
    return 'run';
  }

  /** Called on each run of the cron: retries the commands whose time is over. */
  cron(): void {
    let isAnyDue = false;
    for (const [client, wait] of this.waits) {
      if (client.closed || (wait.refusedAtBytes !== undefined && client.input.bytes === 0))
        this.waits.delete(client);
      else isAnyDue ||= wait.refusedAtBytes === undefined && this.isOver(wait);
    }
    if (isAnyDue) this.parts.pauses.release();
  }

  private wait(client: Client): 'postponed' | { error: string } {
    const { totalBytesIn } = client;
    let wait = this.waits.get(client);
    if (wait === undefined || (wait.refusedAtBytes ?? totalBytesIn) !== totalBytesIn) {
      wait = { sinceMs: this.parts.clock.monotonicNow(), refusedAtBytes: undefined };
      this.waits.set(client, wait);
    }
    if (!this.isOver(wait)) return 'postponed';
    wait.refusedAtBytes = totalBytesIn;
    return { error: this.error };
  }

  private isOver({ sinceMs }: Wait): boolean {
    const { clock, config } = this.parts;
    return clock.monotonicNow() - sinceMs >= config.values['synchronous-timeout'];
  }

  private get error(): string {
    return `NOREPLICAS The synchronous group cannot confirm commands. ${this.parts.reason()}`;
  }
}

/** A command that MULTI only queues touches nothing yet. */
function touchesData({ transaction }: Client, command: Command, args: Args): boolean {
  if (transaction === undefined) return isDataCommand(command);
  if (!command.has(Trait.RunsTransaction)) return false;
  const hasConditions = args.count > 1;
  return hasConditions || transaction.queue.some((queued) => isDataCommand(queued.command));
}
