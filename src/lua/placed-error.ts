/**
 * Creates errors that carry their source position. If one is not caught, the client's reply ends
 * with "… script: <name>, on @user_script:1."
 *
 * As usual in Lua, most messages also start with their position ("user_script:1: …"). Errors raised
 * as tables, or raised inside a C function in PUC Lua, do not.
 */
import type { LuaRuntime } from './runtime.js';
import type { Site } from './site.js';
import { LuaError, type LuaValue } from './value.js';

/** An error raised by the running library function. The value gets no position prefix. */
export function placedError(lua: Pick<LuaRuntime, 'callSite'>, value: LuaValue): LuaError {
  return new LuaError(value, false, lua.callSite);
}

/** An operator's error, whose message starts with the position. */
export function errorAt(site: Site | undefined, message: string): LuaError {
  return new LuaError((site?.position ?? '') + message, false, site?.place);
}
