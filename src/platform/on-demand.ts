/**
 * Code that few servers need is read when it is first needed, and at once: a command in a transaction, or
 * the reader of a dump, can't wait for a promise.
 *
 *     import { LuaEngine } from './lua/engine.js';
 *     const engine = new (onDemand(LuaEngine))(parts);
 *
 * In the source that is a plain import. The build (scripts/bundle-plugins.mjs) puts what is imported into a
 * file of its own, which the call requires. All names of that import must be used in this way alone. A call
 * takes microseconds: keep its result where it is needed often.
 */
export function onDemand<T>(imported: T): T {
  return imported;
}
