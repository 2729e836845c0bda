/**
 * The gate: the checks that a command must pass before it runs, in the order of Redis's
 * processCommand (authentication, ACL, cluster redirection, maxmemory, disk errors, replica state,
 * loading, busy script, CLIENT PAUSE).
 *
 * On the fast path the gate bits of both the server and the client are zero, and the executor only
 * checks that the command exists and has the right arity. Each feature that can reject or postpone
 * commands sets a bit while it is active, and adds one named check here.
 */

import type { Args } from '../../resp/args.js';
import { execAborted, LOADING, NOT_IN_TRANSACTION, wrongArity } from '../../resp/errors.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { untilNul } from '../../text/c-string.js';
import type { Call } from '../api/call.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import { type Command, CommandBit, fitsArity } from '../api/command-table.js';
import { RUNS_SCRIPT, Trait } from '../api/traits.js';
import type { Client } from '../clients/client.js';
import { SLOT_HELD, type SlotRouter } from './slot-router.js';

/** The server's gate bits: conditions that send every client's commands through the checks. */
export const ServerGate = {
  /** Writes, or all commands, are paused (blocking/pauses.ts). */
  Paused: 1 << 0,
  /** Clients are blocked on keys, and any command may make a key ready. */
  KeysAwaited: 1 << 1,
  /** At least one client is in MONITOR mode. */
  Monitored: 1 << 2,
  /** The client tracking table is over its limit; some keys must be invalidated first. */
  TrackingFull: 1 << 3,
  /** Memory is over `maxmemory`, so keys must be evicted first (eviction.ts). */
  MemoryLimited: 1 << 4,
  /** The dataset is loading; most commands are rejected. */
  Loading: 1 << 5,
  /** Persistence is failing; writes are rejected (disk-errors.ts). */
  DiskFailing: 1 << 6,
  /** A long script is running; only commands that can stop it may run. */
  Scripting: 1 << 7,
  /** A snapshot is running; writes to large values wait for it (snapshot-wait.ts). */
  Saving: 1 << 8,
  /** A HOTKEYS session is recording the cost of commands per key (hot-keys.ts). */
  HotKeys: 1 << 9,
  /** There are fewer good replicas than `min-replicas-to-write`. */
  FewReplicas: 1 << 10,
  /** Async loading: the old dataset is served while its replacement loads. */
  AsyncLoading: 1 << 11,
  /** The server is a replica with stale data or none yet; most commands may be rejected. */
  Stale: 1 << 12,
  /** A test records requests, or makes them fail or wait (`CommandProcessor.interceptor`). */
  Intercepted: 1 << 13,
  /** Request and reply sizes are being recorded (observability/traffic.ts). */
  Measured: 1 << 14,
  /** V8's heap may be near its limit (memory/heap-guard.ts). */
  HeapLimited: 1 << 15,
  /** Too many keys wait to be indexed; a write must first index some (api/module.ts). */
  Backlogged: 1 << 16,
  /** Commands are checked for use in a cluster (observability/cluster-compatibility.ts). */
  ClusterChecked: 1 << 17,
  /** The keys of a flush are still being freed, and large writes wait for that (memory-limit.ts). */
  FreeingFlush: 1 << 18,
  /** The server is the master of a synchronous group (replication/group/data-commands.ts). */
  Grouped: 1 << 19,
} as const;

/** The ServerGate bits that are currently set. */
export class Gate {
  bits = 0;

  /** @param bit a ServerGate bit */
  has(bit: number): boolean {
    return (this.bits & bit) !== 0;
  }

  set(bit: number, isSet: boolean): void {
    if (isSet) this.bits |= bit;
    else this.bits &= ~bit;
  }
}

export type Verdict = 'run' | 'rejected' | 'postponed' | 'preparing';

/** The components that the checks consult. */
export interface GateParts {
  readonly acl: PermissionGate;
  /** Undefined outside cluster mode. */
  readonly router: SlotRouter | undefined;
  readonly memory: MemoryGate;
  readonly heap: HeapGate;
  readonly disk: DiskGate;
  readonly scripts: ScriptGate;
  readonly pauses: PauseGate;
  readonly replica: ReplicaGate;
  /** Defined while ServerGate.Grouped is set. */
  readonly group: GroupGate | undefined;
  /** Whether subscribing fails above `maxmemory`, as in Redis 8. */
  limitsSubscriptions(): boolean;
  /** Whether queuing any command in a transaction does, as in an emulated Redis before 7.4. */
  limitsQueuing(): boolean;
  /** Gives an error in the words of the server that `emulate` names, if any. */
  readonly reword?: ((error: string, client: Client, args: Args) => string) | undefined;
}

