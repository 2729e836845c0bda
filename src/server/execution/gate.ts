/**
 * The gate: what a command must pass before it runs, in Redis's order.
 *
 * On the common path the server's and the client's gate bits are all zero, and the executor only
 * checks that the command is known and has the right number of arguments. Every feature that may
 * refuse or delay commands sets a bit while it has reason to, and adds one named check here.
 */

import type { Args } from '../../resp/args.js';
import { LOADING, wrongArity } from '../../resp/errors.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { untilNul } from '../../text/c-string.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import { type Command, CommandBit } from '../api/command-table.js';
import type { Client } from '../clients/client.js';
import { SLOT_HELD, type SlotRouter } from './slot-router.js';

/** Why commands of any client must pass the checks: bits of the server's gate. */
export const ServerGate = {
  /** Some commands have to wait, or all (blocking/pauses.ts). */
  Paused: 1 << 0,
  /** Clients wait for keys: each command may make some ready. */
  KeysAwaited: 1 << 1,
  /** Clients are told of each command (MONITOR). */
  Monitored: 1 << 2,
  /** Too many keys are remembered for clients that track: some must go first. */
  TrackingFull: 1 << 3,
  /** There is a memory limit: keys may have to be evicted first (eviction.ts). */
  MemoryLimited: 1 << 4,
  /** Data are being loaded: most commands are refused. */
  Loading: 1 << 5,
  /** What is written can't be kept on disk: writes are refused (disk-errors.ts). */
  DiskFailing: 1 << 6,
  /** A script runs long: nothing else may run but what can end it. */
  Scripting: 1 << 7,
  /** A snapshot is running: writers of large values wait for it (snapshot-wait.ts). */
  Saving: 1 << 8,
  /** A session of HOTKEYS is on: what commands take is noted by key (hot-keys.ts). */
  HotKeys: 1 << 9,
  /** Fewer replicas are there than writes need (`min-replicas-to-write`). */
  FewReplicas: 1 << 10,
  /** Data are loaded that are to take the place of those that are served: nothing may disturb that. */
  LoadingBeside: 1 << 11,
  /** The server is a replica whose data are old, or not there yet: most commands may be refused. */
  Stale: 1 << 12,
  /** A test records requests, or has them fail or hang (`CommandProcessor.interceptor`). */
  Intercepted: 1 << 13,
  /** The sizes of requests and replies are noted (observability/traffic.ts). */
  Measured: 1 << 14,
  /** V8's heap may be near its limit (memory/heap-guard.ts). */
  HeapLimited: 1 << 15,
} as const;

/** The server's gate: which of these bits are set. */
export class Gate {
  bits = 0;

  /** @param bit of ServerGate */
  has(bit: number): boolean {
    return (this.bits & bit) !== 0;
  }

  set(bit: number, isSet: boolean): void {
    if (isSet) this.bits |= bit;
    else this.bits &= ~bit;
  }
}

export type Verdict = 'run' | 'rejected' | 'postponed' | 'preparing';

/** Whom the checks ask. */
export interface GateParts {
  readonly acl: PermissionGate;
  /** Undefined: the server is no node of a cluster. */
  readonly router: SlotRouter | undefined;
  readonly memory: MemoryGate;
  readonly heap: HeapGate;
  readonly disk: DiskGate;
  readonly scripts: ScriptGate;
  readonly pauses: PauseGate;
  readonly replica: ReplicaGate;
}

/** What clients of a replica may do. */
export interface ReplicaGate {
  /** Whether they may only read. Commands that write are guarded then (CommandTable.guard). */
  readonly isReadonly: boolean;
  /** The error that sends a client to the master; undefined: it is not yet sure who that is. */
  readonly redirection: string | undefined;
  /**
   * While ServerGate.Stale is set: the error for a command with these bits that is not flagged to run all the
   * same; undefined: it may run.
   */
  staleRefusal(bits: number): string | undefined;
}

