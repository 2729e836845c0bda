/**
 * Runs scripts and functions atomically: one at a time, with no other command in between.
 *
 *     EVAL ──start──> runs up to 5 ms ──done──> reply
 *                        │ suspended: the client blocks, the gate closes (ServerGate.Scripting)
 *                        ├─> next event-loop turn ─> 2 ms more ─> … ──done──> reply, the gate opens
 *                        └─> busy-reply-threshold exceeded: other clients get a BUSY error
 *
 * Time slicing keeps a script atomic however long it takes, and still lets it be killed. Until the
 * threshold is reached, other clients' commands wait, as in Redis, which does not even read them;
 * SCRIPT KILL and similar commands run immediately. A script's writes are propagated as one unit
 * when it finishes (effects replication).
 *
 * The clock is frozen for a script, so no key expires while it runs.
 *
 * A suspended script inside MULTI also suspends the rest of the transaction (Transactions.resume).
 *
 * The behaviour follows script.c and eval.c of Redis 7.2.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Execution, ScriptEngine } from '../../lua/host/engine.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Acl } from '../acl/acl.js';
import type { Call } from '../api/call.js';
import { type BlockReason, ClientFlag } from '../api/client.js';
import type { ClusterCompatibilityApi } from '../api/cluster/compatibility.js';
import type { Command } from '../api/command-table.js';
import type { EmulationApi } from '../api/emulation.js';
import type { PausesApi } from '../api/pauses.js';
import { PropagateTo, type PropagationApi } from '../api/propagation.js';
import type { RunningScript, ScriptingApi, ScriptKind } from '../api/scripting.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock/clock.js';
import type { CommandTable, RegisteredCommand } from '../command-table/command-table.js';
import type { Config } from '../config/config.js';
import { isMember } from '../config/types/group.js';
import { type Gate, type ScriptGate, ServerGate } from '../execution/gate.js';
import type { NestedCommands } from '../execution/nested-commands.js';
import type { ResumedCommand, ResumedCommands } from '../execution/resumed-commands.js';
import type { ServerLog } from '../log/log.js';
import type { Stats } from '../stats.js';
import type { DebugForks } from './debug-forks.js';
import { Debugging } from './debugging.js';
import type { Functions } from './functions.js';
import { type Runnable, Runnables, type RunnablesParts } from './runnables.js';
import { type ScriptCache, SHA1_LENGTH } from './script-cache.js';
import { FIRST_SLICE_US, ScriptCalls } from './script-calls.js';
import { allowsAnySlot, commandBitsOf, ScriptFlag } from './script-flags.js';
import type { ScriptSlots } from './script-slots.js';
import type { WriteRefusals } from './write-refusals.js';

/** The time slice of a script after its first suspension, in microseconds. */
const SLICE_US = 2000;
/** Index of the first key: it follows the command name, the script and numkeys. */
const FIRST_KEY = 3;

const NO_SCRIPT = new ReplyError('NOSCRIPT No matching script. Please use EVAL.');
const NOT_CACHED = new ReplyError('ERR Please use EVAL instead of EVALSHA for debugging');
const IN_PIPELINE = new ReplyError('ERR SCRIPT DEBUG must be called outside a pipeline');
const TOO_MANY_KEYS = new ReplyError("ERR Number of keys can't be greater than number of args");
const NEGATIVE_KEYS = new ReplyError("ERR Number of keys can't be negative");
const BAD_KEY_COUNT = new ReplyError('ERR Bad number of keys provided');
const NO_FUNCTION = new ReplyError('ERR Function not found');
const NESTED = new ReplyError('ERR A script is running already');
const NOT_IN_READ_ONLY = new ReplyError(
  'ERR Can not execute a script with write flag using *_ro command.',
);
const OUT_OF_MEMORY = new ReplyError(
  "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'",
);
const NOT_BUSY = new ReplyError('NOTBUSY No scripts in execution right now.');
const OF_MASTER = new ReplyError(
  'UNKILLABLE The busy script was sent by a master instance in the context of replication and ' +
    'cannot be killed.',
);
const HAS_WRITTEN = new ReplyError(
  'UNKILLABLE Sorry the script already executed write commands against the dataset. You can ' +
    'either wait the script termination or kill the server in a hard way using the SHUTDOWN ' +
    'NOSAVE command.',
);
const TOO_SLOW = 'Script killed: a synchronous call must end within busy-reply-threshold.';
const KILL_COMMAND = { script: 'SCRIPT KILL', function: 'FUNCTION KILL' } as const;