/** Restrictions on the clients of a replica. */
export interface ReplicaGate {
  /**
   * Whether the replica is read-only. If so, write commands take the slow path
   * (CommandTable.guard).
   */
  readonly isReadonly: boolean;
  /**
   * The error that redirects a client to the master; undefined while the master is not yet certain.
   */
  readonly redirection: string | undefined;
  /**
   * Called while ServerGate.Stale is set, for a command without the `stale` flag.
   * @returns the error for a command with these bits, or undefined if it may run
   */
  staleRefusal(bits: number): string | undefined;
  /** Whether the client is the master of this replica's synchronous group, and needs its data. */
  servesFetch(client: Client): boolean;
}

/** Consulted while ServerGate.Grouped is set. */
export interface GroupGate {
  /** Takes the place of a replica's READONLY error. */
  refusal(client: Client, command: Command): string | undefined;
  /** The last check. After 'run', the client's output may be held. */
  admit(client: Client, command: Command, args: Args): 'run' | 'postponed' | { error: string };
}

/** Consulted while ServerGate.Paused is set. */
export interface PauseGate {
  /** Whether a command with these bits must be postponed. */
  holds(bits: number): boolean;
}

/** The state of a long-running script, and the flags that scripts declare. */
export interface ScriptGate {
  /** Whether a script is suspended between time slices. */
  readonly isSuspended: boolean;
  /** Whether the script has run so long that other clients get a BUSY error instead of waiting. */
  readonly isAnswering: boolean;
  /** The BUSY error. */
  readonly busyError: string | undefined;
  /** The bits of a RUNS_SCRIPT command, adjusted for the flags of its script. */
  bitsOf(command: Command, args: Args): number;
}

/** Consulted before each write and PING. */
export interface DiskGate {
  /** The error to reply with while persistence is failing. */
  readonly refusal: string | undefined;
}

/** Consulted before each command while ServerGate.MemoryLimited is set. */
export interface MemoryGate {
  /** Gets below the limit, if possible (memory/memory-limit.ts). */
  makeRoom(): void;
  /** While ServerGate.FreeingFlush is set. @returns whether a write of this size must be retried */
  waitsForFlush(requestBytes: number): boolean;
  readonly isOutOfMemory: boolean;
}

/** Consulted while ServerGate.HeapLimited is set. Each member gives an error, or undefined. */
export interface HeapGate {
  /** Tries to free memory first. @param needsMemory whether the command is queued or `denyoom` */
  refusal(command: Command, args: Args, needsMemory: boolean): string | undefined;
  /** For a command inside a running script or transaction. */
  nestedRefusal(command: Command): string | undefined;
  /** For the first write of a script. */
  readonly writeRefusal: string | undefined;
}

/** Consulted only for clients whose ACL user is restricted. */
export interface PermissionGate {
  /** @returns the error, or undefined if the client may run the command */
  refusal(client: Client, command: Command, args: Args): string | undefined;
}

const NOT_FOR_REPLICAS = "ERR Replica can't interact with the keyspace";
const TOUCHES_DATA = CommandBit.Write | CommandBit.Readonly | CommandBit.MayReplicate;
export const OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";
/** The error for writes while there are too few good replicas. */
export const NO_REPLICAS = 'NOREPLICAS Not enough good replicas to write.';
/** The error for writes on a read-only replica. */
export const READ_ONLY = "READONLY You can't write against a read only replica.";
const NO_AUTH = 'NOAUTH Authentication required.';
/** The number of argument bytes that Redis quotes in the unknown-command error. */
const UNKNOWN_ARGS_SHOWN = 128;

