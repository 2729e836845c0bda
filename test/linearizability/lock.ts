/**
 * A lock without a TTL. Each attempt has a unique token, and a script releases the lock if it has
 * that token. A client may release any token that it has seen, so an abandoned lock becomes free.
 *
 * The replies prove that a token was acquired by some time, and not released before another. Two
 * tokens cannot be ordered if each was acquired before the other could be released. This is the
 * test of "zones" in Gibbons and Korach, Testing Shared Memories (1997).
 */
import type { Workload } from './history.js';
import { type Operation, resultOf } from './operation.js';
import type { Report } from './report.js';

const KEY = '{lock}';
const GET = [['GET', KEY]];
/** With the first line, a replica refuses the script even if it would delete nothing. */
const RELEASE = `#!lua
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`;

interface Zone {
  readonly operation: Operation;
  readonly acquiredBy: number;
  readonly heldUntil: number;
}

export const LOCK: Workload = {
  name: 'lock',
  finalRead: GET,
  next(random, serial, previous) {
    const holder = previous && holderAfter(previous);
    if (holder && random.chance(0.4)) {
      return { kind: 'remove', item: holder, commands: [['EVAL', RELEASE, '1', KEY, holder]] };
    }
    if (random.chance(0.4)) return { kind: 'read', commands: GET };
    return { kind: 'add', item: `${serial}`, commands: [['SET', KEY, `${serial}`, 'NX', 'GET']] };
  },
  check(operations, final, report) {
    const zones: Zone[] = [];
    const attempts = new Map<string, Operation>();
    const byToken = new Map<string, Operation[]>();
    for (const operation of operations) {
      const { kind, item, outcome, start, end } = operation;
      if (outcome.status === 'refused') continue;
      if (kind === 'add' && !resultOf(operation)) attempts.set(item!, operation);
      const token = kind === 'remove' ? item : holderAfter(operation);
      if (token === null) zones.push({ operation, acquiredBy: end, heldUntil: start });
      else if (token) (byToken.get(token) ?? byToken.set(token, []).get(token)!).push(operation);
    }
    for (const [token, uses] of byToken) {
      const attempt = attempts.get(token);
      if (attempt) zones.push(checkToken(attempt, uses, final, report));
      else report.add('other', uses[0], 'has a token that never got the lock');
    }
    checkZones(zones, report);
  },
};

/** The token in the lock, null if it is free, or undefined if the operation does not show it. */
function holderAfter(operation: Operation): string | null | undefined {
  if (operation.kind === 'remove') return undefined;
  const result = resultOf(operation) as string | null | undefined;
  return operation.kind === 'add' && result === null ? operation.item : result;
}

/** @param uses the operations that saw the attempt's token, or tried to release it */
function checkToken(attempt: Operation, uses: Operation[], final: Operation, report: Report): Zone {
  const [release, ...repeats] = uses.filter((use) => resultOf(use) === 1);
  const possibleRelease = release ?? uses.find((use) => resultOf(use) === undefined);
  const proofs = uses.filter((use) => use.kind !== 'remove' || resultOf(use) === 1);
  const acquiredBy = proofs.reduce((time, { end }) => Math.min(time, end), Infinity);
  const heldUntil = Math.max(proofs.at(-1)?.start ?? 0, possibleRelease?.start ?? 0);
  const isAcknowledged = resultOf(attempt) === null;
  report.acknowledged += Number(isAcknowledged) + (release ? 1 + repeats.length : 0);
  if (!possibleRelease && resultOf(final) !== attempt.item) {
    report.add(isAcknowledged ? 'lost' : 'other', attempt, 'was never released, but see', final);
  }
  for (const use of uses) {
    if (resultOf(use) === 0 && acquiredBy < use.start && use.end < heldUntil) {
      report.add('stale', use, 'misses', attempt);
    }
  }
  const late = proofs.find(({ start }) => release?.end < start);
  const undoing = repeats[0] ?? (late && proofs.at(-1) === final ? final : undefined);
  if (undoing) report.add('lost', release, 'is contradicted by', undoing);
  else if (late) report.add('stale', late, 'misses', release);
  return { operation: attempt, acquiredBy, heldUntil };
}

/** A read that finds the lock free has a zone too. */
function checkZones(zones: Zone[], report: Report): void {
  let longest: Zone | undefined;
  for (const zone of zones.sort((a, b) => a.acquiredBy - b.acquiredBy)) {
    const { acquiredBy, heldUntil, operation } = zone;
    if (longest && acquiredBy < longest.heldUntil && longest.acquiredBy < heldUntil) {
      if (operation.kind === 'read') report.add('stale', operation, 'misses', longest.operation);
      else report.add('other', operation, 'holds the lock together with', longest.operation);
    }
    if (!longest || heldUntil > longest.heldUntil) longest = zone;
  }
}