/** Asked while ServerGate.Paused is set. */
export interface PauseGate {
  /** Whether a command with these bits has to wait. */
  holds(bits: number): boolean;
}

/** Scripts that run long, and what a script says of itself. */
export interface ScriptGate {
  /** Whether a script was left to be gone on with. */
  readonly isSuspended: boolean;
  /** Whether it runs for so long that others are answered with an error, and wait no more. */
  readonly isAnswering: boolean;
  /** That error. */
  readonly busyError: string | undefined;
  /** Bits of a command of RUNS_SCRIPT, as its script makes them. */
  bitsOf(command: Command, args: Args): number;
}

/** Asked before each write (and PING). */
export interface DiskGate {
  /** The error, while what is written can't be kept. */
  readonly refusal: string | undefined;
}

/** Asked before each command while there is a limit: whether there is memory for it. */
export interface MemoryGate {
  /** Makes room, as far as that is possible. */
  evictIfNeeded(): void;
  readonly isOutOfMemory: boolean;
}

/** Asked while ServerGate.HeapLimited is set. Each answers with the error, or undefined. */
export interface HeapGate {
  /** Makes room first, as far as that is possible. @param needsMemory as for `maxmemory` */
  refusal(command: Command, args: Args, needsMemory: boolean): string | undefined;
  /** For a command of a script or transaction that is under way. */
  nestedRefusal(command: Command): string | undefined;
  /** For the first write of a script. */
  readonly writeRefusal: string | undefined;
}

/** Asked only of clients whose user may not do everything. */
export interface PermissionGate {
  /** @returns the error; undefined if the client may run this */
  refusal(client: Client, command: Command, args: Args): string | undefined;
}

/** Commands that a client may use that listens to something, in RESP2. */
const WHILE_SUBSCRIBED = new Set([
  'ping',
  'subscribe',
  'ssubscribe',
  'unsubscribe',
  'sunsubscribe',
  'psubscribe',
  'punsubscribe',
  'quit',
  'reset',
]);

/** What these do is up to their scripts. */
const RUNS_SCRIPT = new Set(['eval', 'evalsha', 'eval_ro', 'evalsha_ro', 'fcall', 'fcall_ro']);

const NOT_FOR_REPLICAS = "ERR Replica can't interact with the keyspace";
const TOUCHES_DATA = CommandBit.Write | CommandBit.Readonly | CommandBit.MayReplicate;
const NOT_IN_TRANSACTION = 'ERR Command not allowed inside a transaction';
export const OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";
/** What writes are refused with while there are too few replicas. */
export const NO_REPLICAS = 'NOREPLICAS Not enough good replicas to write.';
/** What writes are refused with on a replica. */
export const READ_ONLY = "READONLY You can't write against a read only replica.";
const ENDS_TRANSACTION = new Set(['exec', 'discard', 'quit', 'reset']);
const NO_AUTH = 'NOAUTH Authentication required.';
/** Redis shows so much of the arguments of an unknown command. */
const UNKNOWN_ARGS_SHOWN = 128;

/** The error for a name that is no command. */
export function unknownCommand(args: Args): string {
  let shown = '';
  for (let i = 1; i < args.count && shown.length < UNKNOWN_ARGS_SHOWN; i++) {
    shown += `'${untilNul(args.text(i)).slice(0, UNKNOWN_ARGS_SHOWN - shown.length)}' `;
  }
  const name = untilNul(args.text(0)).slice(0, UNKNOWN_ARGS_SHOWN);
  return `ERR unknown command '${name}', with args beginning with: ${shown}`;
}

/** The error for a command that is refused: EXEC says that its transaction is gone with it. */
function refusal(command: Command, error: string): string {
  if (command.fullName !== 'exec') return error;
  return `EXECABORT Transaction discarded because of: ${error.replace(/^ERR /, '')}`;
}