/** Builds the unknown-command error. */
export function unknownCommand(args: Args, quote = "'", separator = ' '): string {
  let shown = '';
  for (let i = 1; i < args.count && shown.length < UNKNOWN_ARGS_SHOWN; i++) {
    const word = untilNul(args.text(i)).slice(0, UNKNOWN_ARGS_SHOWN - shown.length);
    shown += quote + word + quote + separator;
  }
  const name = untilNul(args.text(0)).slice(0, UNKNOWN_ARGS_SHOWN);
  return `ERR unknown command ${quote}${name}${quote}, with args beginning with: ${shown}`;
}

/** The error for a rejected command. For EXEC it is wrapped in EXECABORT. */
function refusal(command: Command, error: string): string {
  return command.has(Trait.RunsTransaction) ? execAborted(error) : error;
}

/** Checks a restricted command against the server that `emulate` names, and writes the error. */
export function checkEmulated({ args, client, reply, server }: Call, command: Command): boolean {
  const emulation = server.emulation!;
  let error = emulation.refusal(client, command, args);
  if (command.parent && !command.spec.module && !fitsArity(command, args))
    error ??= emulation.reworded(wrongArity(command.fullName).text, args);
  if (error !== undefined) reply.error(refusal(command, error));
  return error === undefined;
}

/** Checks the number of arguments, and writes the error if it is wrong. */
export function checkArity(command: Command, args: Args, reply: ReplyWriter): boolean {
  if (fitsArity(command, args)) return true;
  const { fullName, spec } = command;
  const name = spec.module?.hasCapitalNames ? fullName.toUpperCase() : fullName;
  reply.error(refusal(command, wrongArity(name).text));
  return false;
}

/**
 * Runs every check, other than name and arity, that the gate bits call for. Writes the error if the
 * command is rejected.
 * @param gate the server's gate bits
 */
export function passGate(
  parts: GateParts,
  gate: number,
  client: Client,
  command: Command,
  args: Args,
  reply: ReplyWriter,
): Verdict {
  const isScripting = (gate & ServerGate.Scripting) !== 0;
  if (isScripting && waitsForScript(parts, command)) return 'postponed';
  const bits = bitsOf(parts, client, command, args);
  if (!checkAuthenticated(client, command, reply)) return 'rejected';
  if (!checkMulti(client, command, reply)) return 'rejected';
  if ((client.gate & ClientGate.Restricted) !== 0) {
    const error = parts.acl.refusal(client, command, args);
    if (error !== undefined) return reject(parts, client, command, args, error, reply);
  }
  const routed =
    (client.gate & ClientGate.Redirected) === 0
      ? checkSlot(parts, client, command, args, bits, reply)
      : checkRedirect(parts, client, bits, reply);
  if (routed !== 'run') return routed;
  if ((gate & ServerGate.MemoryLimited) !== 0) {
    if (!checkMemory(parts, client, command, bits, reply)) return 'rejected';
  }
  if ((gate & ServerGate.HeapLimited) !== 0) {
    if (!checkHeap(parts, client, command, args, bits, reply)) return 'rejected';
  }
  if ((gate & ServerGate.DiskFailing) !== 0) {
    const error = diskError(parts, command, bits);
    if (error !== undefined) return reject(parts, client, command, args, error, reply);
  }
  if ((gate & ServerGate.FewReplicas) !== 0) {
    if (!checkReplicas(command, bits, reply)) return 'rejected';
  }
  const group = (gate & ServerGate.Grouped) === 0 ? undefined : parts.group;
  if (!checkWritable(parts, group, client, command, bits, reply)) return 'rejected';
  if (!checkSubscribed(client, command, reply)) return 'rejected';
  if ((gate & ServerGate.Stale) !== 0) {
    if (!checkStale(parts, client, command, bits, reply)) return 'rejected';
  }
  if ((gate & ServerGate.Loading) !== 0) {
    if (!runsWhileLoading(client, command, bits))
      return reject(parts, client, command, args, LOADING, reply);
  }
  if ((gate & ServerGate.AsyncLoading) !== 0) {
    if (!runsWhileAsyncLoading(client, command))
      return reject(parts, client, command, args, LOADING, reply);
  }
  const busy = isScripting ? busyError(parts, command) : undefined;
  if (busy !== undefined) return reject(parts, client, command, args, busy, reply);
  if (!checkNotReplica(client, command, bits, reply)) return 'rejected';
  const isReplica = (client.flags & ClientFlag.Replica) !== 0;
  if ((gate & ServerGate.Paused) !== 0 && !isReplica && parts.pauses.holds(bits)) {
    return 'postponed';
  }
  const verdict = group?.admit(client, command, args) ?? 'run';
  if (typeof verdict === 'string') return verdict;
  return reject(parts, client, command, args, verdict.error, reply);
}