export interface ScriptingParts {
  readonly acl: Acl;
  readonly call: Call;
  readonly clock: ServerClock;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly emulation: EmulationApi | undefined;
  readonly engines: readonly ScriptEngine[];
  /** Forked debugging sessions; undefined if this server is itself the copy for one. */
  readonly forks: DebugForks | undefined;
  readonly gate: Gate;
  readonly nested: NestedCommands;
  readonly resumed: ResumedCommands;
  readonly log: ServerLog;
  /** The OOM error for `denyoom` commands, if the server is out of memory. */
  memoryRefusal(): string | undefined;
  heapRefusal: RunnablesParts['heapRefusal'];
  /** Called before a function runs, whose library may keep what it allocates. */
  onFunctionCall(): void;
  readonly pauses: PausesApi;
  readonly propagation: PropagationApi;
  readonly refusals: WriteRefusals;
  /** Undefined outside cluster mode. */
  readonly slots: ScriptSlots | undefined;
  readonly clusterCompatibility: ClusterCompatibilityApi;
  readonly stats: Stats;
  /** Schedules a callback for a later turn of the event loop. */
  defer(go: () => void): void;
  /** Feeds EVAL or FCALL to MONITOR clients early, so that it precedes the script's commands. */
  onMonitored(client: Client, args: Args): void;
  /** Called when a suspended script finishes, to resume the client's transaction if it has one. */
  onDone(client: Client): void;
}

/** The block reason of a client whose script is suspended. */
class ScriptWait implements BlockReason, ResumedCommand {
  readonly kind = 'script';
  /** The command's execution time so far, in microseconds. */
  usec = 0;

  constructor(
    readonly client: Client,
    readonly request: Args,
    readonly command: RegisteredCommand,
    /** Receives the client's input while its script is being debugged. */
    readonly onInput: ((bytes: Buffer) => void) | undefined,
    readonly onClose: (() => void) | undefined,
  ) {}

  get requestBytes(): number {
    return this.request.buf.length;
  }

  charge(usec: number): void {
    this.usec += usec;
  }
}

export class Scripting implements ScriptingApi, ScriptGate {
  readonly functions: Functions;
  readonly cache: ScriptCache;
  private readonly runnables: Runnables;
  private readonly debugging: Debugging;
  /** Whether a script from the AOF or a master is suspended and needs `resumeReplay`. */
  isReplayLeft = false;
  /** The client of the library's `call`. Its scripts cannot be suspended, since the caller waits. */
  synchronousClient: Client | undefined = undefined;
  readonly calls: ScriptCalls;

  // The running script.
  private execution: Execution | undefined = undefined;
  private kind: ScriptKind = 'script';
  private name = '';
  private database: Client['db'] | undefined = undefined;
  /** The script's start time, in Unix ms. */
  private startMs = DOUBLE_FIELD;
  /** Its approximate start time in monotonic microseconds; set when it is first suspended. */
  private beganUs = DOUBLE_FIELD;
  private frozen = DOUBLE_FIELD;
  private wait: ScriptWait | undefined = undefined;
  private isBusy = false;
  private isStopped = false;
  private readonly resume = () => this.resumeScript();

