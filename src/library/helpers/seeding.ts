/**
 * Runs the commands of `data` and `dataFile` before a server or deployment is handed to the caller.
 *
 * A command or transaction with keys goes to the master that owns their slot, and one without keys to every master.
 * A first pass only checks the commands, so that a mistake is found before anything is written. The second sends
 * them in batches, and holds only one batch in memory. A transaction is never split.
 * Unless a command has to wait, the event loop does not run in between, so no client sees a part of the data.
 * A cluster is the exception, because its nodes would suspect each other of having failed.
 * A command that fails, is dropped or would wait forever causes a ConfigError with its place.
 */
import { connectInProcess } from '../../app/own-connection.js';
import type { Server } from '../../app/server.js';
import { keySlot } from '../../keyspace/key-slot.js';
import { nextTick } from '../../platform/timers.js';
import { Args } from '../../resp/args.js';
import type { TypedReply } from '../../resp/reply-tagger.js';
import { CommandBit } from '../../server/api/command-table.js';
import { slotArguments } from '../../server/api/keys.js';
import { Trait } from '../../server/api/traits.js';
import type { Client } from '../../server/clients/client.js';
import { IN_PROCESS } from '../../server/clients/peers.js';
import { ConfigError } from '../../server/config/config-error.js';
import { argumentBytes, Link } from '../../server/network/link.js';
import { lookalikeAdvice } from '../../text/lookalikes.js';
import { nextTurn, until } from '../until.js';
import type { DirectCommands } from './direct-commands.js';
import type { FirstCommand } from './first-data.js';

const BATCH_COMMANDS = 1000;
const BATCH_BYTES = 1024 * 1024;

/** Selects commands by their full names, such as `config|set`, and their words. */
export type CommandFilter = (name: string, words: FirstCommand['words']) => boolean;

interface Master {
  readonly direct: DirectCommands;
}

interface Step {
  readonly source: FirstCommand;
  readonly name: string;
  /** The size of its arguments. */
  readonly bytes: number;
  /** The slots of its keys; empty outside cluster mode. */
  readonly slots: readonly number[];
  /** Whether it has no keys, and changes something that every master must have. */
  readonly isForAll: boolean;
  readonly endsTransaction: boolean;
}

/**
 * @param commands is iterated twice
 * @param only selects the commands to run; the others are only checked
 * @throws ConfigError for the first command that cannot run or fails
 */
export async function seed(
  masters: readonly Master[],
  commands: Iterable<FirstCommand>,
  only: CommandFilter = () => true,
): Promise<void> {
  const isCluster = masters[0]!.direct.server.routes !== undefined;
  for (const _ of batchesOf(masters, commands, only)) if (isCluster) await nextTurn();
  const connections = new Map<Server, Connection>();
  using opened = new DisposableStack();
  for (const batch of batchesOf(masters, commands, only)) {
    for (const [server, steps] of batch) {
      const connection = connections.getOrInsertComputed(server, () =>
        opened.use(new Connection(server)),
      );
      checkReplies(steps, await connection.send(steps));
    }
    if (isCluster) await nextTurn();
  }
}

/** A batch has each master's share of some consecutive commands. */
function* batchesOf(
  masters: readonly Master[],
  commands: Iterable<FirstCommand>,
  only: CommandFilter,
): Generator<Map<Server, Step[]>> {
  const servers = masters.map(({ direct }) => direct.server);
  let batch: Map<Server, Step[]> | undefined;
  let count = 0;
  let bytes = 0;
  for (const unit of unitsOf(masters[0]!.direct, commands, only)) {
    batch ??= new Map(servers.map((server) => [server, []]));
    for (const server of receiversOf(unit, servers)) {
      for (const step of unit) batch.get(server)!.push(step);
    }
    count += unit.length;
    for (const step of unit) bytes += step.bytes;
    if (count < BATCH_COMMANDS && bytes < BATCH_BYTES) continue;
    yield batch;
    [batch, count, bytes] = [undefined, 0, 0];
  }
  if (batch !== undefined) yield batch;
}

function failure({ place }: FirstCommand, reason: string): ConfigError {
  return new ConfigError('BAD_VALUE', reason, { ...place, hint: lookalikeAdvice(place.text!) });
}