/** Writes an error that an emulated server may word differently. */
function reject(
  { reword }: GateParts,
  client: Client,
  command: Command,
  args: Args,
  error: string,
  reply: ReplyWriter,
): Verdict {
  reply.error(refusal(command, reword?.(error, client, args) ?? error));
  return 'rejected';
}

/** Until a script counts as busy, other commands wait for it, except those flagged `allow_busy`. */
function waitsForScript({ scripts }: GateParts, command: Command): boolean {
  if (!scripts.isSuspended || scripts.isAnswering) return false;
  return (command.bits & CommandBit.AllowBusy) === 0;
}

function checkAuthenticated(client: Client, command: Command, reply: ReplyWriter): boolean {
  if ((client.gate & ClientGate.NeedsAuth) === 0) return true;
  if ((command.bits & CommandBit.NoAuth) !== 0) return true;
  reply.error(refusal(command, NO_AUTH));
  return false;
}

/** Rejects `no_multi` commands inside a transaction. */
function checkMulti(client: Client, command: Command, reply: ReplyWriter): boolean {
  if (client.transaction === undefined || (command.bits & CommandBit.NoMulti) === 0) return true;
  reply.error(NOT_IN_TRANSACTION.text);
  return false;
}

/**
 * Cluster: this node must serve the keys. EXEC gets the bare redirection, so that clients follow
 * it.
 */
function checkSlot(
  { router }: GateParts,
  client: Client,
  command: Command,
  args: Args,
  bits: number,
  reply: ReplyWriter,
): Verdict {
  const error = router?.route(client, command, args, bits);
  if (error === undefined) return 'run';
  // A client that is already blocked on keys cannot also be postponed.
  if (error === SLOT_HELD && client.blockedBy === undefined) return 'postponed';
  reply.error(error);
  return 'rejected';
}

/**
 * CLIENT CAPA redirect: a replica redirects writes to its master, and also reads without READONLY.
 */
function checkRedirect(
  { replica }: GateParts,
  client: Client,
  bits: number,
  reply: ReplyWriter,
): Verdict {
  const reads = (client.flags & ClientFlag.Readonly) === 0 ? CommandBit.Readonly : 0;
  if ((bits & (CommandBit.Write | reads)) === 0) return 'run';
  const { redirection } = replica;
  if (redirection === undefined) return 'postponed';
  reply.error(redirection);
  return 'rejected';
}

/** Makes room; if still over `maxmemory`, rejects commands that may allocate. */
function checkMemory(
  parts: GateParts,
  client: Client,
  command: Command,
  bits: number,
  reply: ReplyWriter,
): boolean {
  const { memory } = parts;
  memory.makeRoom();
  if (!memory.isOutOfMemory) return true;
  const isLimited =
    (command.spec.channels?.use === 'subscribe' && parts.limitsSubscriptions()) ||
    (isQueued(client, command) && parts.limitsQueuing());
  if (!isLimited && (bits & CommandBit.DenyOom) === 0) return true;
  reply.error(refusal(command, OUT_OF_MEMORY));
  return false;
}

function checkHeap(
  { heap }: GateParts,
  client: Client,
  command: Command,
  args: Args,
  bits: number,
  reply: ReplyWriter,
): boolean {
  const error = heap.refusal(command, args, needsMemory(client, command, bits));
  if (error === undefined) return true;
  reply.error(refusal(command, error));
  return false;
}

function needsMemory(client: Client, command: Command, bits: number): boolean {
  // Queuing a command in a transaction also takes memory.
  return isQueued(client, command) || (bits & CommandBit.DenyOom) !== 0;
}

function isQueued(client: Client, command: Command): boolean {
  return client.transaction !== undefined && !command.has(Trait.EndsTransaction);
}

/** Rejects writes while persistence is failing, and PING too, so that health checks notice. */
function diskError({ disk }: GateParts, command: Command, bits: number): string | undefined {
  const isWrite = (bits & CommandBit.Write) !== 0;
  return isWrite || command.has(Trait.HealthCheck) ? disk.refusal : undefined;
}

