/**
 * Transactions (multi.c in Redis): MULTI queues commands, and EXEC runs them in order with no other
 * client's command in between.
 *
 * A command that is rejected while being queued (unknown, wrong arity, no permission) aborts the
 * whole transaction. A command that fails while running fails alone; the others still run, since
 * Redis has no rollback.
 *
 * Blocking commands do not block inside a transaction. If a long script is suspended
 * (scripting/scripting.ts), the rest of its transaction runs after the script has finished.
 */
import type { Database } from '../../keyspace/database.js';
import type { Args } from '../../resp/args.js';
import { ArgsStore } from '../../resp/args-store.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../api/call.js';
import { type ClientApi, ClientFlag, ClientGate } from '../api/client.js';
import type { TransactionsApi } from '../api/transactions.js';
import type { Client } from '../clients/client.js';
import { Transaction } from '../clients/transaction.js';
import type { RegisteredCommand } from '../command-table/command-table.js';
import type { Propagation } from '../propagation/propagation.js';
import type { Watches } from './watches.js';

const NESTED = new ReplyError('ERR MULTI calls can not be nested');
const WATCH_INSIDE = new ReplyError('ERR WATCH inside MULTI is not allowed');
const EXEC_OUTSIDE = new ReplyError('ERR EXEC without MULTI');
const DISCARD_OUTSIDE = new ReplyError('ERR DISCARD without MULTI');
const ABORTED = new ReplyError('EXECABORT Transaction discarded because of previous errors.');
/** The number of argument stores pooled for reuse by later transactions. */
const SPARE_STORES = 64;

export interface TransactionsParts {
  readonly call: Call;
  readonly watches: Watches;
  readonly propagation: Propagation;
  /** Runs a queued command as if its request had just arrived. */
  run(client: Client, command: RegisteredCommand, args: Args): void;
}

/** A transaction that is waiting for its suspended script. */
interface Unfinished {
  readonly client: Client;
  readonly transaction: Transaction;
  /** The index of the next command to run. */
  readonly next: number;
  /** The EXEC command. */
  readonly command: RegisteredCommand;
}

export class Transactions implements TransactionsApi {
  private unfinished: Unfinished | undefined = undefined;
  private readonly spare: ArgsStore[] = [];

  constructor(private readonly parts: TransactionsParts) {}

  begin(client: ClientApi): void {
    const fullClient = client as Client;
    if (fullClient.transaction !== undefined) throw NESTED;
    fullClient.transaction = new Transaction(this.spare.pop() ?? new ArgsStore());
    client.flags |= ClientFlag.Multi;
    client.gate |= ClientGate.Multi;
  }

  execute(caller: ClientApi, conditions?: () => boolean): void {
    const client = caller as Client;
    const { transaction } = client;
    if (transaction === undefined) throw EXEC_OUTSIDE;
    const isBroken =
      this.parts.watches.isBroken(client) || (!transaction.isRefused && conditions?.() === false);
    // CLIENT INFO shows the client inside MULTI until all commands have run.
    if (!isBroken && !transaction.isRefused) {
      this.parts.watches.remove(client);
      if (!this.runAll(client, transaction)) return;
    }
    this.reset(client);
    transaction.store.clear();
    if (this.spare.length < SPARE_STORES) this.spare.push(transaction.store);
    if (transaction.isRefused) throw ABORTED;
    if (isBroken) this.parts.call.reply.nilArray();
  }

  discard(client: ClientApi): void {
    if ((client as Client).transaction === undefined) throw DISCARD_OUTSIDE;
    this.reset(client);
  }

  reset(client: ClientApi): void {
    (client as Client).transaction = undefined;
    client.flags &= ~ClientFlag.Multi;
    client.gate &= ~ClientGate.Multi;
    this.parts.watches.remove(client);
  }

  watch(client: ClientApi, db: Database, key: Uint8Array, isExpired: boolean): void {
    if ((client as Client).transaction !== undefined) throw WATCH_INSIDE;
    this.parts.watches.add(client, db, key, isExpired);
  }

  unwatch(client: ClientApi): void {
    this.parts.watches.remove(client);
  }

  /**
   * Called when the client's suspended script has finished; runs the rest of its transaction, if
   * any.
   */
  resume(client: Client): void {
    const { unfinished } = this;
    if (unfinished === undefined || unfinished.client !== client) return;
    this.unfinished = undefined;
    const { command, next, transaction } = unfinished;
    const { call, propagation } = this.parts;
    call.command = command;
    if (!this.runFrom(client, transaction, next)) return;
    this.reset(client);
    if (call.propagating) propagation.afterCommand(call, command);
  }

  /** @returns false if a script was suspended before all commands ran */
  private runAll(client: Client, transaction: Transaction): boolean {
    const { call, propagation } = this.parts;
    call.reply.array(transaction.queue.length);
    propagation.begin();
    return this.runFrom(client, transaction, 0);
  }

  private runFrom(client: Client, transaction: Transaction, first: number): boolean {
    const { call, propagation } = this.parts;
    const { queue } = transaction;
    const command = call.command as RegisteredCommand;
    call.nested(() => {
      call.canBlock = false;
      let i = first;
      while (i < queue.length) {
        const queued = queue[i++]!;
        this.parts.run(client, queued.command, queued.args);
        if (client.blockedBy?.kind === 'script') {
          this.unfinished = { client, transaction, next: i, command };
          break;
        }
      }
    });
    call.db = client.db; // the transaction may have run SELECT
    const isDone = this.unfinished === undefined;
    if (isDone) propagation.end();
    return isDone;
  }
}