  constructor(private readonly parts: ScriptingParts) {
    const { clock, config, log } = parts;
    this.startMs = 0;
    this.beganUs = 0;
    this.frozen = 0;
    this.calls = new ScriptCalls({
      acl: parts.acl,
      commands: parts.commands,
      emulation: parts.emulation,
      nested: parts.nested,
      log,
      stats: parts.stats,
      refusals: parts.refusals,
      slots: parts.slots,
      checksArity: () => config.follows.luaAclArity,
      isInGroup: () => isMember(config.values),
      propagation: parts.propagation,
      micros: () => clock.micros(),
    });
    this.runnables = new Runnables({
      engines: parts.engines,
      log: (level, text) => this.calls.log(level, text),
      micros: () => clock.micros(),
      compresses: () => config.values.rdbcompression,
      heapRefusal: parts.heapRefusal,
    });
    this.debugging = new Debugging({
      calls: this.calls,
      clock,
      config,
      forks: parts.forks,
      log,
      resume: () => parts.defer(this.resume),
      endWith: (error) => this.endWith(error),
    });
    this.functions = this.runnables.functions;
    this.cache = this.runnables.cache;
    this.cache.keepsAll = parts.emulation?.scripts.keepsAll ?? false;
    config.follow(['maxmemory'], ({ maxmemory }) => this.cache.compiled.fit(Number(maxmemory)));
  }

  // ---- memory

  /** Releases the last script's inputs. Doing so after each run would slow down short scripts. */
  forgetLastRun(): void {
    if (this.execution !== undefined) return;
    this.calls.forget();
    for (const engine of this.parts.engines) engine.forgetLastRun?.();
  }

  /** Releases compiled code and the engines' caches. @returns whether there was any */
  dropCaches(): boolean {
    let hasDropped = this.cache.compiled.bytes > 0;
    this.cache.compiled.clear();
    for (const engine of this.parts.engines) if (engine.dropCaches?.()) hasDropped = true;
    return hasDropped;
  }

  // ---- EVAL, EVALSHA, FCALL

  runSource(isReadonly: boolean): void {
    const { call } = this.parts;
    this.feedMonitors(call);
    if ((call.client.flags & ClientFlag.ScriptDebug) !== 0 && call.canBlock) {
      this.debugSource(call, isReadonly);
      return;
    }
    const keyCount = keyCountOf(call.args, call.args.int(2));
    this.start(
      call,
      'script',
      this.runnables.ofSource(call.args.text(1), call.takesUpstashFlags),
      keyCount,
      isReadonly,
    );
  }

  runCached(isReadonly: boolean): void {
    const { call } = this.parts;
    this.feedMonitors(call);
    const { args, client } = call;
    if ((client.flags & ClientFlag.ScriptDebug) !== 0) throw NOT_CACHED;
    if (args.len(1) !== SHA1_LENGTH) throw NO_SCRIPT;
    const keyCount = keyCountOf(args, args.int(2));
    const script = this.runnables.ofSha(args.buf, args.off(1));
    if (script === undefined) throw NO_SCRIPT;
    this.start(call, 'script', script, keyCount, isReadonly);
  }

  runFunction(isReadonly: boolean): void {
    const { call } = this.parts;
    this.feedMonitors(call);
    const { args } = call;
    const entry = this.functions.find(args.text(1));
    if (entry === undefined) throw NO_FUNCTION;
    const keyCount = keyCountOf(args, args.int(2, BAD_KEY_COUNT));
    this.parts.onFunctionCall();
    this.start(call, 'function', entry, keyCount, isReadonly);
  }

  private feedMonitors({ args, client }: Call): void {
    if (!this.parts.gate.has(ServerGate.Monitored)) return;
    this.parts.onMonitored(client as Client, args);
  }

  // ---- debugging

  debug(mode: 'yes' | 'sync' | 'no'): void {
    const { client, reply } = this.parts.call;
    if (reply.size > 0 || client.output.bytes > 0) throw IN_PIPELINE;
    this.debugging.setMode(client, mode);
  }

  /** EVAL from a client in debug mode. @throws ReplyError */
  private debugSource(call: Call, isReadonly: boolean): void {
    const { debugging } = this;
    const client = call.client as Client;
    if (!debugging.begin(client, call.args)) return;
    try {
      const keyCount = keyCountOf(call.args, call.args.int(2));
      const runnable = debugging.runnable(this.runnables, call.args.text(1));
      this.start(call, 'script', runnable, keyCount, isReadonly);
    } catch (error) {
      debugging.end(client);
      throw error;
    }
  }

