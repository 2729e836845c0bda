/**
 * Runs commands on behalf of the host program: synchronously and without a connection. They bypass the gate,
 * except for its heap limit check. Their changes reach replicas, the AOF and blocked clients like any others.
 */
import Parser from 'redis-parser';
import type { Server } from '../../app/server.js';
import { Args } from '../../resp/args.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyWriter } from '../../resp/reply-writer.js';
import { CommandBit } from '../../server/api/command-table.js';
import type { Client } from '../../server/clients/client.js';
import type { RegisteredCommand } from '../../server/command-table/command-table.js';
import { READ_ONLY, ServerGate, unknownCommand } from '../../server/execution/gate.js';
import {
  type Argument,
  argumentBytes,
  CommandError,
  type Reply,
} from '../../server/network/link.js';

export class DirectCommands {
  private readonly client: Client;
  private readonly writer = new ReplyWriter();
  private reply: Reply = null;
  private readonly parser = new Parser({
    returnBuffers: true,
    returnReply: (reply) => {
      this.reply = reply as Reply;
    },
    returnError: ({ message }) => {
      this.reply = new CommandError(message);
    },
  });

  constructor(readonly server: Server) {
    this.client = server.clients.makeInternal();
    server.acl.become(this.client, server.acl.superuser, true);
  }

  /** The server, for access to its data. @throws CommandError while a script is suspended */
  get idleServer(): Server {
    if (this.server.scripting.isSuspended) throw new CommandError('BUSY a script is running');
    return this.server;
  }

  /**
   * Looks up the command and checks its arity.
   * @throws CommandError
   */
  find(args: Args): RegisteredCommand {
    const { commands } = this.server;
    const top = commands.byOriginalName(args.text(0));
    if (top === undefined) throw new CommandError(unknownCommand(args));
    const hasSub = top.subcommands !== undefined && args.count > 1;
    const command =
      (hasSub && commands.findSubcommand(top, args.buf, args.off(1), args.len(1))) || top;
    if (args.count < command.minArgs || args.count > command.maxArgs) {
      throw new CommandError(wrongArity(command.fullName).text);
    }
    return command;
  }

  /**
   * @param words a command that replies synchronously, and its arguments
   * @throws CommandError if the reply is an error
   */
  run(words: readonly Argument[], db = 0): Reply {
    const args = Args.from(words.map(argumentBytes));
    this.invoke(this.find(args), args, db);
    return this.takeReply();
  }

  /** Like `run`, for many requests of the same command. Replies other than errors are discarded. */
  runAll(requests: readonly Args[], db: number): void {
    const { writer } = this;
    let command: RegisteredCommand | undefined;
    for (const args of requests) {
      const { errors } = writer;
      command ??= this.find(args);
      this.invoke(command, args, db);
      if (writer.errors === errors) writer.rewind();
      else this.takeReply();
    }
  }

  private invoke(command: RegisteredCommand, args: Args, db: number): void {
    const { client, writer } = this;
    const { call, clock, execution, keyspace, replication, turn } = this.idleServer;
    if (replication.isReplica && (command.bits & CommandBit.Write) !== 0)
      throw new CommandError(READ_ONLY);
    const database = keyspace.databases[db];
    if (database === undefined) throw new CommandError('ERR DB index is out of range');
    client.db = database;
    clock.tick();
    this.checkHeap(command, args);
    writer.open(false);
    call.nested(() => {
      call.args = args;
      call.canBlock = false;
      call.client = client;
      call.now = clock.ms;
      call.reply = writer;
      execution.processor.invoke(client, command, args, 'again');
    });
    turn.schedule();
  }

  private checkHeap(command: RegisteredCommand, args: Args): void {
    const { gate, databasesCron } = this.server;
    databasesCron.heap.noteInput(args.buf.length);
    if (!gate.has(ServerGate.HeapLimited)) return;
    const error = databasesCron.heap.refusal(
      command,
      args,
      (command.bits & CommandBit.DenyOom) !== 0,
    );
    if (error !== undefined) throw new CommandError(error);
  }

  private takeReply(): Reply {
    this.parser.execute(Buffer.concat(this.writer.take()));
    if (this.reply instanceof Error) throw this.reply;
    return this.reply;
  }
}
