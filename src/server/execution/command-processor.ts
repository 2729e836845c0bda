/**
 * The slow path of a request, corresponding to Redis's processCommand. It handles unknown commands,
 * arity errors, and every request for which a gate bit of the server or the client is set
 * (gate.ts).
 *
 *     name, arity ──> passGate ──> queued by MULTI
 *                        │    └──> runs; then HOTKEYS, MONITOR and client tracking are notified
 *                        ├──rejected──> error reply; an open transaction is marked as failed
 *                        ├──preparing──> one slice of preparatory work; retried next turn
 *                        └──postponed──> the client blocks; retried from the start
 *
 * Afterwards CLIENT REPLY may discard the reply, pending push messages are appended, and clients
 * blocked on keys that the command made ready are served before the next command runs.
 *
 * While no gate bit is set, a valid request bypasses this file (executor.ts), unless its command is
 * guarded (CommandTable.guard) or its cluster slot needs routing.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Args } from '../../resp/args.js';
import type { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../api/call.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import { CommandBit, MAY_CHANGE } from '../api/command-table.js';
import { Trait } from '../api/traits.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock/clock.js';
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
  checkEmulated,
  type Gate,
  type GateParts,
  mayWrite,
  ownBitsOf,
  passGate,
  ServerGate,
  unknownCommand,
  type Verdict,
} from './gate.js';
import type { Pushes } from './pushes.js';
import { anyWaitsForSnapshot, type waitsForSnapshot } from './snapshot-wait.js';

/** Why a command runs: a new request, a retry after blocking, or a call from a script. */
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
  /** The shared writer for client replies. */
  readonly reply: ReplyWriter;
  readonly stats: Stats;
}

/** Callbacks for commands on the slow path. */
export interface CommandListeners {
  /** The client's command is postponed until the pause ends. */
  onPaused(client: Client): void;
  /** The client sent an HTTP request and must be disconnected. */
  onHttp(client: Client): void;
  /** EXEC was rejected before it ran; the transaction must be discarded. */
  onExecRefused(client: Client): void;
  /** Clients blocked on keys, which may be served between two commands. */
  waiting(): {
    readonly hasReady: boolean;
    serve(): void;
    readonly waitsForSnapshot: typeof waitsForSnapshot;
  };
  /**
   * Called while ServerGate.Monitored is set, after a command has run or blocked (not on its
   * retry).
   */
  onMonitored(client: Client, command: RegisteredCommand, args: Args, isInScript: boolean): void;
  /** Called before a command runs while ServerGate.ClusterChecked is set. */
  onClusterChecked(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    isInScript: boolean,
  ): void;
  /** Called after a command of a client with ClientGate.Tracking has run. */
  onTracked(client: Client, command: RegisteredCommand, args: Args): void;
  /**
   * Called once the reply to a tracking client is complete, so that pending invalidations can
   * follow.
   */
  onTrackedDone(client: Client, command: RegisteredCommand | undefined): void;
  /** Called before a command runs while ServerGate.TrackingFull is set. */
  onTrackingFull(): void;
  /** Called before a write while ServerGate.Backlogged is set. @param micros the time that it may take */
  reduceBacklog(micros: number): void;
  /** Used while ServerGate.Measured is set. */
  readonly meter: CommandMeter;
  /** Used while ServerGate.HotKeys is set. */
  readonly hotKeys: {
    takes(): boolean;
    note(command: RegisteredCommand, args: Args, micros: number, replyBytes: number): void;
    /** Like `note`, for a command whose duration is reported later by `CommandStats.onRun`. */
    noteLater(command: RegisteredCommand, args: Args, replyBytes: number, isTaken: boolean): void;
  };
}

export interface CommandMeter {
  /** If false, the clock is not read and `usec` is 0. */
  readonly needsTime: boolean;
  /**
   * @param isFirstRun false if the command was blocked or suspended and its request is already
   *   counted
   */
  note(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    usec: number,
    replyBytes: number,
    isFirstRun: boolean,
  ): void;
}

/** Gate bits that only observe commands and may stay set for a long time. */
const OBSERVING = ServerGate.HotKeys | ServerGate.Measured;

/** The hooks of a test that records commands or injects faults. */
export interface Interceptor {
  /**
   * Sees a request before the gate does.
   * @param pass processes the request normally
   * @returns the verdict, or an error to reply with
   */
  onRequest(
    client: Client,
    command: RegisteredCommand,
    args: Args,
    pass: () => Verdict,
  ): Verdict | ReplyError;
  /** Sees a command that a script is about to run. @returns an error to raise instead */
  inScript(client: Client, command: RegisteredCommand, args: Args): ReplyError | undefined;
}

export class CommandProcessor {
  /** Set together with ServerGate.Intercepted. */
  interceptor: Interceptor | undefined = undefined;

  constructor(private readonly parts: CommandProcessorParts) {}

