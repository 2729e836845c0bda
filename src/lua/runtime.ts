/** The interpreter's API for libraries, comparable to lua.h and lauxlib.h. lua.ts implements it. */
import type { Site } from './site.js';
import type {
  LuaError,
  LuaFunction,
  LuaTable,
  LuaValue,
  PlainBody,
  Results,
  SteppedBody,
  Steps,
} from './value.js';

export interface LuaRuntime {
  readonly globals: LuaTable;
  /** The metatable of all strings. */
  stringMetatable: LuaTable | undefined;
  /**
   * The call site of the running library function; undefined if another one has called it. Later
   * calls change it, so a library function restores it after it has run other code.
   */
  callSite: Site | undefined;

  /** Creates a library function (PUC Lua's "C function"): `plain` cannot pause, `stepped` can. */
  plain(name: string, body: PlainBody): LuaFunction;
  stepped(name: string, body: SteppedBody): LuaFunction;

  /** Calls any value, honouring the __call metamethod. */
  call(callee: LuaValue, ...args: LuaValue[]): Steps;
  /** Calls a function's faster plain form (call.ts). On BAIL, use `call` instead. */
  tryPlain(fn: LuaFunction, args: LuaValue[]): Results;
  /** tostring(), honouring the __tostring metamethod. */
  tostring(value: LuaValue): Steps<string>;
  /** tostring() without metamethods: 'nil', 'table: 0x…', numbers as %.14g. */
  rawToString(value: LuaValue): string;
  /** The < operator, honouring the __lt metamethod. */
  lessThan(a: LuaValue, b: LuaValue): Steps<boolean>;
  /** The [] operator, honouring the __index metamethod. */
  index(value: LuaValue, key: LuaValue): Steps<LuaValue>;

  /** luaL_error: an error with the position of the running function's caller (level 1). */
  error(message: string): LuaError;
  /** luaL_argerror: "bad argument #n to 'function' (message)", named as at the call site. */
  argError(n: number, message: string): LuaError;
  /** luaL_typerror: "string expected, got nil", or "got no value" if n > count. */
  typeError(n: number, expected: string, value: LuaValue, count: number): LuaError;

  /**
   * Call it before anything that would differ if the script ran again: a lasting change, or a result
   * that depends on more than the arguments. In an attempt, it restarts the script (attempt.ts).
   */
  needsGenerators(): void;
  /** Call it on a result that was cut from another string. Copies it if it may outlive the run. */
  storable(text: string): string;
  /**
   * Charges an allocation to the script's memory limit. Call it before creating a string or table
   * whose size the script controls.
   * @throws LuaError "not enough memory"
   */
  charge(bytes: number): void;
  /**
   * Charges steps to the budget. A step takes about as long as one Lua operation.
   * @returns whether the budget is used up: `if (lua.spend(n)) yield PAUSE;`
   */
  spend(steps: number): boolean;
}

/** The value that a generator yields to let the driver check the clock and pause. */
export const PAUSE = Symbol('pause');
