/**
 * Runs commands on behalf of the application: synchronously and without a connection. They bypass
 * the gate, except for its heap limit check. Their changes reach replicas, the AOF and blocked
 * clients like any others.
 */

import Parser from 'redis-parser';
import type { Server } from '../../app/server.js';
import { keySlot } from '../../keyspace/key-slot.js';
import { Args } from '../../resp/args.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyWriter } from '../../resp/reply-writer.js';
import { CommandBit, fitsArity } from '../../server/api/command-table.js';
import type { Client } from '../../server/clients/client.js';
import { NO_PEER } from '../../server/clients/peers.js';
import type { RegisteredCommand } from '../../server/command-table/command-table.js';
import { READ_ONLY, ServerGate, unknownCommand } from '../../server/execution/gate.js';
import { NOT_SERVED } from '../../server/execution/slot-router.js';
import {
  type Argument,
  argumentBytes,
  CommandError,
  type Reply,
} from '../../server/network/link.js';
import type { RawReply } from './call-values.js';

const NO_TERM =
  'READONLY This master of a synchronous group has no term. In a deployment, await settled() first.';

export class DirectCommands {
  private readonly client: Client;
  private readonly writer = new ReplyWriter();
  private reply: RawReply = null;
  private isLoading = false;
  private readonly parser = new Parser({
    returnBuffers: true,
    stringNumbers: true,
    returnReply: (reply) => {
      this.reply = reply as RawReply;
    },
    returnError: ({ message }) => {
      this.reply = new CommandError(message);
    },
  });

  constructor(readonly server: Server) {
    this.client = server.clients.makeInternal({ ...NO_PEER, isLocal: true });
    server.scripting.synchronousClient = this.client;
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
    if (!fitsArity(command, args)) {
      throw new CommandError(wrongArity(command.fullName).text);
    }
    return command;
  }

  /** @throws CommandError if this is a cluster master that neither owns nor imports the key's slot */
  expectOwnKey(key: Uint8Array): void {
    const { replication, routes } = this.server;
    if (routes === undefined || replication.isReplica) return;
    const slot = keySlot(key, 0, key.length);
    if (routes.isMine(slot) || routes.isImporting(slot)) return;
    const owner = routes.hasOwner(slot) ? routes.ownerAddress(slot, this.client) : undefined;
    throw new CommandError(owner === undefined ? NOT_SERVED : `MOVED ${slot} ${owner}`);
  }

  /**
   * @param words a command that replies synchronously, and its arguments
   * @throws CommandError if the reply is an error
   */
  run(words: readonly Argument[], db = 0): Reply {
    return withNumbers(this.runRaw(Args.from(words.map(argumentBytes)), db));
  }

  /** Like `run`, with exact integers. */
  runRaw(args: Args, db: number): RawReply {
    this.invoke(this.find(args), args, db);
    return this.takeReply();
  }

  /**
   * Like `run`, for many requests of the same command. Replies other than errors are discarded.
   * @param nowMs the Unix time that the commands see; default: the clock's
   */
  runAll(requests: Iterable<Args>, db: number, nowMs?: number): void {
    const { writer } = this;
    let command: RegisteredCommand | undefined;
    for (const args of requests) {
      const { errors } = writer;
      command ??= this.find(args);
      this.invoke(command, args, db, nowMs);
      if (writer.errors === errors) writer.rewind();
      else this.takeReply();
    }
  }

  /** Runs `work` in place of the load of a file, which also fills a server that takes no writes. */
  load(work: () => void): void {
    this.isLoading = true;
    try {
      work();
    } finally {
      this.isLoading = false;
    }
  }

  private invoke(command: RegisteredCommand, args: Args, db: number, nowMs?: number): void {
    const { client, writer } = this;
    const { call, clock, execution, keyspace, replication, turn } = this.idleServer;
    if (replication.isPassive && !this.isLoading && (command.bits & CommandBit.Write) !== 0)
      throw new CommandError(replication.isReplica ? READ_ONLY : NO_TERM);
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
      call.now = nowMs ?? clock.ms;
      call.reply = writer;
      execution.processor.invoke(client, command, args, 'again');
    });
    turn.schedule();
    if (client.blockedBy === undefined) return;
    client.unblock();
    throw new CommandError(
      `ERR '${command.fullName}' has started, but its reply needs a connection`,
    );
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

  private takeReply(): RawReply {
    this.parser.execute(Buffer.concat(this.writer.take()));
    if (this.reply instanceof Error) throw this.reply;
    return this.reply;
  }
}

function withNumbers(reply: RawReply): Reply {
  if (Array.isArray(reply)) return reply.map(withNumbers);
  return typeof reply === 'string' ? Number(reply) : reply;
}
