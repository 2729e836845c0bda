/**
 * Backpressure on writers that outpace a replica, so that it stays within its output buffer limit.
 */
import { beforeEach, describe, expect, test } from 'vitest';
import { History } from '../../../src/replication/history.js';
import type { Replica } from '../../../src/replication/master/replica.js';
import { WriterPace } from '../../../src/replication/master/writer-pace.js';
import type { Pause, PausesApi } from '../../../src/server/api/pauses.js';
import { ManualClock } from '../../../src/server/clock/clock.js';
import { silentLog } from '../../../src/server/log/silent-log.js';

const MB = 1024 * 1024;
const LIMIT = 64 * MB;
const HARD_LIMIT = 256 * MB;
const SOFT_SECONDS = 60;
/** Bytes written per millisecond while writers are not paused. */
const WRITTEN = 20_000;

let clock: ManualClock;
let history: History;
let pausedUntilMs: number;
let replica: {
  state: string;
  makesProgress: boolean;
  pendingBytes: number;
  hasCaughtUp: boolean;
  takesPerSecond: () => number;
};
let syncMs: number;
let pace: WriterPace;

beforeEach(() => {
  clock = new ManualClock(0);
  history = new History(() => 'a'.repeat(40));
  pausedUntilMs = 0;
  syncMs = 60_000;
  const pauses = {
    set: (_purpose: string, { untilMs }: Pause) => (pausedUntilMs = untilMs!),
    end: () => (pausedUntilMs = 0),
    has: () => pausedUntilMs > clock.monotonicNow(),
  } as unknown as PausesApi;
  replica = {
    state: 'online',
    makesProgress: true,
    pendingBytes: 0,
    hasCaughtUp: true,
    takesPerSecond: () => 0,
  };
  pace = new WriterPace({
    clock,
    history,
    log: silentLog,
    pauses,
    replicas: () => [replica as unknown as Replica],
    limit: () => ({ hardBytes: HARD_LIMIT, softBytes: LIMIT, softSeconds: SOFT_SECONDS }),
    backlogBytes: () => MB,
    syncMs: () => syncMs,
  });
});

/** Runs the writers and the replica for `ms`. @returns the peak of the replica's pending bytes */
function run(ms: number, takenPerMs: number): number {
  let most = 0;
  for (let i = 0; i < ms; i++) {
    clock.advance(1);
    replica.pendingBytes = Math.max(0, replica.pendingBytes - takenPerMs);
    syncMs = Math.max(1000, syncMs - 1);
    if (clock.monotonicNow() >= pausedUntilMs) {
      history.offset += WRITTEN;
      replica.pendingBytes += WRITTEN;
    }
    pace.check();
    most = Math.max(most, replica.pendingBytes);
  }
  return most;
}

describe('Writers', () => {
  test('are throttled throughout a long full sync, so that the replica stays within its limits', () => {
    replica.state = 'wait_bgsave';
    replica.hasCaughtUp = false;
    let exceededMs = 0;
    for (let second = 0; second < 60; second++) {
      expect(run(1000, 0)).toBeLessThan(HARD_LIMIT);
      if (replica.pendingBytes > LIMIT) exceededMs += 1000;
    }
    expect(pace.waitedMs).toBeGreaterThan(0);
    expect(exceededMs).toBeLessThan(SOFT_SECONDS * 500);
  });

  test('are throttled to the speed of a slow replica, which stays below its limit', () => {
    replica.takesPerSecond = () => 2000 * 1000;
    const most = run(60_000, 2000);
    expect(most).toBeLessThan(LIMIT * 0.8);
    const before = history.offset;
    run(10_000, 2000);
    expect((history.offset - before) / 10_000).toBeGreaterThan(1500);
    run(20_000, 100_000);
    expect(pace.isSlowing).toBe(false);
  });

  test('are not throttled during a short full sync, which may exceed the soft limit for a while', () => {
    replica.state = 'wait_bgsave';
    replica.hasCaughtUp = false;
    syncMs = 3000;
    run(3000, 0);
    replica.state = 'online';
    expect(run(2000, 0)).toBe(5000 * WRITTEN);
    replica.takesPerSecond = () => 50_000 * 1000;
    run(5000, 50_000);
    expect(pace.waitedMs).toBe(0);
    expect(replica.pendingBytes).toBeLessThan(MB);
  });

  test('are not throttled for a small backlog or an unresponsive replica', () => {
    expect(run(1000, 0)).toBe(1000 * WRITTEN);
    replica.makesProgress = false;
    expect(run(9000, 0)).toBe(10_000 * WRITTEN);
    expect(pace.waitedMs).toBe(0);
  });
});