function checkReplicas(command: Command, bits: number, reply: ReplyWriter): boolean {
  if ((bits & CommandBit.Write) === 0) return true;
  reply.error(refusal(command, NO_REPLICAS));
  return false;
}

/** A read-only replica accepts writes only from its master. A group's master without a term postpones them. */
function checkWritable(
  { replica }: GateParts,
  group: GroupGate | undefined,
  client: Client,
  command: Command,
  bits: number,
  reply: ReplyWriter,
): boolean {
  let error = group?.refusal(client, command);
  if (group === undefined && (bits & CommandBit.Write) !== 0 && replica.isReadonly)
    error = READ_ONLY;
  if (error !== undefined) reply.error(refusal(command, error));
  return error === undefined;
}

/** A replica may have no data yet, or data too stale to serve. */
function checkStale(
  { replica }: GateParts,
  client: Client,
  command: Command,
  bits: number,
  reply: ReplyWriter,
): boolean {
  if (hasThroughout(client, command, CommandBit.Stale, bits)) return true;
  const error = replica.staleRefusal(bits);
  if (error === undefined || replica.servesFetch(client)) return true;
  reply.error(refusal(command, error));
  return false;
}

/** A RESP2 subscriber cannot distinguish messages from replies, so most commands are rejected. */
function checkSubscribed(client: Client, command: Command, reply: ReplyWriter): boolean {
  if ((client.gate & ClientGate.Subscribed) === 0 || client.resp !== 2) return true;
  if (command.has(Trait.WhileSubscribed)) return true;
  const error =
    `ERR Can't execute '${command.fullName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / ` +
    'QUIT / RESET are allowed in this context';
  reply.error(refusal(command, error));
  return false;
}

/** While the dataset loads, only commands flagged `loading` run. */
function runsWhileLoading(client: Client, command: Command, bits: number): boolean {
  return hasThroughout(client, command, CommandBit.Loading, command.bits & bits);
}

/** Whether `bits` contains `bit`. For EXEC, every queued command must have the bit too. */
function hasThroughout(
  { transaction }: Client,
  command: Command,
  bit: number,
  bits: number,
): boolean {
  const isExec = transaction !== undefined && command.has(Trait.RunsTransaction);
  return ((isExec ? bits & transaction.commonBits : bits) & bit) !== 0;
}

/** During async loading, only commands flagged `no_async_loading` are rejected. */
function runsWhileAsyncLoading(client: Client, command: Command): boolean {
  let { bits } = command;
  if (command.has(Trait.RunsTransaction)) bits |= client.transaction?.bits ?? 0;
  return (bits & CommandBit.NoAsyncLoading) === 0;
}

/** While a script is busy, only commands flagged `allow_busy` run. */
function busyError({ scripts }: GateParts, command: Command): string | undefined {
  return (command.bits & CommandBit.AllowBusy) === 0 ? scripts.busyError : undefined;
}

/** Replica connections, which include monitors, may not access the keyspace. */
function checkNotReplica(
  client: Client,
  command: Command,
  bits: number,
  reply: ReplyWriter,
): boolean {
  if ((client.flags & ClientFlag.Replica) === 0) return true;
  if ((bits & TOUCHES_DATA) === 0) return true;
  reply.error(refusal(command, NOT_FOR_REPLICAS));
  return false;
}

/** A command's bits. For EXEC they include the bits of all queued commands. */
function bitsOf(parts: GateParts, { transaction }: Client, command: Command, args: Args): number {
  if (transaction === undefined || !command.has(Trait.RunsTransaction)) {
    return ownBitsOf(parts, command, args);
  }
  const bits = command.bits | transaction.bits;
  if (args.count === 1) return bits;
  // Conditions read the dataset.
  return (bits | CommandBit.Readonly) & ~(CommandBit.Loading | CommandBit.Stale);
}

/** A command's bits, adjusted for its script's flags if it runs a script. */
export function ownBitsOf({ scripts }: GateParts, command: Command, args: Args): number {
  return command.has(RUNS_SCRIPT) ? scripts.bitsOf(command, args) : command.bits;
}

/** Whether the command writes, or runs a script that might. */
export function mayWrite(command: Command): boolean {
  return (command.bits & CommandBit.Write) !== 0 || command.has(RUNS_SCRIPT);
}
