/**
 * The `redis` table: the server's API for scripts. It is also available as `server`, for scripts
 * written for Valkey.
 *
 *     redis.call('GET', key)    returns the reply as a Lua value (from-reply.ts); raises errors
 *     redis.pcall('GET', key)   returns an error as a table {err = …} instead
 *
 * Errors are tables. An uncaught one is reported with its source position: see placed-error.ts.
 *
 * The behaviour follows https://redis.io/docs/latest/develop/interact/programmability/lua-api/ and
 * Redis 7.2's script_lua.c.
 */
import { createHash } from 'node:crypto';
import { raise } from '../resp/reply-error.js';
import { BAIL, PASSED } from './call.js';
import type { Tracer } from './debug/tracer.js';
import { countedError, errorText, newError, ReplyReader } from './from-reply.js';
import { LogLevel, ReplicationTarget, type ScriptHost } from './host/engine.js';
import type { RequestBuffer } from './host/request-buffer.js';
import type { Interpreter } from './interpreter.js';
import { Journal } from './journal.js';
import { pure, quickFunction } from './lib/finished.js';
import { stringToNumber } from './number-text.js';
import { placedError } from './placed-error.js';
import { type LuaRuntime, PAUSE } from './runtime.js';
import {
  type LuaError,
  LuaTable,
  type LuaValue,
  type PlainBody,
  type Results,
  type Steps,
} from './value.js';

const NO_ARGUMENTS = 'Please specify at least one argument for this redis lib call';
const BAD_ARGUMENTS = 'Lua redis lib command arguments must be strings or integers';
const TOO_LARGE = 'Lua redis lib command arguments are too large';
const ONE_STRING = 'wrong number or type of arguments';

/** Holds the host of the running script. */
export interface HostHolder {
  host: ScriptHost | undefined;
}

/** The server version that scripts see. */
export interface ServerVersion {
  readonly text: string;
  /** 0x00MMmmpp */
  readonly number: number;
}

/** The global names of this table. */
export const API_NAMES = ['redis', 'server'] as const;

/** Adds the members that every `redis` table has: logging and the version. */
export function addCommon(
  table: LuaTable,
  lua: LuaRuntime,
  version: ServerVersion,
  log: (level: number, text: string) => void,
): void {
  table.setString('log', lua.plain('log', logFunction(lua, log)));
  table.setString('LOG_DEBUG', LogLevel.Debug);
  table.setString('LOG_VERBOSE', LogLevel.Verbose);
  table.setString('LOG_NOTICE', LogLevel.Notice);
  table.setString('LOG_WARNING', LogLevel.Warning);
  table.setString('REDIS_VERSION_NUM', version.number);
  table.setString('REDIS_VERSION', version.text);
}

/** The `redis` table of running scripts and functions. */
export class RedisLibrary {
  readonly table = new LuaTable();
  /** Set while the running script is being debugged. */
  tracer: Tracer | undefined = undefined;
  readonly journal = new Journal();
  private readonly reader: ReplyReader;

  constructor(
    private readonly lua: LuaRuntime & Pick<Interpreter, 'passing'>,
    private readonly holder: HostHolder,
    version: ServerVersion,
  ) {
    this.reader = new ReplyReader(lua);
    const { table } = this;
    const add = (name: string, body: PlainBody) => table.setString(name, lua.plain(name, body));
    const call = lua.plain('call', this.caller(true, false));
    table.setString('call', call);
    add('pcall', this.caller(false, false));
    lua.passing = { fn: call, body: this.caller(true, true) };
    addCommon(table, lua, version, (level, text) => {
      if (!this.journal.isLogged()) this.host.log(level, text);
    });
    add('setresp', (...args: LuaValue[]) => this.setResp(args));
    table.setString(
      'sha1hex',
      pure(
        quickFunction(
          lua,
          'sha1hex',
          (...args: LuaValue[]) => this.sha1hex(args),
          (...args: LuaValue[]) => this.sha1hexInPieces(args),
        ),
      ),
    );
    add('error_reply', (...args: LuaValue[]) => errorReply(args));
    add('status_reply', (...args: LuaValue[]) => textReply('ok', args));
    add('set_repl', (...args: LuaValue[]) => this.setReplication(args));
    table.setString('REPL_NONE', ReplicationTarget.None);
    table.setString('REPL_AOF', ReplicationTarget.Aof);
    table.setString('REPL_SLAVE', ReplicationTarget.Replicas);
    table.setString('REPL_REPLICA', ReplicationTarget.Replicas);
    table.setString('REPL_ALL', ReplicationTarget.All);
    add('acl_check_cmd', (...args: LuaValue[]) => this.mayRun(args));
  }