  /** Runs the request in `call.args`. @returns false if it must wait and be retried */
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
      stats.commandsProcessed--; // the command did not run
      this.refuseUnknown(client);
      this.refused(client, command);
    } else if (
      (command.isRestricted && !checkEmulated(call, command)) ||
      !checkArity(command, call.args, reply)
    ) {
      commandStats.rejected(command);
      this.refused(client, command);
    } else {
      const verdict = this.admit(client, command);
      if (verdict === 'postponed' || verdict === 'preparing') {
        pushes.end();
        if (verdict === 'preparing') client.retryLater();
        else this.parts.listeners.onPaused(client);
        return false;
      }
      client.dropPrepared();
      if (verdict === 'rejected') this.refused(client, command);
    }
    this.end(client, command, mark);
    if (this.parts.listeners.waiting().hasReady) this.serveBlockedClients(client);
    return true;
  }

  private admit(client: Client, command: RegisteredCommand): Verdict {
    if ((client.gate & ClientGate.Uncounted) !== 0) return this.passUncounted(client, command);
    if (this.interceptor === undefined) return this.pass(client, command, 'request');
    return this.intercept(client, command);
  }

  private intercept(client: Client, command: RegisteredCommand): Verdict {
    const { call, commandStats, reply } = this.parts;
    const outcome = this.interceptor!.onRequest(client, command, call.args, () =>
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
    command.calls = calls;
    command.failed = failed;
    command.rejected = rejected;
    call.keyspace.hits = hits;
    call.keyspace.misses = misses;
    return verdict;
  }

  /** Whether the only gate bits set are those of OBSERVING. */
  private isOpen(client: Client, command: RegisteredCommand, args: Args): boolean {
    const { bits } = this.parts.gate;
    if (bits === 0 || ((bits & ~OBSERVING) | client.gate) !== 0) return false;
    return this.isServed(client, command, args);
  }

  /** Whether the command only needs to be queued by MULTI, with no other check. */
  private isOnlyQueued(client: Client, command: RegisteredCommand, args: Args): boolean {
    if (client.gate !== ClientGate.Multi || this.parts.gate.bits !== 0) return false;
    if (command.has(Trait.NeverQueued) || (command.bits & CommandBit.NoMulti) !== 0) return false;
    return this.isServed(client, command, args);
  }

  private isServed(client: Client, command: RegisteredCommand, args: Args): boolean {
    if (args.count < command.openFrom || args.count > command.maxArgs) return false;
    return this.parts.gateParts.router?.isServed(client, command, args) ?? true;
  }

  /** Replies to an unknown command or subcommand. */
  private refuseUnknown(client: Client): void {
    const { args, emulation } = this.parts.call;
    if (isHttp(args)) {
      this.parts.listeners.onHttp(client);
      return;
    }
    const parent = this.parts.commands.find(args.buf, args.off(0), args.len(0));
    const isSubcommand = parent?.subcommands !== undefined && args.count > 1;
    this.parts.reply.error(
      emulation?.unknown(args) ?? (isSubcommand ? unknownSubcommand(args) : unknownCommand(args)),
    );
  }

  /** Marks the open transaction as failed. A rejected EXEC discards it and unwatches all keys. */
  private refused(client: Client, command: RegisteredCommand | undefined): void {
    if (command?.has(Trait.RunsTransaction)) {
      this.parts.listeners.onExecRefused(client);
      // Monitors have seen MULTI, so they must also see the end of the transaction.
      if (this.parts.gate.has(ServerGate.Monitored)) {
        this.parts.listeners.onMonitored(client, command, this.parts.call.args, false);
      }
    } else if (client.transaction !== undefined) client.transaction.isRefused = true;
  }

  /** Applies the gate's checks and, if they pass, runs or queues the command in `call.args`. */
  pass(client: Client, command: RegisteredCommand, origin: Origin): Verdict {
    const { call, commandStats, gate, gateParts, listeners, pushes, reply } = this.parts;
    const verdict = passGate(gateParts, gate.bits, client, command, call.args, reply);
    if (verdict === 'run') {
      if (origin === 'request' && !this.prepare(client, command)) return 'preparing';
      if (gate.has(ServerGate.TrackingFull)) listeners.onTrackingFull();
      pushes.beginReply();
      if (client.transaction !== undefined && !command.has(Trait.NeverQueued))
        this.enqueue(client, command);
      else if ((client.gate & ClientGate.SlotSource) !== 0) this.invokeReplayed(client, command);
      else this.invoke(client, command, call.args, origin);
    } else if (verdict === 'rejected') commandStats.rejected(command);
    return verdict;
  }

  /** Does one slice of the work that precedes the command. @returns whether it can run now */
  private prepare(client: Client, command: RegisteredCommand): boolean {
    const { call, clock, gate } = this.parts;
    if (gate.has(ServerGate.Saving) && this.waitsForSnapshot(client, command)) return false;
    if (gate.has(ServerGate.Backlogged) && this.waitsForBacklog(client, command)) return false;
    if (gate.has(ServerGate.FreeingFlush) && this.waitsForFlush(command)) return false;
    const { prepare } = command;
    if (prepare === undefined || !call.canBlock || client.transaction !== undefined) return true;
    // An interceptor must see each request only once.
    if (this.interceptor !== undefined && client.prepared === undefined) return true;
    const begin = clock.micros();
    try {
      if (prepare(call)) return true;
    } catch {
      // Out of memory, for example. The handler repeats the work and replies with any error.
      client.dropPrepared();
      return true;
    }
    command.usec += clock.micros() - begin;
    return false;
  }

  private waitsForFlush(command: RegisteredCommand): boolean {
    const { call, gateParts } = this.parts;
    const mayWait = call.canBlock && this.interceptor === undefined && mayWrite(command);
    return gateParts.memory.waitsForFlush(mayWait ? call.args.span : 0);
  }

  private waitsForBacklog({ transaction }: Client, command: RegisteredCommand): boolean {
    const { call, gate, gateParts, listeners } = this.parts;
    if (!call.canBlock || this.interceptor !== undefined) return false;
    const mayChange =
      transaction === undefined
        ? (ownBitsOf(gateParts, command, call.args) & CommandBit.Write) !== 0
        : command.has(Trait.RunsTransaction);
    if (!mayChange) return false;
    listeners.reduceBacklog(SLICE_US.indexing);
    return gate.has(ServerGate.Backlogged);
  }

  private waitsForSnapshot({ db, transaction }: Client, command: RegisteredCommand): boolean {
    const { call, gateParts, listeners } = this.parts;
    if (!call.canBlock || this.interceptor !== undefined) return false;
    const waits = listeners.waiting().waitsForSnapshot;
    if (transaction !== undefined) {
      return (
        command.has(Trait.RunsTransaction) &&
        anyWaitsForSnapshot(call.keyspace, db, transaction.queue, waits)
      );
    }
    const mayChange = (ownBitsOf(gateParts, command, call.args) & MAY_CHANGE) !== 0;
    return mayChange && waits(db, command, call.args);
  }

  /**
   * Runs a command from the source of a slot migration. Keys expire only when the source deletes
   * them.
   */
  private invokeReplayed(client: Client, command: RegisteredCommand): void {
    const { call } = this.parts;
    call.nested(() => {
      call.isReplayed = true;
      this.invoke(client, command, call.args, 'request');
    });
  }

  /** Queues a command for EXEC. */
  private enqueue(client: Client, command: RegisteredCommand): void {
    const { call, commandStats, gateParts, reply } = this.parts;
    commandStats.skipped(command);
    client.transaction!.add(command, call.args, ownBitsOf(gateParts, command, call.args));
    reply.status('QUEUED');
  }

  /** Runs a command and notifies its observers: the meter, HOTKEYS, MONITOR and client tracking. */
  invoke(client: Client, command: RegisteredCommand, args: Args, origin: Origin): void {
    const { call, gate, runner } = this.parts;
    // A write of a script, a transaction or a master cannot be postponed.
    if (gate.has(ServerGate.Backlogged) && (command.bits & CommandBit.Write) !== 0)
      this.parts.listeners.reduceBacklog(Number.POSITIVE_INFINITY);
    if (gate.has(ServerGate.ClusterChecked) && origin !== 'again')
      this.parts.listeners.onClusterChecked(client, command, args, origin === 'script');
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

  /** The current time if the meter needs it, otherwise 0. */
  meterMicros(): number {
    const { clock, listeners } = this.parts;
    return listeners.meter.needsTime ? clock.micros() : 0;
  }

  /**
   * Reports one execution to the meter.
   * @param beginUs the result of `meterMicros` before the command
   * @param mark the offset at which its reply starts
   */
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

  /** Runs a command and, if HOTKEYS samples it, records its duration and reply size. */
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
   * Finishes a request after its command has replied, blocked or been suspended.
   * @param command undefined when an earlier command was resumed
   * @param mark the offset at which its reply starts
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

  /** Implements CLIENT REPLY OFF and SKIP by discarding everything written since `mark`. */
  private applyReplyMode(client: Client, mark: number): void {
    const { flags } = client;
    if ((flags & (ClientFlag.ReplyOff | ClientFlag.ReplySkip)) !== 0) {
      this.parts.reply.truncate(mark);
    }
    // A blocked command replies later, so SKIP stays in effect.
    if ((flags & ClientFlag.Blocked) !== 0) return;
    client.flags &= ~ClientFlag.ReplySkip;
    if ((flags & (ClientFlag.ReplyOff | ClientFlag.ReplySkipNext)) === 0) {
      client.gate &= ~ClientGate.Reply;
    }
  }

  /**
   * Serves the clients blocked on keys that this client's command made ready, before its next
   * command.
   */
  private serveBlockedClients(client: Client): void {
    const { commandStats, clock, reply } = this.parts;
    const begin = clock.micros();
    client.collect(reply);
    this.parts.listeners.waiting().serve();
    reply.open(client.resp === 3);
    commandStats.exclude(clock.micros() - begin);
  }
}

/** ASKING lasts until the next command has replied, or for a whole transaction. */
function keepsAsking(client: Client, command: RegisteredCommand | undefined): boolean {
  if (client.transaction !== undefined || client.blockedBy !== undefined) return true;
  return command?.fullName === 'asking';
}
