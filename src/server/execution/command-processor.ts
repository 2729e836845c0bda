/**
 * The long way of a request: a name that is no command, or one that must pass the gate, since the server
 * or its client has a reason to look at it (gate.ts).
 *
 *     name, arity ──> passGate ──> queued by MULTI
 *                        │    └──> runs, and whoever wants to know is told: hot keys, monitors, clients that track
 *                        ├──rejected──> an error; a transaction is spoilt
 *                        ├──not prepared──> a slice of its work, or of the snapshot's, is done; it comes again next turn
 *                        └──postponed──> waits, and comes again from the beginning
 *     … then CLIENT REPLY takes its reply back, messages follow it, and clients that wait for keys
 *     which it has brought are served, before the next command.
 *
 * While nothing sets a bit of the gate, none of this runs.
 */

import type { Args } from '../../resp/args.js';
import type { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../api/call.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import { CommandBit, MAY_CHANGE } from '../api/command-table.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock.js';
import {
  type CommandTable,
  type RegisteredCommand,
  unknownSubcommand,
} from '../command-table/command-table.js';
import type { Stats } from '../stats.js';
import type { Batch } from './batch.js';
import type { CommandRunner } from './command-runner.js';
import type { CommandStats } from './command-stats.js';
import { isHttp } from './cross-protocol.js';
import {
  checkArity,
  type Gate,
  type GateParts,
  ownBitsOf,
  passGate,
  ServerGate,
  unknownCommand,
  type Verdict,
} from './gate.js';
import type { Pushes } from './pushes.js';
import { anyWaitsForSnapshot, waitsForSnapshot } from './snapshot-wait.js';

/** How a command came to run: by a request, again after it has waited, or by a script. */
export type Origin = 'request' | 'again' | 'script';

export interface CommandProcessorParts {
  readonly batch: Batch;
  readonly call: Call;
  readonly commandStats: CommandStats;
  readonly clock: ServerClock;
  readonly commands: CommandTable;
  readonly gate: Gate;
  readonly gateParts: GateParts;
  readonly runner: CommandRunner;
  readonly listeners: CommandListeners;
  readonly pushes: Pushes;
  /** Where clients are replied to. */
  readonly reply: ReplyWriter;
  readonly stats: Stats;
}

/** Who is asked and told of commands that pass the gate. */
export interface CommandListeners {
  /** The client's command has to wait until the pause ends. */
  onPaused(client: Client): void;
  /** The client speaks HTTP: its connection is to be ended. */
  onHttp(client: Client): void;
  /** EXEC was refused before it ran: the transaction is to be forgotten. */
  onExecRefused(client: Client): void;
  /** Clients that wait for keys, and may be served between two commands. */
  waiting(): { readonly hasReady: boolean; serve(): void };
  /** A command has run (or waits, and will not be told of again) while ServerGate.Monitored is set. */
  onMonitored(client: Client, command: RegisteredCommand, args: Args, isInScript: boolean): void;
  /** A command of a client with ClientGate.Tracking has run. */
  onTracked(client: Client, command: RegisteredCommand, args: Args): void;
  /** A request of such a client has been answered; what was pushed to it meanwhile is to follow. */
  onTrackedDone(client: Client, command: RegisteredCommand | undefined): void;
  /** A command is about to run while ServerGate.TrackingFull is set. */
  onTrackingFull(): void;
  /** Told while ServerGate.Measured is set. */
  readonly meter: CommandMeter;
  /** Asked and told while ServerGate.HotKeys is set. */
  readonly hotKeys: {
    takes(): boolean;
    note(command: RegisteredCommand, args: Args, micros: number, replyBytes: number): void;
    /** The command's time is known later, with that of its run: `CommandStats.onRun`. */
    noteLater(command: RegisteredCommand, args: Args, replyBytes: number, isTaken: boolean): void;
  };
}

export interface CommandMeter {
  /** If not, the clock is not read, and `usec` is 0. */
  readonly needsTime: boolean;
  /** @param isFirstRun false: the command has waited, and its request was told before */
  note(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    usec: number,
    replyBytes: number,
    isFirstRun: boolean,
  ): void;
}

/** Bits of the gate that may stay set for long, and forbid nothing. */
const OBSERVING = ServerGate.HotKeys | ServerGate.Measured;

/**
 * Decides on a request before the gate does.
 * @param pass lets it go its usual way
 * @returns what has become of it; or an error, which is to be its reply
 */
export type Interceptor = (
  client: Client,
  command: RegisteredCommand,
  args: Args,
  pass: () => Verdict,
) => Verdict | ReplyError;

export class CommandProcessor {
  /** Set together with ServerGate.Intercepted. */
  interceptor: Interceptor | undefined = undefined;

  constructor(private readonly parts: CommandProcessorParts) {}

  /** Runs a request on `call.args`. @returns false: it has to wait, and is to be run again */
  execute(client: Client, command: RegisteredCommand | undefined): boolean {
    const { call, commandStats, pushes, reply, stats } = this.parts;
    if (command !== undefined && this.isOnlyQueued(client, command, call.args)) {
      this.enqueue(client, command);
      return true;
    }
    if (command !== undefined && this.isOpen(client, command, call.args)) {
      this.invokeObserved(client, command, call.args, 'request');
      return true;
    }
    const mark = reply.size;
    if ((client.flags & ClientFlag.ReplySkipNext) !== 0) {
      client.flags = (client.flags & ~ClientFlag.ReplySkipNext) | ClientFlag.ReplySkip;
    }
    pushes.begin(client);
    if (command === undefined) {
      stats.commandsProcessed--; // it has not run
      this.refuseUnknown(client);
      this.refused(client, command);
    } else if (!checkArity(command, call.args, reply)) {
      commandStats.rejected(command);
      this.refused(client, command);
    } else {
      const verdict = this.admit(client, command);
      if (verdict === 'postponed' || verdict === 'preparing') {
        pushes.end();
        if (verdict === 'preparing') client.endSlice();
        else this.parts.listeners.onPaused(client);
        return false;
      }
      client.prepared = undefined;
      if (verdict === 'rejected') this.refused(client, command);
    }
    this.end(client, command, mark);
    if (this.parts.listeners.waiting().hasReady) this.serveOthers(client);
    return true;
  }

  private admit(client: Client, command: RegisteredCommand): Verdict {
    if ((client.gate & ClientGate.Uncounted) !== 0) return this.passUncounted(client, command);
    if (this.interceptor === undefined) return this.pass(client, command, 'request');
    return this.intercept(client, command);
  }

  private intercept(client: Client, command: RegisteredCommand): Verdict {
    const { call, commandStats, reply } = this.parts;
    const outcome = this.interceptor!(client, command, call.args, () =>
      this.pass(client, command, 'request'),
    );
    if (typeof outcome === 'string') return outcome;
    reply.error(outcome);
    commandStats.rejected(command);
    return 'rejected';
  }

  private passUncounted(client: Client, command: RegisteredCommand): Verdict {
    const { call, commandStats } = this.parts;
    const { calls, failed, notRun, rejected } = command;
    const { hits, misses } = call.keyspace;
    const verdict = this.pass(client, command, 'request');
    if (verdict === 'run' && command.notRun === notRun) commandStats.skipped(command);
    Object.assign(command, { calls, failed, rejected });
    Object.assign(call.keyspace, { hits, misses });
    return verdict;
  }

  /** Whether nothing is set but bits of OBSERVING. */
  private isOpen(client: Client, command: RegisteredCommand, args: Args): boolean {
    const { bits } = this.parts.gate;
    if (bits === 0 || ((bits & ~OBSERVING) | client.gate) !== 0) return false;
    return this.isServed(client, command, args);
  }

  /** Whether a transaction takes the command, and there is no other reason to look at it. */
  private isOnlyQueued(client: Client, command: RegisteredCommand, args: Args): boolean {
    if (client.gate !== ClientGate.Multi || this.parts.gate.bits !== 0) return false;
    if (!command.isQueued || (command.bits & CommandBit.NoMulti) !== 0) return false;
    return (client.flags & ClientFlag.Replica) === 0 && this.isServed(client, command, args);
  }

  private isServed(client: Client, command: RegisteredCommand, args: Args): boolean {
    if (args.count < command.openFrom || args.count > command.maxArgs) return false;
    return this.parts.gateParts.router?.isServed(client, command, args) ?? true;
  }

  /** Answers a request that names no command. */
  private refuseUnknown(client: Client): void {
    const { args } = this.parts.call;
    if (isHttp(args)) {
      this.parts.listeners.onHttp(client);
      return;
    }
    const parent = this.parts.commands.find(args.buf, args.off(0), args.len(0));
    this.parts.reply.error(
      parent?.subcommands !== undefined && args.count > 1
        ? unknownSubcommand(args)
        : unknownCommand(args),
    );
  }

  /** A request was not run: it spoils the transaction; an EXEC takes it along, and what is watched. */
  private refused(client: Client, command: RegisteredCommand | undefined): void {
    if (command?.fullName === 'exec') {
      this.parts.listeners.onExecRefused(client);
      // Those who have seen MULTI shall see that it is over.
      if (this.parts.gate.has(ServerGate.Monitored)) {
        this.parts.listeners.onMonitored(client, command, this.parts.call.args, false);
      }
    } else if (client.transaction !== undefined) client.transaction.isRefused = true;
  }

  /** Has a command pass the gate, and runs it on `call.args` if it may. */
  pass(client: Client, command: RegisteredCommand, origin: Origin): Verdict {
    const { call, commandStats, gate, gateParts, listeners, pushes, reply } = this.parts;
    const verdict = passGate(gateParts, gate.bits, client, command, call.args, reply);
    if (verdict === 'run') {
      if (origin === 'request' && !this.prepare(client, command)) return 'preparing';
      if (gate.has(ServerGate.TrackingFull)) listeners.onTrackingFull();
      pushes.beginReply();
      if (client.transaction !== undefined && command.isQueued) this.enqueue(client, command);
      else if ((client.gate & ClientGate.SlotSource) !== 0) this.obey(client, command);
      else this.invoke(client, command, call.args, origin);
    } else if (verdict === 'rejected') commandStats.rejected(command);
    return verdict;
  }

  /** Does a slice of what the command does ahead of its run. @returns whether it can run now */
  private prepare(client: Client, command: RegisteredCommand): boolean {
    const { call, clock, gate } = this.parts;
    if (gate.has(ServerGate.Saving) && this.waitsForSnapshot(client, command)) return false;
    const { prepare } = command;
    if (prepare === undefined || !call.canBlock || client.transaction !== undefined) return true;
    // An interceptor is to see each request once.
    if (this.interceptor !== undefined && client.prepared === undefined) return true;
    const begin = clock.micros();
    try {
      if (prepare(call)) return true;
    } catch {
      // No memory, for example: the handler tries by itself, and its failure is answered.
      client.prepared = undefined;
      return true;
    }
    command.usec += clock.micros() - begin;
    return false;
  }

  private waitsForSnapshot({ db, transaction }: Client, command: RegisteredCommand): boolean {
    const { call, gateParts } = this.parts;
    if (!call.canBlock || this.interceptor !== undefined) return false;
    if (transaction !== undefined) {
      return (
        command.fullName === 'exec' && anyWaitsForSnapshot(call.keyspace, db, transaction.queue)
      );
    }
    const mayChange = (ownBitsOf(gateParts, command, call.args) & MAY_CHANGE) !== 0;
    return mayChange && waitsForSnapshot(db, command, call.args);
  }

  /** Runs what another node has run: as there, no key is due unless that node says so. */
  private obey(client: Client, command: RegisteredCommand): void {
    const { call } = this.parts;
    call.nested(() => {
      call.isReplayed = true;
      this.invoke(client, command, call.args, 'request');
    });
  }

  /** Keeps a command of a transaction for EXEC. */
  private enqueue(client: Client, command: RegisteredCommand): void {
    const { call, commandStats, gateParts, reply } = this.parts;
    commandStats.skipped(command);
    client.transaction!.add(command, call.args, ownBitsOf(gateParts, command, call.args));
    reply.status('QUEUED');
  }

  /** Runs a command that somebody may want to know of. */
  invoke(client: Client, command: RegisteredCommand, args: Args, origin: Origin): void {
    const { call, gate, runner } = this.parts;
    if (gate.has(OBSERVING) && origin !== 'script') {
      this.invokeObserved(client, command, args, origin);
    } else runner.run(client, command, call, call.reply);
    if (gate.has(ServerGate.Monitored) && origin !== 'again') {
      this.parts.listeners.onMonitored(client, command, args, origin === 'script');
    }
    if ((client.gate & ClientGate.Tracking) !== 0)
      this.parts.listeners.onTracked(client, command, args);
  }

  private invokeObserved(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    origin: Origin,
  ): void {
    const { call, gate, runner } = this.parts;
    const mark = call.reply.size;
    const beginUs = this.meterMicros();
    if (gate.has(ServerGate.HotKeys)) this.invokeNoted(client, command, args);
    else runner.run(client, command, call, call.reply);
    this.measure(client, command, args, beginUs, mark, origin);
  }

  /** The time, if the meter needs it; else 0. */
  meterMicros(): number {
    const { clock, listeners } = this.parts;
    return listeners.meter.needsTime ? clock.micros() : 0;
  }

  /** Tells the meter of a run. @param beginUs `meterMicros` before it @param mark where its reply begins */
  measure(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    beginUs: number,
    mark: number,
    origin: Origin,
  ): void {
    const { call, gate, listeners } = this.parts;
    if (!gate.has(ServerGate.Measured) || (client.gate & ClientGate.Uncounted) !== 0) return;
    const replyBytes = Math.max(0, call.reply.size - mark);
    listeners.meter.note(
      client,
      command,
      args,
      this.meterMicros() - beginUs,
      replyBytes,
      origin === 'request',
    );
  }

  /** Runs a command and tells how much it was, if it is one of those that are looked at. */
  private invokeNoted(client: Client, command: RegisteredCommand, args: Args): void {
    const { batch, call, commandStats, clock, runner, listeners } = this.parts;
    const { hotKeys } = listeners;
    const { reply } = call;
    const isNoted = hotKeys.takes();
    const { size } = reply;
    if (
      args === batch.args &&
      batch.reader.count > 1 &&
      !commandStats.isTimedAlone(command, args)
    ) {
      runner.run(client, command, call, reply);
      hotKeys.noteLater(command, args, reply.size - size, isNoted);
      return;
    }
    const begin = isNoted ? clock.micros() : 0;
    runner.run(client, command, call, reply);
    if (isNoted) hotKeys.note(command, args, clock.micros() - begin, reply.size - size);
  }

  /**
   * A client's command is answered, left or made to wait.
   * @param mark where its replies begin @param command undefined: the rest of an earlier one
   */
  end(client: Client, command: RegisteredCommand | undefined, mark: number): void {
    const { pushes } = this.parts;
    if ((client.gate & ClientGate.Reply) !== 0) this.applyReplyMode(client, mark);
    if ((client.gate & ClientGate.Asking) !== 0 && !keepsAsking(client, command)) {
      client.gate &= ~ClientGate.Asking;
    }
    pushes.replied();
    if (client.blockedBy?.kind === 'script') {
      pushes.hold();
      return;
    }
    if ((client.gate & ClientGate.Tracking) !== 0)
      this.parts.listeners.onTrackedDone(client, command);
    pushes.end();
  }

  /** CLIENT REPLY OFF and SKIP: takes back what was written since the mark. */
  private applyReplyMode(client: Client, mark: number): void {
    const { flags } = client;
    if ((flags & (ClientFlag.ReplyOff | ClientFlag.ReplySkip)) !== 0) {
      this.parts.reply.truncate(mark);
    }
    // A reply that is to come later is still to be skipped.
    if ((flags & ClientFlag.Blocked) !== 0) return;
    client.flags &= ~ClientFlag.ReplySkip;
    if ((flags & (ClientFlag.ReplyOff | ClientFlag.ReplySkipNext)) === 0) {
      client.gate &= ~ClientGate.Reply;
    }
  }

  /** Serves clients that wait for what this client's command has brought, before its next. */
  private serveOthers(client: Client): void {
    const { commandStats, clock, reply } = this.parts;
    const begin = clock.micros();
    client.collect(reply);
    this.parts.listeners.waiting().serve();
    reply.open(client.resp === 3);
    commandStats.exclude(clock.micros() - begin);
  }
}

/** ASKING holds for the next command until that is answered, and for all of a transaction. */
function keepsAsking(client: Client, command: RegisteredCommand | undefined): boolean {
  if (client.transaction !== undefined || client.blockedBy !== undefined) return true;
  return command?.fullName === 'asking';
}
