/**
 * Executes the master's commands in batches, as fast as those of normal clients.
 *
 * The master has already accepted them, so they bypass the gate. Replies are discarded, but an
 * error reply suggests diverged data and is reported. Keys never count as expired, because only the
 * master's clock decides that. Commands never block, because the stream already contains what
 * blocked clients received.
 *
 * Otherwise they are normal commands: counted, timed, notified and appended to the AOF. After a
 * failed SELECT, commands are skipped until a SELECT succeeds.
 *
 *     SET a 1        | MULTI | INCR a | SET b 2 | EXEC | REPLCONF GETACK *
 *     stands alone   | one unit                        | left to the caller
 *
 * Allocates nothing; guarded by `npm run bench`.
 */
import type { Args } from '../../resp/args.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { RequestReader } from '../../resp/request-reader.js';
import type { Call } from '../../server/api/call.js';
import { CommandBit } from '../../server/api/command-table.js';
import type { Client } from '../../server/clients/client.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { CommandTable, RegisteredCommand } from '../../server/command-table/command-table.js';
import type { Execution } from '../../server/execution/execution.js';
import {
  checkArity,
  type Gate,
  type MemoryGate,
  mayWrite,
  OUT_OF_MEMORY,
  ServerGate,
  unknownCommand,
} from '../../server/execution/gate.js';
import { anyWaitsForSnapshot, type Request } from '../../server/execution/snapshot-wait.js';
import type { Propagation } from '../../server/propagation/propagation.js';
import type { Stats } from '../../server/stats.js';

/** Resumes a replayed script that was suspended for running too long. */
export interface UnhurriedScripts {
  readonly isReplayLeft: boolean;
  resumeReplay(call: Call): void;
}

export interface StreamCommandsParts {
  readonly call: Call;
  readonly clock: ServerClock;
  readonly commands: CommandTable;
  readonly execution: Pick<Execution, 'batch' | 'commandStats' | 'processor' | 'runner'>;
  readonly gate: Gate;
  readonly propagation: Propagation;
  readonly stats: Stats;
  memory(): MemoryGate;
  scripts(): UnhurriedScripts;
  /** Clients blocked on keys, which may be served between two commands. */
  waiting(): { readonly hasReady: boolean; serve(): void };
  /**
   * A command replied with an error. @param command its name, or undefined for an unknown command
   */
  onError(error: string, command: string | undefined): void;
  /** A write was skipped, because the stream is in a database that this server lacks. */
  onSkipped(command: string): void;
}

const NESTED = 'ERR MULTI calls can not be nested';

export class StreamCommands {
  /** Whether a transaction is open. */
  isInUnit = false;
  /** Whether the stream is in a database that this server lacks. */
  lacksDatabase = false;
  /** Parses the requests of the batch. */
  readonly reader: RequestReader;

  private readonly args: Args;
  private readonly reply: ReplyWriter;
  private readonly multi: RegisteredCommand | undefined;
  private readonly exec: RegisteredCommand | undefined;
  private readonly replconf: RegisteredCommand | undefined;
  private readonly select: RegisteredCommand | undefined;

  constructor(private readonly parts: StreamCommandsParts) {
    const { call, commands, execution } = parts;
    this.args = execution.batch.args;
    this.reader = execution.batch.reader;
    this.reply = call.reply;
    this.multi = commands.byOriginalName('multi');
    this.exec = commands.byOriginalName('exec');
    this.replconf = commands.byOriginalName('replconf');
    this.select = commands.byOriginalName('select');
  }

  /** Looks up the commands of the parsed batch, and prefetches their keys. */
  open(client: Client): void {
    const { batch } = this.parts.execution;
    batch.open();
    if (batch.reader.count > 1) batch.prefetch(client.db);
  }

  /** Whether the batch would change a large value that a running snapshot has yet to encode. */
  waitsForSnapshot(client: Client): boolean {
    const { call, gate } = this.parts;
    if (!gate.has(ServerGate.Saving) || this.isInUnit) return false;
    return anyWaitsForSnapshot(call.keyspace, client.db, this.requests());
  }

  private *requests(): Generator<Request> {
    const { args } = this;
    const { batch } = this.parts.execution;
    const { argc, count, first } = batch.reader;
    for (let i = 0; i < count; i++) {
      args.base = first[i]!;
      args.count = argc[i]!;
      let command = batch.commands[i];
      if (command?.subcommands !== undefined) command = batch.subcommand(i, command);
      if (command === undefined || args.count < command.minArgs) continue;
      yield { command, args };
    }
  }

  /** Whether request `i` of the batch is a REPLCONF. */
  isForLink(i: number): boolean {
    return this.parts.execution.batch.commands[i] === this.replconf;
  }

  /** Whether an EXEC follows request `i` in the batch. */
  hasExecBehind(i: number): boolean {
    const { commands, reader } = this.parts.execution.batch;
    for (let next = i + 1; next < reader.count; next++) {
      if (commands[next] === this.exec) return true;
    }
    return false;
  }

