/**
 * Lazy loading of code that few servers need. The load is synchronous, because a command in a
 * transaction or the RDB loader cannot wait for a promise.
 *
 *     import { LuaEngine } from './lua/engine.js';
 *     const engine = new (onDemand(LuaEngine))(parts);
 *
 * In the source this is an ordinary import. The build (scripts/bundle-plugins.mjs) moves the
 * imported module into a separate chunk, which the call loads (scripts/chunk-loader.cjs). Every
 * name of that import must be used only through `onDemand`. An import of a single name from a package
 * works too. Each call is a lookup by name, so hot code should cache the result.
 */
export function onDemand<T>(imported: T): T {
  return imported;
}
