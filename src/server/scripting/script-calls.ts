/**
 * Runs the commands that a script calls: the server side of redis.call (scriptCall in Redis's
 * script.c).
 *
 *     request  GET k ──look up, check──> NestedCommands.runInScript ──> out: $1 v   ──> the script
 *
 * Commands run in the context of the client that sent the script: its ACL user, its tracking state
 * and, until the script calls SELECT, its database. Replies go to a separate buffer. The conditions
 * that forbid writes are checked only up to the first write, because a script that has written
 * cannot be stopped halfway.
 *
 * A rejected command yields the error in the form that scripts see: without an error code, unless
 * it has a specific one (`-READONLY …`).
 *
 * `call` is on the hot path of every script and allocates nothing; guarded by `npm run bench`.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { borrowBuffer, returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { LogLevel, type ScriptHost } from '../../lua/host/engine.js';
import { RequestBuffer } from '../../lua/host/request-buffer.js';
import { CappedCache } from '../../platform/capped-cache.js';
import { errorCode } from '../../resp/reply-error.js';
import { ReplyWriter } from '../../resp/reply-writer.js';
import { ownString } from '../../text/own-string.js';
import type { Acl } from '../acl/acl.js';
import type { Call } from '../api/call.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import { CommandBit, fitsArity, MAY_CHANGE } from '../api/command-table.js';
import type { EmulationApi } from '../api/emulation.js';
import type { Log } from '../api/log.js';
import { PropagateTo, type PropagationApi } from '../api/propagation.js';
import type { Client } from '../clients/client.js';
import type { CommandTable, RegisteredCommand } from '../command-table/command-table.js';
import type { NestedCommands } from '../execution/nested-commands.js';
import type { Stats } from '../stats.js';
import type { ScriptSlots } from './script-slots.js';
import type { WriteRefusals } from './write-refusals.js';

export const SCRIPT_ERRORS = {
  unknown: 'Unknown Redis command called from script',
  arity: 'Wrong number of args calling Redis command from script',
  forbidden: 'This Redis command is not allowed from script',
};
const CHECK_OF_NO_COMMAND = 'Invalid command passed to redis.acl_check_cmd()';
const CHECK_OF_WRONG_ARITY = 'Wrong number of args for redis.acl_check_cmd()';
const READ_ONLY = 'Write commands are not allowed from read-only scripts.';
const ONLY_REPL_ALL = 'A member of a synchronous group allows only redis.REPL_ALL.';
const STALE = 'Can not execute the command on a stale replica';

/** Capacity of the cache of command names as scripts spell them (`GET`, `get`). */
const KNOWN_NAMES = 500;

/** The length of a script's first time slice, in microseconds. */
export const FIRST_SLICE_US = 5000;

export interface ScriptCallsParts {
  readonly acl: Acl;
  readonly commands: CommandTable;
  readonly emulation: EmulationApi | undefined;
  readonly nested: NestedCommands;
  readonly log: Log;
  readonly stats: Stats;
  readonly refusals: WriteRefusals;
  readonly slots: ScriptSlots | undefined;
  /** Whether `mayRun` rejects a wrong number of arguments, as in Redis 8. */
  checksArity(): boolean;
  /** Whether the server is a member of a synchronous group. */
  isInGroup(): boolean;
  /** Monotonic microseconds. */
  micros(): number;
  readonly propagation: PropagationApi;
}

export class ScriptCalls implements ScriptHost {
  readonly request: RequestBuffer;
  /** Where commands write their replies. */
  readonly out: ReplyWriter;
  reply: Buffer;
  private isReplyBorrowed = false;
  replyStart = 0;
  replyEnd = 0;
  callMicros = DOUBLE_FIELD;
  resp = 2;

  /** The client whose script is running. */
  client: Client = undefined!;
  /** Full name of the command that started the script. */
  sent = '';
  /** Whether the script is forbidden to write. */
  isReadonly = false;
  /** Whether it may run `denyoom` commands when the server is out of memory (allow-oom). */
  allowsOom = false;
  /** The OOM error, if the server was out of memory when the script started. */
  memoryRefusal: string | undefined = undefined;
  /** Whether the server was a stale replica that refuses reads when the script started. */
  private isStale = false;
  /** Whether the script has run a write command. */
  hasWritten = false;
  /** Whether `noscript` commands are allowed too (for tests). */
  allowsAll = false;
  /** End of the current time slice, in monotonic microseconds; 0 until the first check. */
  sliceEndUs = DOUBLE_FIELD;
  /** Commands by name as scripts spell them. The names are constants, so V8 caches their hashes. */
  private readonly known = new CappedCache<string, RegisteredCommand>(KNOWN_NAMES);

  constructor(private readonly parts: ScriptCallsParts) {
    this.request = new RequestBuffer(parts.emulation?.scripts.formatNumber);
    this.out = new ReplyWriter((code) => parts.stats.countError(code));
    this.reply = this.out.buf;
    this.sliceEndUs = 0;
    this.callMicros = 0;
  }

  /** Resets the state for a new script. */
  begin(client: Client, sent: string): void {
    this.client = client;
    this.sent = sent;
    this.resp = 2;
    this.isReadonly = false;
    this.allowsOom = false;
    this.hasWritten = false;
    this.isStale = !this.isObeyed && this.parts.refusals.ofAnyScript() !== undefined;
  }

  /** Releases the last command's request and reply. No script may be running. */
  forget(): void {
    this.request.forget();
    this.returnReply();
  }

