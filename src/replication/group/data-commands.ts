/**
 * Admits the commands of a group's master. A data command reads or writes the data set, directly or in a
 * script or transaction. It runs only while the group can confirm it, and its output is held until then.
 * Otherwise, and as soon as acknowledgments stall, it waits unexecuted, so that a pop cannot be lost. It waits for `synchronous-timeout`, and then gets NOREPLICAS. Its connection is
 * closed after that, because most clients ask the Sentinels for the master only when they connect.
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
  /** Whether two other members could serve now, while this master needs a long fetch. */
  isWorthReplacing(): boolean;
}

const DATA = CommandBit.Write | CommandBit.Readonly;
const CHANGES_ROLE = new Set(['replicaof', 'slaveof']);
/** The transaction's writes would reach neither the old master's stream nor the new one's. */
const MIXED =
  'ERR A member of a synchronous group cannot run REPLICAOF in one transaction with data commands';

const NOT_CONFIRMED = 'NOREPLICAS The synchronous group cannot confirm commands now.';

export function isDataCommand(command: Command): boolean {
  return (command.bits & DATA) !== 0 || command.has(RUNS_SCRIPT);
}

export class DataCommands implements GroupGate {
  /** Set while the master serves. */
  private held: HeldOutput | undefined = undefined;
  /** Since when each client has waited. The rest of its pipeline does not wait again. */
  private readonly waits = new Map<Client, number>();
  private refused: Client[] = [];
  /** Only a turn's first data command reads the clock to look for a stall. */
  private isFirstOfTurn = true;
  private readonly pausedReaders = new Set<Client>();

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
      return this.parts.isWorthReplacing() ? NOT_CONFIRMED : undefined;
    if (transaction === undefined || (transaction.bits & CommandBit.Admin) === 0) return undefined;
    if (!command.has(Trait.RunsTransaction)) return undefined;
    const queued = transaction.queue.map((each) => each.command);
    const isMixed =
      queued.some(isDataCommand) && queued.some(({ fullName }) => CHANGES_ROLE.has(fullName));
    return isMixed ? MIXED : undefined;
  }

  admit(client: Client, command: Command, args: Args): 'run' | 'postponed' | { error: string } {
    if (!touchesData(client, command, args)) return 'run';
    const { pauses } = this.parts;
    // A client that is blocked on keys cannot also be postponed.
    const canWait = client.blockedBy === undefined;
    if (canWait && this.isFirstOfTurn) {
      this.isFirstOfTurn = false;
      if (this.held?.isStalled) this.suspend();
    }
    const { held } = this;
    if (held === undefined)
      return canWait && this.mayWait(client) ? 'postponed' : this.refuse(client);
    // A read's PING would move the offset for which a failover or a shutdown waits.
    const isHandingOver =
      pauses.isPaused('writes') && (pauses.has('failover') || pauses.has('shutdown'));
    if (canWait && isHandingOver) {
      this.pausedReaders.add(client);
      return 'postponed';
    }
    held.markCommand(client);
    return 'run';
  }

  /** Called on each run of the cron: retries the commands whose time is over. */
  cron(): void {
    let isAnyDue = false;
    for (const client of this.waits.keys()) {
      if (client.closed) this.waits.delete(client);
      else isAnyDue ||= !this.mayWait(client);
    }
    if (isAnyDue) this.parts.pauses.release();
    for (const client of this.pausedReaders)
      if (!isPostponed(client)) this.pausedReaders.delete(client);
  }

  /** The server becomes a replica, on which these commands must not run. */
  closePostponed(): void {
    for (const client of [...this.waits.keys(), ...this.pausedReaders])
      if (isPostponed(client)) client.close(true);
  }

  /** Called at the end of a turn, when the rest of a pipeline has been refused too. */
  endTurn(): void {
    this.isFirstOfTurn = true;
    if (this.refused.length === 0) return;
    for (const client of this.refused) {
      this.waits.delete(client);
      client.close(true);
    }
    this.refused = [];
  }

  private mayWait(client: Client): boolean {
    const { clock, config } = this.parts;
    const nowMs = clock.monotonicNow();
    if (!this.waits.has(client)) this.waits.set(client, nowMs);
    return nowMs - this.waits.get(client)! < config.values['synchronous-timeout'];
  }

  private refuse(client: Client): { error: string } {
    if (this.refused.at(-1) !== client) this.refused.push(client);
    return { error: NOT_CONFIRMED };
  }
}

function isPostponed({ blockedBy, closed }: Client): boolean {
  return !closed && blockedBy?.kind === 'pause';
}

/** A command that MULTI only queues touches nothing yet. */
function touchesData({ transaction }: Client, command: Command, args: Args): boolean {
  if (transaction === undefined) return isDataCommand(command);
  if (!command.has(Trait.RunsTransaction)) return false;
  const hasConditions = args.count > 1;
  return hasConditions || transaction.queue.some((queued) => isDataCommand(queued.command));
}
