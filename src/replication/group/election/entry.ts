/** CONFIG SET synchronous-members on a server that is in no group: finds its seat, and checks that it can keep serving. */
import type { ElectionParts } from '../parts.js';
import { isCopy } from '../state/election-rules.js';
import { AwakeClock } from './awake-clock.js';
import { plainReport } from './reporter.js';
import { Roster } from './roster.js';

/**
 * Waits at most for the failover timeout.
 * @param seat 0 unless `synchronous-group` gives it
 * @returns the seat, or why the server must stay as it is
 */
export function findEntry(
  parts: ElectionParts,
  name: string,
  seat: number,
): Promise<number | string> {
  const { promise, resolve } = Promise.withResolvers<number | string>();
  const time = new AwakeClock(parts);
  const check = (): void => {
    const outcome = examine(parts, roster, name, seat);
    const isOver = time.nowMs >= time.timeoutMs;
    if (!isOver && (typeof outcome === 'string' || roster.isAwaited)) return;
    time.stop();
    roster.stop();
    resolve(outcome);
  };
  const roster = new Roster(parts, time, check);
  time.start(() => {
    roster.tick(0);
    check();
  });
  return promise;
}

function examine(
  parts: ElectionParts,
  roster: Roster,
  name: string,
  given: number,
): number | string {
  const places = roster.ownPlaces;
  const seat = given || (places.length === 1 ? places[0]! : 0);
  const own = { ...plainReport(parts, undefined), name, seat };
  if (seat === 0 || (places.length > 0 && !places.includes(seat)))
    return [roster.whySeatless(seat), ...roster.problems(own)].join(' ');
  if (!own.isMaster || !own.hasKeys) return seat;
  // The first term needs all three, and its first reply needs a copy of the data.
  const heard = roster.heard(own);
  const lacks = heard.flatMap((other) => {
    const { name: address } = roster.servers[other.seat - 1]!;
    if (other.mode === 'single') return `${address}: it has no synchronous-members.`;
    if (isCopy(other, own) && other.condition !== 'loading') return [];
    if (other.follows === seat) return `${address}: it has not finished its first sync.`;
    return `${address}: it has data of its own, or does not reach this server. Its server log says which.`;
  });
  if (heard.length === 2 && lacks.length === 0) return seat;
  const need = 'This server would stop serving until both other members have a copy of its data.';
  return [need, ...roster.problems(own), ...lacks].join(' ');
}
