/**
 * `advance()` of one server: moves its clock at a cost that follows the events that fall due.
 *
 * Timeouts run at their exact time, and keys expire in order. The cron, which would run 864,000 times per
 * simulated day, runs at its normal rate only at both ends of the period. In between, the gaps grow
 * geometrically. Its tasks compare timestamps, so one late run has the effect of all that it replaces.
 *
 *     |||||||| |  |   |     |        |             |                    ||||||||
 *     start                                                                  end
 */
import type { Server } from '../app/server.js';
import type { MovableClock } from '../server/clock/clock.js';
import { JumpingClock } from '../server/clock/jumping-clock.js';
import { expectDuration, runningPeriodOf } from './helpers/helper-arguments.js';

/** The length of each end: long enough for the tasks that run once a second. */
const EDGE_MS = 2000;
/** A gap is this share of the time since the start, which bounds how late a task can be. */
const GAP_SHARE = 0.25;
/** The limit of a JavaScript Date. */
const LAST_DATE_MS = 8.64e15;

/**
 * How far `advance(ms)` moves a clock.
 * @throws RangeError unless `ms` is a period that the clock can advance by
 */
export function periodOf(clock: MovableClock, ms: number): number {
  expectDuration(ms, LAST_DATE_MS - clock.now());
  return clock instanceof JumpingClock ? runningPeriodOf(ms) : ms;
}

/** When it returns, all expired keys have been removed, and all output has been written to the clients. */
export function advance(server: Server, clock: MovableClock, ms: number): void {
  endTurn(server);
  let passedMs = Math.min(ms, EDGE_MS);
  clock.advance(passedMs);
  const lastEdgeMs = Math.max(passedMs, ms - EDGE_MS);
  while (passedMs < lastEdgeMs) {
    const gapMs = Math.min(Math.ceil(passedMs * GAP_SHARE), lastEdgeMs - passedMs);
    skip(server, clock, gapMs);
    clock.advance(0);
    passedMs += gapMs;
  }
  clock.advance(ms - lastEdgeMs);
  expireAndFlush(server);
}

/** Moves the clock without running the cron. Stops wherever keys expire, but at most once per cron period. */
export function skip(server: Server, clock: MovableClock, ms: number): void {
  const periodMs = Math.ceil(1000 / server.config.values.hz);
  for (let leftMs = ms; leftMs > 0;) {
    const untilExpiryMs = expire(server) + 1 - clock.now();
    const stepMs = Math.min(Math.max(untilExpiryMs, periodMs), leftMs);
    clock.skip(stepMs);
    leftMs -= stepMs;
  }
}

/** Does now what the next cron run and the end of the turn would do. */
export function expireAndFlush(server: Server): void {
  expire(server);
  endTurn(server);
}

/** Before time passes, this serves the blocked clients that a `call` has woken. They would time out otherwise. */
export function endTurn({ isStopped, turn }: Server): void {
  if (!isStopped) turn.end();
}

/** @returns a lower bound on the next expiry time */
function expire({ cron, databasesCron, isStopped, turn }: Server): number {
  if (isStopped || cron.paused) return Number.POSITIVE_INFINITY;
  const nextMs = databasesCron.expireAll();
  turn.flushIfLarge();
  return nextMs;
}