/** Whether the number of arguments is right; writes the error if not. */
export function checkArity(command: Command, args: Args, reply: ReplyWriter): boolean {
  if (args.count >= command.minArgs && args.count <= command.maxArgs) return true;
  const { fullName, spec } = command;
  const name = spec.module?.hasCapitalNames ? fullName.toUpperCase() : fullName;
  reply.error(refusal(command, wrongArity(name).text));
  return false;
}

/**
 * All checks beyond name and arity that the gate's bits ask for. Writes the error if rejected.
 * @param gate the server's bits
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
  if (!checkPermitted(parts, client, command, args, reply)) return 'rejected';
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
    if (!checkDisk(parts, command, bits, reply)) return 'rejected';
  }
  if ((gate & ServerGate.FewReplicas) !== 0) {
    if (!checkReplicas(command, bits, reply)) return 'rejected';
  }
  if (!checkWritable(parts, command, bits, reply)) return 'rejected';
  if (!checkSubscribed(client, command, reply)) return 'rejected';
  if ((gate & ServerGate.Stale) !== 0) {
    if (!checkFresh(parts, client, command, bits, reply)) return 'rejected';
  }
  if ((gate & ServerGate.Loading) !== 0) {
    if (!checkLoaded(client, command, reply)) return 'rejected';
  }
  if ((gate & ServerGate.LoadingBeside) !== 0) {
    if (!checkUndisturbed(client, command, reply)) return 'rejected';
  }
  if (isScripting && !checkNotBusy(parts, command, reply)) return 'rejected';
  if (!checkNotReplica(client, command, bits, reply)) return 'rejected';
  const isReplica = (client.flags & ClientFlag.Replica) !== 0;
  if ((gate & ServerGate.Paused) !== 0 && !isReplica && parts.pauses.holds(bits)) {
    return 'postponed';
  }
  return 'run';
}

/** Until a script is said to run long, others' commands wait for it, but for what may end it. */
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

/** Some commands make no sense inside of a transaction. */
function checkMulti(client: Client, command: Command, reply: ReplyWriter): boolean {
  if (client.transaction === undefined || (command.bits & CommandBit.NoMulti) === 0) return true;
  reply.error(NOT_IN_TRANSACTION);
  return false;
}

/** ACL: its user may run the command, and use the keys and channels among the arguments. */
function checkPermitted(
  { acl }: GateParts,
  client: Client,
  command: Command,
  args: Args,
  reply: ReplyWriter,
): boolean {
  if ((client.gate & ClientGate.Restricted) === 0) return true;
  const error = acl.refusal(client, command, args);
  if (error === undefined) return true;
  reply.error(refusal(command, error));
  return false;
}

/** Cluster: its keys are here. EXEC answers with the redirection itself, so that clients follow it. */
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
  // Who waits for keys can't wait for something else as well.
  if (error === SLOT_HELD && client.blockedBy === undefined) return 'postponed';
  reply.error(error);
  return 'rejected';
}

/** CLIENT CAPA redirect: a replica sends writers to its master, and readers who have not said READONLY. */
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

/** Memory: what may need more of it is refused while there is none left, and nothing to evict. */
function checkMemory(
  { memory }: GateParts,
  client: Client,
  command: Command,
  bits: number,
  reply: ReplyWriter,
): boolean {
  memory.evictIfNeeded();
  if (!memory.isOutOfMemory || !needsMemory(client, command, bits)) return true;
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
  // What is queued takes memory, too.
  const isQueued = client.transaction !== undefined && !ENDS_TRANSACTION.has(command.fullName);
  return isQueued || (bits & CommandBit.DenyOom) !== 0;
}

/** Disk: nothing is changed that can't be kept; PING tells whoever watches over the server. */
function checkDisk(
  { disk }: GateParts,
  command: Command,
  bits: number,
  reply: ReplyWriter,
): boolean {
  if (disk.refusal === undefined) return true;
  const isWrite = (bits & CommandBit.Write) !== 0;
  if (!isWrite && command.fullName !== 'ping') return true;
  reply.error(refusal(command, disk.refusal));
  return false;
}