  /** Passes client input to the debugger of the suspended script. */
  private onDebuggerInput(bytes: Buffer): void {
    const { debugging, wait } = this;
    const { session } = debugging;
    if (session === undefined || wait === undefined) return;
    const { call, resumed } = this.parts;
    const work = () => this.calls.within(call, () => session.take(bytes));
    resumed.resume(wait, this.startMs, work);
  }

  /** Aborts the current script, even if it is stopped in the debugger. */
  private endWith(error: string): void {
    this.execution!.kill(error);
    const { session } = this.debugging;
    if (session?.isStopped !== true) return;
    session.isStopped = false;
    this.parts.defer(this.resume);
  }

  // ---- running

  private start(
    call: Call,
    kind: ScriptKind,
    { script, name, flags }: Runnable,
    keyCount: number,
    isReadonly: boolean,
  ): void {
    if (this.execution !== undefined) throw NESTED;
    const { calls } = this;
    calls.memoryRefusal = this.parts.memoryRefusal();
    const isDeclared = (flags & ScriptFlag.Undeclared) === 0;
    const client = call.client as Client;
    // A script from a master or the AOF has passed these checks before.
    if ((client.flags & ClientFlag.Master) === 0) {
      this.parts.slots?.begin(call.command, call.args, flags);
      const { clusterCompatibility } = this.parts;
      clusterCompatibility.beginScript(allowsAnySlot(flags));
      if ((flags & ScriptFlag.NoCluster) !== 0) clusterCompatibility.noteIncompatible();
      if (isDeclared) this.checkDeclared(flags, isReadonly);
      else this.checkFresh();
    }
    calls.begin(client, call.command.fullName);
    calls.isReadonly = isReadonly || (isDeclared && (flags & ScriptFlag.NoWrites) !== 0);
    calls.allowsOom = isDeclared && (flags & ScriptFlag.AllowOom) !== 0;
    this.kind = kind;
    this.name = name;
    this.database = client.db;
    this.startMs = call.now;
    this.frozen = 0;
    this.parts.propagation.begin();
    try {
      this.execution = script.start(calls, call.args, FIRST_KEY, keyCount);
      calls.sliceEndUs = 0;
      if (this.slice(call)) this.finish(call, client);
      else if (client === this.synchronousClient) this.runToEnd(call, client);
      else this.leave(call);
    } catch (error) {
      this.end(client);
      throw error;
    }
  }

  /** Nothing could send SCRIPT KILL meanwhile, so the script is killed at `busy-reply-threshold`. */
  private runToEnd(call: Call, client: Client): void {
    const { clock, config } = this.parts;
    const limitMs = config.values['busy-reply-threshold'] || Number.POSITIVE_INFINITY;
    this.calls.sliceEndUs = clock.micros() + limitMs * 1000;
    while (!this.slice(call)) if (this.calls.shouldYield()) this.execution!.kill(TOO_SLOW);
    this.finish(call, client);
  }

  /** Suspends a script that has not finished in its first time slice. */
  private leave(call: Call): void {
    if (call.isReplayed) {
      this.isReplayLeft = true;
      this.beganUs = this.parts.clock.micros() - FIRST_SLICE_US;
    } else this.suspend(call);
  }

  /** @throws ReplyError on a stale replica that refuses reads */
  private checkFresh(): void {
    const refusal = this.parts.refusals.ofAnyScript();
    if (refusal !== undefined) throw new ReplyError(refusal);
  }

  /** Checks declared flags against the server's state and the command. @throws ReplyError */
  private checkDeclared(flags: number, isReadonly: boolean): void {
    const { refusals } = this.parts;
    if ((flags & ScriptFlag.NoWrites) === 0) {
      const refusal = refusals.ofScript();
      if (refusal !== undefined) throw new ReplyError(refusal);
      if (isReadonly) throw NOT_IN_READ_ONLY;
      const alone = refusals.ofScriptMinReplicas();
      if (alone !== undefined) throw new ReplyError(alone);
    }
    const needsMemory = (flags & (ScriptFlag.AllowOom | ScriptFlag.NoWrites)) === 0;
    if (needsMemory && this.calls.memoryRefusal !== undefined) throw OUT_OF_MEMORY;
  }