function stepOf(direct: DirectCommands, first: FirstCommand): Step {
  const args = Args.from(first.words.map(argumentBytes));
  let command: ReturnType<DirectCommands['find']>;
  try {
    command = direct.find(args);
  } catch (error) {
    throw failure(first, (error as Error).message);
  }
  const { bits, fullName: name } = command;
  if (command.has(Trait.BreaksRequestReply | Trait.StopsServing))
    throw failure(first, `'${name}' cannot be used to load data`);
  const keys = direct.server.routes === undefined ? [] : slotArguments(command, args);
  const slots = keys.map((i) => keySlot(args.buf, args.off(i), args.len(i)));
  const changes = (bits & (CommandBit.Write | CommandBit.Noscript)) !== 0 || name === 'select';
  // A transaction that QUIT cuts off is reported as unfinished, instead of being dropped silently.
  const endsTransaction = command.has(Trait.EndsTransaction) && name !== 'quit';
  const isForAll = changes && keys.length === 0;
  return { source: first, name, bytes: args.buf.length, slots, isForAll, endsTransaction };
}

/** Groups the steps into transactions and single commands. */
function* unitsOf(
  direct: DirectCommands,
  commands: Iterable<FirstCommand>,
  only: CommandFilter,
): Generator<Step[]> {
  let unit: Step[] = [];
  for (const command of commands) {
    const step = stepOf(direct, command);
    if (!only(step.name, command.words)) continue;
    unit.push(step);
    if (unit[0]!.name === 'multi' && !step.endsTransaction) continue;
    yield unit;
    unit = [];
  }
  if (unit.length > 0) throw failure(unit[0]!.source, 'this MULTI has no EXEC');
}

function receiversOf(unit: readonly Step[], servers: readonly Server[]): readonly Server[] {
  const first = unit.find(({ slots }) => slots.length > 0);
  if (first === undefined) return servers;
  const slot = first.slots[0]!;
  const owner = servers.find(({ routes }) => routes!.isMine(slot));
  if (owner === undefined) throw failure(first.source, `no master owns hash slot ${slot}`);
  for (const step of unit.slice(1, -1)) {
    if (step.slots.some((other) => other !== slot))
      throw failure(step.source, "CROSSSLOT the keys of a transaction don't hash to the same slot");
    if (step.isForAll && servers.length > 1)
      throw failure(
        step.source,
        'this command is for every master, but its transaction runs on one',
      );
  }
  return [owner];
}

/** It lasts for all batches, because SELECT and WATCH affect later commands. */
class Connection {
  private readonly client: Client | undefined;
  private readonly link: Link;
  private sent = 0;

  constructor(private readonly server: Server) {
    const { client, near } = connectInProcess(server, IN_PROCESS, server.acl.superuser);
    this.client = client;
    this.link = new Link(near);
  }

  /** @returns the replies, up to a step that gets none. A string takes its place, and gives the reason. */
  async send(steps: readonly Step[]): Promise<(TypedReply | string)[]> {
    const { client, link, sent, server } = this;
    this.sent += steps.length;
    const replies: (TypedReply | string)[] = [];
    const add = (reply: TypedReply | string) => replies.push(reply);
    for (const { source } of steps)
      link.request(source.words).then(add, ({ message }) => add(message));
    for (let count = -1; count < replies.length && replies.length < steps.length;) {
      count = replies.length;
      await this.endTurn();
    }
    await until(() => {
      const isNext = client?.totalRequests === sent + replies.length + 1;
      const reason = isNext ? reasonToGiveUp(server, client) : undefined;
      if (reason !== undefined) add(reason);
      return reason === undefined && replies.length < steps.length ? 'loading' : undefined;
    }, Number.POSITIVE_INFINITY);
    return replies;
  }

  /** Lets the server read its input and send its replies, without the event loop. */
  private async endTurn(): Promise<void> {
    await new Promise(nextTick);
    const { isStopped, turn } = this.server;
    if (isStopped) return;
    turn.afterReads();
    turn.end();
    await new Promise(nextTick);
  }

  [Symbol.dispose](): void {
    this.client?.close(false);
    this.link.close();
  }
}

function reasonToGiveUp({ scripting }: Server, { blockedBy }: Client): string | undefined {
  if (blockedBy?.kind === 'keys' || blockedBy?.kind === 'wait')
    return 'the command blocks, and no other client is there to unblock it';
  return scripting.isAnswering ? 'the script has exceeded busy-reply-threshold' : undefined;
}

function checkReplies(steps: readonly Step[], replies: readonly (TypedReply | string)[]): void {
  for (const [i, reply] of replies.entries()) {
    const step = steps[i]!;
    if (typeof reply === 'string') throw failure(step.source, reply);
    if (step.name === 'exec' && reply.type === 'null')
      throw failure(step.source, 'the transaction was aborted, because a watched key has changed');
    if (step.name === 'exec' && 'items' in reply)
      checkReplies(steps.slice(i - reply.items.length, i), reply.items);
    const error = ('items' in reply ? reply.items : [reply]).find(({ type }) => type === 'error');
    if (error?.type === 'error') throw failure(step.source, String(error.bytes));
  }
}
