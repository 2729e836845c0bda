/**
 * The real timer functions and Date.now, captured when respd is loaded.
 *
 * Test frameworks replace the globals with fake timers, which fire only when a test advances them.
 * A server in the same process must keep responding, so nothing in src calls the globals.
 */
import * as timers from 'node:timers';

export const setImmediate = timers.setImmediate;
export const setTimeout = timers.setTimeout;
export const clearTimeout = timers.clearTimeout;
export const setInterval = timers.setInterval;
export const clearInterval = timers.clearInterval;
export const nextTick = process.nextTick;
/** Where a `Date.now` that `advance` has moved keeps the real one. A server may be loaded after such a jump. */
export const REAL_NOW = Symbol.for('respd.realNow');
/** Unix time in ms. */
export const dateNow: () => number = Reflect.get(Date.now, REAL_NOW) ?? Date.now;
