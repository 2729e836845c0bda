/**
 * Preloaded into the respd process (see observed.mjs) to measure event-loop turns and GC pauses.
 *
 * A turn of libuv's loop runs timers, poll (sleep, then socket callbacks), check (immediates) and
 * close callbacks. An unref'd immediate that reschedules itself runs once per turn, in the check
 * phase, and does not keep the loop from sleeping. The time between two of its runs, minus the idle
 * time that libuv counts, is the time during which no other client could be served:
 *
 *     check ---- timers ---- poll: asleep ~~~~ callbacks ---- check
 *       |<---------- one interval, minus idle time ------------>|
 *
 * On a shared machine a turn also includes waits for a core. Linux counts each thread's CPU time
 * and run-queue time (schedstat); both are read every millisecond and after each long turn. A
 * turn's own time is its length minus the wait, but at least its CPU time, because the wait may
 * have preceded the turn, when the loop woke up. A CPU-bound turn is therefore never underreported,
 * and is overreported by at most SAMPLE_EVERY_MS.
 *
 * The kernel updates a running thread's CPU time only once per tick (4 ms at 250 Hz), or when the
 * process's CPU usage is queried, so that query comes first. Otherwise a 1 ms turn that contains a
 * tick would be reported as 5 ms.
 */
import { openSync, readSync } from 'node:fs';
import { constants, PerformanceObserver, performance } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';

/** schedstat is always read after a turn longer than this. */
const LONG_TURN_MS = 2;
const SAMPLE_EVERY_MS = 1;

const GC_KINDS = new Map([
  [constants.NODE_PERFORMANCE_GC_MINOR, 'minor'],
  [constants.NODE_PERFORMANCE_GC_MAJOR, 'major'],
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL, 'incremental'],
  [constants.NODE_PERFORMANCE_GC_WEAKCB, 'weak callbacks'],
]);

/**
 * @typedef {object} PhaseSummary
 * @property {number} turns
 * @property {number} longTurns turns over `limitMs`
 * @property {number} worstTurnMs
 * @property {number} worstOwnTurnMs the longest turn, excluding waits for a core
 * @property {number} worstOnCoreMs the most CPU time in a turn, which excludes time taken by the
 *   hypervisor
 * @property {Record<string, number>} worstGcMs by kind
 * @property {number} heapBytes
 */

/** @returns {PhaseSummary} */
function emptySummary() {
  return {
    turns: 0,
    longTurns: 0,
    worstTurnMs: 0,
    worstOwnTurnMs: 0,
    worstOnCoreMs: 0,
    worstGcMs: {},
    heapBytes: 0,
  };
}

/** @typedef {{ onCoreMs: number, waitedMs: number }} CoreTime */

/**
 * Returns a function that reads this thread's schedstat. Without schedstat, the function reports
 * zeros.
 * @returns {() => CoreTime}
 */
function coreTimeReader() {
  try {
    const file = openSync('/proc/self/schedstat', 'r');
    const buffer = Buffer.alloc(128);
    return () => {
      process.cpuUsage();
      const text = buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0));
      const [onCoreNs, waitedNs] = text.split(' ').map(Number);
      return { onCoreMs: onCoreNs / 1e6, waitedMs: waitedNs / 1e6 };
    };
  } catch {
    return () => ({ onCoreMs: 0, waitedMs: 0 });
  }
}

/** @param {number} limitMs */
function observe(limitMs) {
  let summary = emptySummary();
  const coreTime = coreTimeReader();
  let turnStart = performance.now();
  let idleAtStart = performance.nodeTiming.idleTime;
  let sampledAt = turnStart;
  let sample = coreTime();
  let hasAnswered = false;

  const turn = () => {
    const now = performance.now();
    const idle = performance.nodeTiming.idleTime;
    const lengthMs = now - turnStart - (idle - idleAtStart);
    let ownMs = lengthMs;
    if (lengthMs > LONG_TURN_MS || now - sampledAt > SAMPLE_EVERY_MS) {
      const later = coreTime();
      const onCoreMs = later.onCoreMs - sample.onCoreMs;
      const waitedMs = later.waitedMs - sample.waitedMs;
      ownMs = Math.min(lengthMs, Math.max(lengthMs - waitedMs, onCoreMs));
      summary.worstOnCoreMs = Math.max(summary.worstOnCoreMs, Math.min(lengthMs, onCoreMs));
      sample = later;
      sampledAt = now;
    }
    if (hasAnswered) {
      summary = emptySummary();
      hasAnswered = false;
    } else {
      summary.turns++;
      if (lengthMs > limitMs) summary.longTurns++;
      if (lengthMs > summary.worstTurnMs) summary.worstTurnMs = lengthMs;
      if (ownMs > summary.worstOwnTurnMs) summary.worstOwnTurnMs = ownMs;
    }
    // Read the clock again, so that the work above does not count toward the next turn.
    turnStart = performance.now();
    idleAtStart = idle;
    setImmediate(turn).unref();
  };

  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { kind } = /** @type {{ kind: number }} */ (/** @type {any} */ (entry).detail);
      const name = GC_KINDS.get(kind) ?? `kind ${kind}`;
      summary.worstGcMs[name] = Math.max(summary.worstGcMs[name] ?? 0, entry.duration);
    }
  }).observe({ entryTypes: ['gc'] });

  // Each message ends a phase, and is answered with its summary. The next phase starts one turn
  // later, because answering takes 1 to 2 ms that are not the server's work.
  process.on('message', (message) => {
    if (message !== 'respd-bench-phase') return;
    process.send?.({
      respdBenchPhase: { ...summary, heapBytes: process.memoryUsage().heapUsed },
    });
    hasAnswered = true;
  });
  process.channel?.unref();
  setImmediate(turn).unref();
}

const limit = process.env.RESPD_BENCH_OBSERVE;
if (limit !== undefined && isMainThread) {
  // Do not observe respd's child processes.
  delete process.env.RESPD_BENCH_OBSERVE;
  process.env.NODE_OPTIONS = process.env.NODE_OPTIONS?.replace(/ --import=\S*observe\.mjs$/, '');
  observe(Number(limit));
}