  /**
   * Runs the batch from request `from` up to the next REPLCONF, or the next MULTI outside a
   * transaction.
   * @returns the index of the first request that was not run
   */
  run(client: Client, from: number): number {
    const { clock, execution, stats } = this.parts;
    const { batch, commandStats } = execution;
    const { commands, reader } = batch;
    const { argc, count, first } = reader;
    const { args } = this;
    clock.tick();
    this.enter(client);
    commandStats.begin();
    let timedFrom = clock.us;
    let runFrom = from;
    let i = from;
    for (; i < count; i++) {
      let command = commands[i];
      if (command === this.replconf || (command === this.multi && !this.isInUnit)) break;
      args.base = first[i]!;
      args.count = argc[i]!;
      if (command?.subcommands !== undefined) command = batch.subcommand(i, command);
      if (command !== undefined && commandStats.isTimedAlone(command, this.args)) {
        if (i > runFrom) timedFrom = commandStats.run(client, runFrom, i, timedFrom);
        runFrom = i + 1;
        this.execute(client, command);
        if (this.parts.scripts().isReplayLeft) this.finishScript(client, command);
        timedFrom = commandStats.single(client, command, timedFrom);
      } else {
        this.execute(client, command);
      }
    }
    if (i > runFrom) commandStats.run(client, runFrom, i, timedFrom);
    stats.commandsProcessed += i - from;
    const last = i > from ? commands[i - 1] : undefined;
    if (last !== undefined) client.lastCommand = last.fullName;
    this.leave();
    return i;
  }

  /** Handles MULTI: all commands up to the EXEC are propagated as one unit. */
  beginUnit(): void {
    this.isInUnit = true;
    this.parts.propagation.begin();
    this.multi!.calls++;
    this.parts.stats.commandsProcessed++;
  }

  private endUnit(): void {
    const { call, propagation } = this.parts;
    this.isInUnit = false;
    this.exec!.calls++;
    propagation.end();
    call.command = this.exec!;
    if (call.propagating) propagation.afterCommand(call, this.exec!);
  }

  /** Sets up the shared `call` for the master client. */
  private enter(client: Client): void {
    const { call, clock } = this.parts;
    call.client = client;
    call.now = clock.ms;
    call.canBlock = false;
    call.isReplayed = true;
    this.reply.open(false);
  }

  private leave(): void {
    const { call } = this.parts;
    call.canBlock = true;
    call.isReplayed = false;
  }

  private execute(client: Client, command: RegisteredCommand | undefined): void {
    const { args, reply } = this;
    const { call, execution, gate } = this.parts;
    const { errors } = reply;
    if (command === undefined) {
      this.parts.stats.commandsProcessed--;
      reply.error(unknownCommand(args));
    } else if (this.isInUnit && (command === this.exec || command === this.multi)) {
      if (command === this.exec) this.endUnit();
      else reply.error(NESTED);
    } else if (this.lacksDatabase && command !== this.select) {
      if (mayWrite(command)) this.parts.onSkipped(command.fullName);
    } else if (!checkArity(command, args, reply)) {
      execution.commandStats.rejected(command);
    } else if (gate.bits === 0) {
      execution.runner.run(client, command, call, reply);
    } else {
      this.executeNoted(client, command);
    }
    if (command === this.select) this.lacksDatabase = reply.errors !== errors;
    if (reply.errors !== errors) this.tellError(command);
    reply.truncate(0);
    if (gate.has(ServerGate.KeysAwaited) && !this.isInUnit) this.serveOthers();
  }

  /**
   * The slow path, taken when any gate bit is set: with eviction, and the notifications of a normal
   * command.
   */
  private executeNoted(client: Client, command: RegisteredCommand): void {
    const { execution, gate } = this.parts;
    if (gate.has(ServerGate.MemoryLimited)) {
      const memory = this.parts.memory();
      memory.makeRoom();
      if (memory.isOutOfMemory && (command.bits & CommandBit.DenyOom) !== 0) {
        this.reply.error(OUT_OF_MEMORY);
        execution.commandStats.rejected(command);
        return;
      }
    }
    execution.processor.invoke(client, command, this.args, 'request');
  }

  /**
   * Runs a suspended script to its end, since later commands depend on it. Only masters before
   * Redis 7 send scripts.
   */
  private finishScript(client: Client, command: RegisteredCommand): void {
    const { call, execution } = this.parts;
    const scripts = this.parts.scripts();
    const { errors } = this.reply;
    while (scripts.isReplayLeft) {
      execution.runner.finish(client, command, call, () => scripts.resumeReplay(call));
    }
    if (this.reply.errors !== errors) this.tellError(command);
    this.reply.truncate(0);
  }

  private tellError(command: RegisteredCommand | undefined): void {
    this.parts.onError(this.reply.firstErrorFrom(0), command?.fullName);
  }

  /** Serves blocked clients whose keys a command has made ready. */
  private serveOthers(): void {
    const { clock, execution } = this.parts;
    const waiting = this.parts.waiting();
    if (!waiting.hasReady) return;
    const begin = clock.micros();
    waiting.serve();
    this.reply.open(false);
    execution.commandStats.exclude(clock.micros() - begin);
  }
}
