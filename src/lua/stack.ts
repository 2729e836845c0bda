/**
 * Reconstructs Lua's stack levels from V8's stack trace, when an error message needs them.
 *
 *     body of string.rep          the failing function: level 0
 *     lua:7, line 12              a frame of generated code: level 1; its line maps to the site
 *     callFromLibrary             a library function made that call: level 2, without a line
 *     body of pcall
 *     lua:7, line 30              level 3
 *     LuaRun.resume               the driver: the segment's stack starts here
 *
 * A frame that has tail-called another Lua function counts as a level without a line, because PUC
 * Lua would have replaced it with the callee's frame.
 */
import { runInNewContext } from 'node:vm';
import { type Chunk, PART_CALL, type Site } from './site.js';

/** The prefix of the script names of generated code. */
export const SCRIPT_PREFIX = 'respd-lua:';

/** Ends the names of the functions through which libraries make calls: see Lua.callFromLibrary. */
const LIBRARY_CALL = 'FromLibrary';
/** The V8 frames captured per requested level on the first attempt. */
const FRAMES_PER_LEVEL = 5;
/** The number of lines that `new Function` inserts before the code. */
const LINES_BEFORE = 2;

/** Undefined for a library function, or for a frame elided by a tail call. */
export type Level = { readonly site: Site } | undefined;

/**
 * The stack levels above the running library function.
 * @param chunks finds a chunk by its script name
 * @param count the number of levels wanted; the result may have fewer or more
 */
export function stackLevels(
  chunks: (scriptName: string) => Chunk | undefined,
  count: number,
): Level[] {
  // Capturing frames is expensive, so start with a limit that nearly always suffices.
  for (let limit = FRAMES_PER_LEVEL * (count + 1); ; limit *= 8) {
    const found = frames(limit);
    const levels = levelsOf(found, chunks);
    if (levels.length >= count || found.length < limit) return levels;
  }
}

function levelsOf(
  found: readonly NodeJS.CallSite[],
  chunks: (scriptName: string) => Chunk | undefined,
): Level[] {
  const levels: Level[] = [];
  let isAfterLua = false;
  for (const frame of found) {
    const script = frame.getScriptNameOrSourceURL();
    if (script?.startsWith(SCRIPT_PREFIX)) {
      const site = chunks(script)?.sites[(frame.getLineNumber() ?? 0) - LINES_BEFORE - 1];
      if (site === PART_CALL) continue;
      const isLost = site === undefined || (site.isTail && isAfterLua);
      levels.push(isLost ? undefined : { site });
      isAfterLua = true;
    } else if (frame.getFunctionName()?.endsWith(LIBRARY_CALL)) {
      levels.push(undefined);
      isAfterLua = false;
    }
  }
  return levels;
}

/** The classes of the realm in which stack traces are captured. */
type Realm = Pick<typeof globalThis, 'Error' | 'Object'>;

/** Under --frozen-intrinsics this realm's Error cannot be configured, but that of a new one can. */
const realm: Realm = Object.isFrozen(Error)
  ? runInNewContext('({ Error, Object })')
  : { Error, Object };

function frames(limit: number): NodeJS.CallSite[] {
  const { Error: errors } = realm;
  const { prepareStackTrace, stackTraceLimit } = errors;
  // Another realm has no such property, and must not be left with one.
  const hadHook = Object.hasOwn(errors, 'prepareStackTrace');
  const holder: { stack?: unknown } = new realm.Object() as object;
  try {
    errors.prepareStackTrace = (_error, sites) => sites;
    errors.stackTraceLimit = limit;
    errors.captureStackTrace(holder, stackLevels);
    return holder.stack as NodeJS.CallSite[];
  } finally {
    if (hadHook) errors.prepareStackTrace = prepareStackTrace;
    else Reflect.deleteProperty(errors, 'prepareStackTrace');
    errors.stackTraceLimit = stackTraceLimit;
  }
}