  /**
   * Whether the script comes from a master or the AOF, and so must run (Redis's mustObeyClient).
   */
  private get isObeyed(): boolean {
    return (this.client.flags & ClientFlag.Master) !== 0;
  }

  /** Runs `work` in the script's context: commands reply to `out` and cannot block. */
  within<T>(call: Call, work: () => T): T {
    return call.nested(() => {
      call.canBlock = false;
      call.inScript = true;
      call.reply = this.out;
      return work();
    });
  }

  call(): string | undefined {
    const { args } = this.request;
    const command = this.find();
    this.callMicros = 0;
    if (command === undefined || command.isRestricted) {
      const refusal = this.parts.emulation?.scriptRefusal(this.client, command, args);
      if (refusal !== undefined || command === undefined)
        return this.refused(command, refusal ?? SCRIPT_ERRORS.unknown);
    }
    if (!fitsArity(command, args)) {
      return this.refused(command, SCRIPT_ERRORS.arity);
    }
    const { bits } = command;
    if ((bits & CommandBit.Noscript) !== 0 && !this.allowsAll) {
      return this.refused(command, SCRIPT_ERRORS.forbidden);
    }
    if ((this.client.gate & ClientGate.Restricted) !== 0) {
      const refusal = this.parts.acl.refusalInScript(this.client, command, args, this.sent);
      if (refusal !== undefined) return this.refused(command, refusal);
    }
    if (this.isStale && (bits & CommandBit.Stale) === 0) return this.refused(command, STALE);
    if ((bits & MAY_CHANGE) !== 0) {
      const refusal = this.refusalOfChange(bits);
      if (refusal !== undefined) return this.refused(command, refusal);
    }
    const { slots } = this.parts;
    if (slots !== undefined && !this.isObeyed) {
      const refusal = slots.refusal(this.client, command, args);
      if (refusal !== undefined) return this.refused(command, refusal);
    }
    this.run(command);
    return undefined;
  }

  mayRun(): boolean | string {
    const { acl, checksArity } = this.parts;
    const { args } = this.request;
    const command = this.find();
    if (command === undefined) return CHECK_OF_NO_COMMAND;
    const hasWrongArity = !fitsArity(command, args);
    if (hasWrongArity && !this.isObeyed && checksArity()) return CHECK_OF_WRONG_ARITY;
    return acl.mayRun(this.client, command, args);
  }

  setReplication(targets: number): string | undefined {
    if (targets !== PropagateTo.All && this.parts.isInGroup()) return ONLY_REPL_ALL;
    this.parts.propagation.restrict(targets);
    return undefined;
  }

  log(level: number, text: string): void {
    const { log } = this.parts;
    if (level === LogLevel.Debug) log.debug(text);
    else if (level === LogLevel.Verbose) log.verbose(text);
    else if (level === LogLevel.Notice) log.notice(text);
    else log.warning(text);
  }

  shouldYield(): boolean {
    const now = this.parts.micros();
    if (this.sliceEndUs === 0) this.sliceEndUs = now + FIRST_SLICE_US;
    return now > this.sliceEndUs;
  }

  /** Looks up the command that `request` names. */
  private find(): RegisteredCommand | undefined {
    const { commands } = this.parts;
    const { args, name } = this.request;
    let command = this.known.get(name);
    if (command === undefined) {
      command = commands.find(args.buf, args.offs[0]!, args.lens[0]!);
      if (command === undefined) return undefined;
      this.known.offer(ownString(name), command);
    }
    if (command.subcommands === undefined || args.count < 2) return command;
    return commands.findSubcommand(command, args.buf, args.offs[1]!, args.lens[1]!);
  }

  private refusalOfChange(bits: number): string | undefined {
    if (this.isReadonly) return READ_ONLY;
    if (this.hasWritten || (bits & CommandBit.Write) === 0) return undefined;
    const refusal = this.isObeyed ? undefined : this.parts.refusals.ofCommand();
    if (refusal !== undefined)
      return this.parts.emulation?.reworded(refusal, this.request.args) ?? refusal;
    const hasMemory = this.memoryRefusal === undefined || this.allowsOom || this.isObeyed;
    if (!hasMemory && (bits & CommandBit.DenyOom) !== 0) return `-${this.memoryRefusal}`;
    this.hasWritten = true;
    return undefined;
  }

  private run(command: RegisteredCommand): void {
    const { out } = this;
    this.returnReply();
    out.rewind();
    out.open(this.resp === 3);
    const { args } = this.request;
    this.callMicros = this.parts.nested.runInScript(this.client, command, args, out);
    if (out.overflow.length > 0) {
      this.reply = borrowBuffer(out.size);
      this.isReplyBorrowed = true;
      this.replyStart = 0;
      this.replyEnd = 0;
      for (const chunk of out.take()) {
        this.replyEnd += chunk.copy(this.reply, this.replyEnd);
        out.blocks.sent(chunk);
      }
    } else {
      this.reply = out.buf;
      this.replyStart = out.start;
      this.replyEnd = out.pos;
    }
  }

  private returnReply(): void {
    if (!this.isReplyBorrowed) return;
    this.isReplyBorrowed = false;
    returnBuffer(this.reply);
    this.reply = this.out.buf;
  }

  private refused(command: RegisteredCommand | undefined, error: string): string {
    this.parts.stats.countError(error.startsWith('-') ? errorCode(error.slice(1)) : 'ERR');
    if (command !== undefined) command.rejected++;
    return error;
  }
}