  /** Adds the functions that only EVAL scripts have. */
  addEvalOnly(): void {
    const { lua, table } = this;
    table.setString(
      'breakpoint',
      lua.plain('breakpoint', () => {
        this.tracer?.onBreakpoint();
        return this.tracer !== undefined;
      }),
    );
    const tell = (...args: LuaValue[]): Results => {
      this.tracer?.onMessage(args);
      return [];
    };
    table.setString('debug', lua.plain('debug', tell));
    table.setString(
      'replicate_commands',
      lua.plain('replicate_commands', () => true),
    );
  }

  /** Makes `error_reply` use its text as it is. */
  keepErrorTexts(): void {
    const body = (...args: LuaValue[]) => textReply('err', args);
    this.table.setString('error_reply', this.lua.plain('error_reply', body));
  }

  private get host(): ScriptHost {
    return this.holder.host!;
  }

  /**
   * Builds redis.call or redis.pcall. This is the hot path of every script: `arguments` never
   * escapes, so that V8 does not allocate an array for it.
   * @param passes whether the function may return PASSED
   */
  private caller(raises: boolean, passes: boolean): PlainBody {
    const library = this;
    return function (): LuaValue {
      // biome-ignore lint/complexity/noArguments: see above
      const given = arguments;
      const { request } = library.host;
      let wrong = given.length === 0 ? NO_ARGUMENTS : undefined;
      request.begin();
      for (let i = 0; i < given.length && wrong === undefined; i++) wrong = put(request, given[i]);
      return wrong === undefined ? library.run(raises, passes) : library.wrong(wrong, raises);
    };
  }

  /** Raises or returns the error for invalid arguments. */
  private wrong(text: string, raises: boolean): LuaValue {
    if (raises) throw this.raised(newError(text));
    return newError(text);
  }

  /** Runs the command in the request buffer. */
  private run(raises: boolean, passes: boolean): LuaValue {
    const { host, journal } = this;
    if (journal.left > 0) return this.replayed(raises);
    const refusal = journal.isRecording ? journal.record(host) : host.call();
    this.lua.spend(COMMAND_STEPS + ((host.callMicros * STEPS_PER_MICRO) | 0));
    if (refusal !== undefined) return this.refused(refusal, raises);
    const { reply, replyEnd, replyStart } = host;
    if (passes && isPassed(reply, replyStart, replyEnd)) return PASSED;
    return this.converted(reply, replyStart, replyEnd, raises);
  }

  private replayed(raises: boolean): LuaValue {
    const answer = this.journal.replay(this.host);
    this.lua.spend(COMMAND_STEPS);
    if (typeof answer === 'string') return this.refused(answer, raises);
    return this.converted(answer.reply, answer.replyStart, answer.replyEnd, raises);
  }

  private refused(refusal: string, raises: boolean): LuaValue {
    const error = countedError(errorText(refusal));
    if (raises) raise(this.raised(error));
    return error;
  }

  private converted(reply: Buffer, start: number, end: number, raises: boolean): LuaValue {
    const value = this.reader.read(reply, start, end);
    if (raises && reply[start] === ERROR) raise(this.raised(value));
    return value;
  }

  private mayRun(args: LuaValue[]): LuaValue {
    this.lua.needsGenerators();
    const wrong = putArguments(this.host, args);
    if (wrong !== undefined) throw this.raised(newError(wrong));
    const may = this.host.mayRun();
    if (typeof may === 'string') throw this.raised(newError(may));
    return may;
  }

  private sha1hex(args: LuaValue[]): Results {
    if (args.length !== 1) throw this.raised(newError('wrong number of arguments'));
    const text = this.stringOf(args[0]) ?? '';
    if (text.length > HASHED_AT_ONCE) return BAIL;
    this.lua.spend(text.length / BYTES_PER_STEP);
    return createHash('sha1').update(text, 'latin1').digest('hex');
  }

  /** The generator form of sha1hex, for long strings. */
  private *sha1hexInPieces(args: LuaValue[]): Steps {
    const text = this.stringOf(args[0]) ?? '';
    const hash = createHash('sha1');
    for (let at = 0; at < text.length; at += HASHED_AT_ONCE) {
      hash.update(text.slice(at, at + HASHED_AT_ONCE), 'latin1');
      if (this.lua.spend(HASHED_AT_ONCE / BYTES_PER_STEP)) yield PAUSE;
    }
    return hash.digest('hex');
  }