  /** Runs the script until it finishes or its time slice ends. @returns whether it has finished */
  private slice(call: Call): boolean {
    return this.calls.within(call, () => this.execution!.resume());
  }

  /** Completes a script whose client was never blocked. */
  private finish(call: Call, client: Client): void {
    this.debugging.end(client);
    this.answer(call.reply);
    this.end(client);
  }

  /** Writes the script's result or error as the reply. */
  private answer(reply: ReplyWriter): void {
    const execution = this.execution!;
    const { failure } = execution;
    if (failure === undefined) {
      execution.writeResult(reply);
      return;
    }
    const { isCounted, line, source, text } = failure;
    const where = source !== undefined && line !== undefined;
    const error = where
      ? (this.parts.emulation?.scripts.errorOf(failure, this.name) ??
        `${text} script: ${this.name}, on ${source}:${line}.`)
      : text;
    if (isCounted) reply.repeatedError(error);
    else reply.error(error);
  }

  /** Restores the client's database and ends the script's unit of propagation. */
  private end(client: Client): void {
    const { call, propagation } = this.parts;
    this.execution = undefined;
    if (this.database !== undefined) client.db = this.database;
    this.database = undefined;
    call.db = client.db;
    propagation.targets = PropagateTo.All;
    propagation.end();
  }

  // ---- long-running scripts

  /** Runs another time slice of a suspended script from the AOF or a master. */
  resumeReplay(call: Call): void {
    const client = call.client as Client;
    call.now = this.startMs;
    this.calls.sliceEndUs = this.parts.clock.micros() + SLICE_US;
    this.isReplayLeft = false;
    let isDone: boolean;
    try {
      isDone = this.slice(call);
    } catch (error) {
      this.end(client);
      throw error;
    }
    if (isDone) {
      this.isBusy = false;
      this.finish(call, client);
      return;
    }
    this.isReplayLeft = true;
    if (!this.isBusy) this.checkThreshold();
  }

  private suspend(call: Call): void {
    const { clock, defer, gate, pauses } = this.parts;
    this.wait = new ScriptWait(
      call.client as Client,
      call.args.copy(),
      call.command as RegisteredCommand,
      this.debugging.session === undefined ? undefined : (bytes) => this.onDebuggerInput(bytes),
      () => this.debugging.session?.leave(),
    );
    this.beganUs = clock.micros() - FIRST_SLICE_US;
    this.isBusy = false;
    call.client.block(this.wait);
    gate.set(ServerGate.Scripting, true);
    pauses.set('script', { waits: 'eviction' });
    if (this.debugging.session?.isStopped !== true) defer(this.resume);
  }

  private resumeScript(): void {
    if (this.isStopped || this.wait === undefined) return;
    const { wait } = this;
    this.parts.resumed.resume(wait, this.startMs, () => this.resumeWithin(wait));
  }

  /** Runs another time slice, in the context of the resumed command. */
  private resumeWithin(wait: ScriptWait): void {
    const { call, clock, defer } = this.parts;
    const begin = clock.micros();
    this.calls.sliceEndUs = begin + SLICE_US;
    let isDone = true;
    try {
      isDone = this.slice(call);
    } catch (error) {
      this.finishLater(wait, begin, () => {
        throw error;
      });
      return;
    }
    if (isDone) {
      this.finishLater(wait, begin, () => this.answer(call.reply));
      return;
    }
    wait.usec += clock.micros() - begin;
    const { debugging } = this;
    const { session } = debugging;
    if (session === undefined) {
      if (!this.isBusy) this.checkThreshold();
    } else {
      this.calls.within(call, () => session.work());
      if (session.isStopped) return;
    }
    defer(this.resume);
  }