function checkReplicas(command: Command, bits: number, reply: ReplyWriter): boolean {
  if ((bits & CommandBit.Write) === 0) return true;
  reply.error(refusal(command, NO_REPLICAS));
  return false;
}

/** A replica has its data from its master alone. */
function checkWritable(
  { replica }: GateParts,
  command: Command,
  bits: number,
  reply: ReplyWriter,
): boolean {
  if ((bits & CommandBit.Write) === 0 || !replica.isReadonly) return true;
  reply.error(refusal(command, READ_ONLY));
  return false;
}

/** A replica may have no data, or some that are too old to be served. */
function checkFresh(
  { replica }: GateParts,
  client: Client,
  command: Command,
  bits: number,
  reply: ReplyWriter,
): boolean {
  if (hasThroughout(client, command, CommandBit.Stale, bits)) return true;
  const error = replica.staleRefusal(bits);
  if (error === undefined) return true;
  reply.error(refusal(command, error));
  return false;
}

/** In RESP2, a client that listens could not tell a message from a reply: most have to wait. */
function checkSubscribed(client: Client, command: Command, reply: ReplyWriter): boolean {
  if ((client.gate & ClientGate.Subscribed) === 0 || client.resp !== 2) return true;
  if (WHILE_SUBSCRIBED.has(command.fullName)) return true;
  const error =
    `ERR Can't execute '${command.fullName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / ` +
    'QUIT / RESET are allowed in this context';
  reply.error(refusal(command, error));
  return false;
}

/** While data are loaded, only commands run that need none. */
function checkLoaded(client: Client, command: Command, reply: ReplyWriter): boolean {
  if (hasThroughout(client, command, CommandBit.Loading, command.bits)) return true;
  reply.error(refusal(command, LOADING));
  return false;
}

/** Whether a command with these bits has this one; EXEC has it if all that it would run has it, too. */
function hasThroughout(
  { transaction }: Client,
  command: Command,
  bit: number,
  bits: number,
): boolean {
  const isExec = transaction !== undefined && command.fullName === 'exec';
  return ((isExec ? command.bits & transaction.commonBits : bits) & bit) !== 0;
}

/** While other data are loaded beside those that are served, all but a few commands run. */
function checkUndisturbed(client: Client, command: Command, reply: ReplyWriter): boolean {
  let { bits } = command;
  if (command.fullName === 'exec') bits |= client.transaction?.bits ?? 0;
  if ((bits & CommandBit.NoAsyncLoading) === 0) return true;
  reply.error(refusal(command, LOADING));
  return false;
}

/** While a script runs long, only what may end it. */
function checkNotBusy({ scripts }: GateParts, command: Command, reply: ReplyWriter): boolean {
  const error = scripts.busyError;
  if (error === undefined || (command.bits & CommandBit.AllowBusy) !== 0) return true;
  reply.error(refusal(command, error));
  return false;
}

/** Replicas, and monitors, which are a kind of them, have no business with the data. */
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

/** A command's bits; EXEC's are those of all that it runs. */
function bitsOf(parts: GateParts, { transaction }: Client, command: Command, args: Args): number {
  if (transaction === undefined || command.fullName !== 'exec') {
    return ownBitsOf(parts, command, args);
  }
  return command.bits | transaction.bits;
}

/** A command's bits, or those that its script has. */
export function ownBitsOf({ scripts }: GateParts, command: Command, args: Args): number {
  return runsScript(command) ? scripts.bitsOf(command, args) : command.bits;
}

/** Whether it writes, or may, for it runs a script. */
export function mayWrite(command: Command): boolean {
  return (command.bits & CommandBit.Write) !== 0 || runsScript(command);
}

function runsScript({ bits, fullName }: Command): boolean {
  return (bits & CommandBit.Noscript) !== 0 && RUNS_SCRIPT.has(fullName);
}