  private setResp(args: LuaValue[]): Results {
    if (args.length !== 1) {
      throw this.raised(newError('redis.setresp() requires one argument.'));
    }
    const version = toInteger(args[0]);
    if (version !== 2 && version !== 3) {
      throw this.raised(newError('RESP version must be 2 or 3.'));
    }
    this.host.resp = version;
    return [];
  }

  private setReplication(args: LuaValue[]): Results {
    if (args.length !== 1) {
      throw this.raised(newError('redis.set_repl() requires one argument.'));
    }
    const targets = toInteger(args[0]);
    if ((targets & ~ReplicationTarget.All) !== 0) {
      throw this.raised(
        newError('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.'),
      );
    }
    const refusal = this.host.setReplication(targets);
    if (refusal !== undefined) throw this.raised(newError(refusal));
    return [];
  }

  private raised(error: LuaValue): LuaError {
    return placedError(this.lua, error);
  }

  /** As lua_tolstring: numbers are coerced to strings. */
  private stringOf(value: LuaValue): string | undefined {
    if (typeof value === 'string') return value;
    return typeof value === 'number' ? this.lua.rawToString(value) : undefined;
  }
}

/** The bytes that sha1hex hashes without pausing, and the bytes that count as one step. */
const HASHED_AT_ONCE = 64 * 1024;
const BYTES_PER_STEP = 32;
const BULK = 36; // $
const INTEGER = 58; // :
const ERROR = 45; // -
const MINUS = 45;
/** The longest integer reply, in bytes, whose value is certain to be exact as a double. */
const SHORT_INTEGER = 18;
/** The cost in steps of any command, and of each microsecond that it runs. */
const COMMAND_STEPS = 20;
const STEPS_PER_MICRO = 40;

/** Whether a reply would be unchanged by conversion to a Lua value and back. */
function isPassed(reply: Buffer, start: number, end: number): boolean {
  const type = reply[start];
  if (type === BULK) return reply[start + 1] !== MINUS;
  return type === INTEGER && end - start <= SHORT_INTEGER;
}

/** Puts a command's arguments into the request. @returns an error message if they are invalid */
function putArguments({ request }: ScriptHost, args: LuaValue[]): string | undefined {
  if (args.length === 0) return NO_ARGUMENTS;
  request.begin();
  for (let i = 0; i < args.length; i++) {
    const wrong = put(request, args[i]);
    if (wrong !== undefined) return wrong;
  }
  return undefined;
}

/** Adds one argument. @returns an error message if it is invalid */
function put(request: RequestBuffer, value: LuaValue): string | undefined {
  if (typeof value === 'string') return request.addText(value) ? undefined : TOO_LARGE;
  if (typeof value !== 'number') return BAD_ARGUMENTS;
  request.addNumber(value);
  return undefined;
}

function errorReply(args: LuaValue[]): LuaValue {
  const text = args[0];
  if (args.length !== 1 || typeof text !== 'string') return newError(ONE_STRING);
  return newError(text.startsWith('-') ? text : `-${text}`);
}

function textReply(field: 'ok' | 'err', args: LuaValue[]): LuaValue {
  const text = args[0];
  if (args.length !== 1 || typeof text !== 'string') return newError(ONE_STRING);
  const table = new LuaTable();
  table.setString(field, text);
  return table;
}

/** redis.log(level, …). Arguments other than strings and numbers are skipped. */
function logFunction(lua: LuaRuntime, log: (level: number, text: string) => void): PlainBody {
  return (...args: LuaValue[]): Results => {
    if (args.length < 2) {
      throw placedError(lua, newError('redis.log() requires two arguments or more.'));
    }
    if (numberOf(args[0]) === undefined) {
      throw placedError(lua, newError('First argument must be a number (log level).'));
    }
    const level = toInteger(args[0]);
    if (level < LogLevel.Debug || level > LogLevel.Warning) {
      throw placedError(lua, newError('Invalid debug level.'));
    }
    let text = '';
    for (let i = 1; i < args.length; i++) {
      const part = args[i];
      if (typeof part !== 'string' && typeof part !== 'number') continue;
      if (i !== 1) text += ' ';
      text += typeof part === 'string' ? part : lua.rawToString(part);
    }
    log(level, text);
    return [];
  };
}

function numberOf(value: LuaValue): number | undefined {
  if (typeof value === 'number') return value;
  return typeof value === 'string' ? stringToNumber(value) : undefined;
}

/** C's (int) cast of lua_tonumber. */
function toInteger(value: LuaValue): number {
  const n = numberOf(value);
  return n === undefined ? 0 : Math.trunc(n) | 0;
}