  /** Once `busy-reply-threshold` is exceeded, other clients get a BUSY error. */
  private checkThreshold(): void {
    const { config, log, pauses } = this.parts;
    const threshold = config.values['busy-reply-threshold'];
    const elapsed = this.elapsedMs;
    if (threshold === 0 || elapsed < threshold) return;
    this.isBusy = true;
    log.warning(
      `Slow script detected: still in execution after ${Math.floor(elapsed)} milliseconds. ` +
        `You can try killing the script using the ${KILL_COMMAND[this.kind]} command. ` +
        `Script name is: ${this.name}.`,
    );
    pauses.release();
  }

  /** Completes a script that was suspended, and unblocks its client. */
  private finishLater(wait: ScriptWait, begin: number, write: () => void): void {
    const { gate, resumed, onDone, pauses } = this.parts;
    const { client } = wait;
    this.debugging.end(client);
    this.wait = undefined;
    this.isBusy = false;
    resumed.conclude(wait, begin, () => {
      try {
        write();
      } finally {
        this.end(client);
      }
    });
    gate.set(ServerGate.Scripting, false);
    pauses.lift('script');
    client.unblock();
    onDone(client);
    if (this.wait === undefined) pauses.release();
  }

  /** At shutdown: a suspended script is never resumed. */
  stop(): void {
    this.isStopped = true;
    this.parts.forks?.stop();
  }

  // ---- ScriptGate

  get isSuspended(): boolean {
    return this.wait !== undefined;
  }

  get busyError(): string | undefined {
    return this.wait === undefined ? undefined : busyText(this.kind);
  }

  get isAnswering(): boolean {
    return this.isBusy;
  }

  bitsOf(command: Command, args: Args): number {
    return commandBitsOf(command.bits, this.runnables.flagsOf(command, args));
  }

  // ---- ScriptingApi

  load(source: string, isUpstash: boolean): string {
    return this.runnables.load(source, isUpstash);
  }

  sourceOf(sha: string): string | undefined {
    return this.runnables.sourceOf(sha);
  }

  flush(): number {
    return this.runnables.flush();
  }

  kill(kind: ScriptKind): void {
    if (this.wait === undefined) throw NOT_BUSY;
    if ((this.calls.client.flags & ClientFlag.Master) !== 0) throw OF_MASTER;
    if (this.calls.hasWritten) throw HAS_WRITTEN;
    if (kind !== this.kind) throw new ReplyError(busyText(this.kind));
    this.parts.log.notice(`Lua script killed by user with ${KILL_COMMAND[kind]}.`);
    this.endWith(`Script killed by user with ${KILL_COMMAND[kind]}...`);
  }

  get suspended(): RunningScript | undefined {
    const { wait } = this;
    if (wait === undefined) return undefined;
    const request: Uint8Array[] = [];
    for (let i = 0; i < wait.request.count; i++) request.push(wait.request.view(i));
    return { kind: this.kind, name: this.name, request, elapsedMs: Math.floor(this.elapsedMs) };
  }

  get frozenMicros(): number {
    if (this.execution === undefined) return 0;
    if (this.frozen === 0) {
      this.frozen = this.startMs * 1000 + (this.parts.clock.unixMicros() % 1000);
    }
    return this.frozen;
  }

  get allowsAll(): boolean {
    return this.calls.allowsAll;
  }

  set allowsAll(allowed: boolean) {
    this.calls.allowsAll = allowed;
  }

  resetStats(): void {
    this.cache.evicted = 0;
    this.cache.recompiled = 0;
  }

  /** Statistics for INFO. */
  get counts() {
    return this.runnables.counts;
  }

  get vmBytes(): number {
    const { functionVmBytes, scriptVmBytes } = this.counts;
    return functionVmBytes + scriptVmBytes;
  }

  private get elapsedMs(): number {
    return (this.parts.clock.micros() - this.beganUs) / 1000;
  }
}

/** @throws ReplyError */
function keyCountOf(args: Args, count: number): number {
  if (count > args.count - FIRST_KEY) throw TOO_MANY_KEYS;
  if (count < 0) throw NEGATIVE_KEYS;
  return count;
}

function busyText(kind: ScriptKind): string {
  return (
    `BUSY Redis is busy running a script. You can only call ${KILL_COMMAND[kind]} or ` +
    'SHUTDOWN NOSAVE.'
  );
}
