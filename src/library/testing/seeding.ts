/**
 * Runs the commands of `data` and `dataFile` before a server or deployment is handed to the caller.
 *
 * The commands are first checked and divided among the masters: a command or transaction with keys goes to the
 * owner of their slot, and one without keys to every master. Each master then gets its share as one pipeline.
 * A command that fails, is dropped or would wait forever causes a ConfigError with its place.
 */
import { connectInProcess } from '../../app/own-connection.js';
import type { Server } from '../../app/server.js';
import { keySlot } from '../../keyspace/key-slot.js';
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
import { until } from '../until.js';
import type { DirectCommands } from './direct-commands.js';
import type { FirstCommand } from './first-data.js';

interface Master {
  readonly direct: DirectCommands;
}

interface Step extends FirstCommand {
  readonly name: string;
  /** The slots of its keys; empty outside cluster mode. */
  readonly slots: readonly number[];
  /** Whether it has no keys, and changes something that every master must have. */
  readonly isForAll: boolean;
  readonly endsTransaction: boolean;
}

/**
 * @param only the names of the commands to run; the others are only checked
 * @throws ConfigError for the first command that cannot run or fails
 */
export async function seed(
  masters: readonly Master[],
  commands: readonly FirstCommand[],
  only = /^/,
): Promise<void> {
  if (commands.length === 0) return;
  const servers = masters.map(({ direct }) => direct.server);
  const shares = new Map(servers.map((server) => [server, [] as Step[]]));
  const all = commands.map((command) => stepOf(masters[0]!.direct, command));
  for (const unit of unitsOf(all.filter(({ name }) => only.test(name)))) {
    for (const server of receiversOf(unit, servers)) {
      for (const step of unit) shares.get(server)!.push(step);
    }
  }
  for (const [server, steps] of shares) checkReplies(steps, await send(server, steps));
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
  return { ...first, name, slots, isForAll: changes && keys.length === 0, endsTransaction };
}

/** Groups the steps into transactions and single commands. */
function unitsOf(steps: readonly Step[]): Step[][] {
  const units: Step[][] = [];
  let open: Step[] | undefined;
  for (const step of steps) {
    if (open === undefined) units.push([]);
    const unit = units.at(-1)!;
    unit.push(step);
    if (step.name === 'multi') open = unit;
    else if (step.endsTransaction) open = undefined;
  }
  if (open !== undefined) throw failure(open[0]!, 'this MULTI has no EXEC');
  return units;
}

function receiversOf(unit: readonly Step[], servers: readonly Server[]): readonly Server[] {
  const first = unit.find(({ slots }) => slots.length > 0);
  if (first === undefined) return servers;
  const slot = first.slots[0]!;
  const owner = servers.find(({ routes }) => routes!.isMine(slot));
  if (owner === undefined) throw failure(first, `no master owns hash slot ${slot}`);
  for (const step of unit.slice(1, -1)) {
    if (step.slots.some((other) => other !== slot))
      throw failure(step, "CROSSSLOT the keys of a transaction don't hash to the same slot");
    if (step.isForAll && servers.length > 1)
      throw failure(step, 'this command is for every master, but its transaction runs on one');
  }
  return [owner];
}

/** @returns the replies, up to a step that gets none. A string takes its place, and gives the reason. */
async function send(server: Server, steps: readonly Step[]): Promise<(TypedReply | string)[]> {
  const { client, near } = connectInProcess(server, IN_PROCESS, server.acl.superuser);
  const link = new Link(near);
  const replies: (TypedReply | string)[] = [];
  const add = (reply: TypedReply | string) => replies.push(reply);
  for (const { words } of steps) link.request(words).then(add, ({ message }) => add(message));
  await until(() => {
    const isNext = client?.totalRequests === replies.length + 1;
    const reason = isNext ? reasonToGiveUp(server, client) : undefined;
    if (reason !== undefined) add(reason);
    return reason === undefined && replies.length < steps.length ? 'loading' : undefined;
  }, Number.POSITIVE_INFINITY);
  client?.close(false);
  link.close();
  return replies;
}

function reasonToGiveUp({ scripting }: Server, { blockedBy }: Client): string | undefined {
  if (blockedBy?.kind === 'keys' || blockedBy?.kind === 'wait')
    return 'the command blocks, and no other client is there to unblock it';
  return scripting.isAnswering ? 'the script has exceeded busy-reply-threshold' : undefined;
}

function checkReplies(steps: readonly Step[], replies: readonly (TypedReply | string)[]): void {
  for (const [i, reply] of replies.entries()) {
    const step = steps[i]!;
    if (typeof reply === 'string') throw failure(step, reply);
    if (step.name === 'exec' && reply.type === 'null')
      throw failure(step, 'the transaction was aborted, because a watched key has changed');
    if (step.name === 'exec' && 'items' in reply)
      checkReplies(steps.slice(i - reply.items.length, i), reply.items);
    const error = ('items' in reply ? reply.items : [reply]).find(({ type }) => type === 'error');
    if (error?.type === 'error') throw failure(step, String(error.bytes));
  }
}
