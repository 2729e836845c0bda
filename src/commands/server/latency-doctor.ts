/** LATENCY DOCTOR: a plain-text report on latency spikes, with advice. */
import type { LatencyEvent, LatencySeries } from '../../server/api/latency.js';

/** What the advice depends on. */
export interface LatencySettings {
  /** `latency-monitor-threshold`, ms; 0: off. */
  readonly thresholdMs: number;
  /** `slowlog-log-slower-than`, µs; negative: off. */
  readonly slowLogUsec: number;
  readonly hz: number;
}

/**
 * @param nowSec by the monotonic clock
 * @returns a human-readable report that ends with a newline
 */
export function diagnoseLatency(
  events: readonly LatencySeries[],
  settings: LatencySettings,
  nowSec: number,
): string {
  if (events.length === 0 && settings.thresholdMs === 0) {
    return (
      'Latency is not being monitored. To enable it, set the shortest delay worth recording: ' +
      'CONFIG SET latency-monitor-threshold <milliseconds>\n'
    );
  }
  if (events.length === 0) {
    return `Nothing has taken ${settings.thresholdMs} ms or longer since monitoring began.\n`;
  }
  let text = 'Latency spikes:\n\n';
  events.forEach((series, i) => {
    text += `${i + 1}. ${describe(series, nowSec)}\n`;
  });
  const advice = new Set(events.flatMap((series) => adviceFor(series.event, settings)));
  text += '\nAdvice:\n\n';
  for (const line of advice) text += `- ${line}\n`;
  return text;
}

function describe(series: LatencySeries, nowSec: number): string {
  const samples = series.samples();
  const values = samples.map((sample) => sample.ms);
  const mean = Math.floor(sum(values) / values.length);
  const deviation = Math.floor(sum(values.map((ms) => Math.abs(ms - mean))) / values.length);
  const period = Math.max(nowSec - samples[0]!.upSec, 1) / samples.length;
  return (
    `${series.event}: ${samples.length} latency spikes (average ${mean}ms, mean deviation ` +
    `${deviation}ms, period ${period.toFixed(2)} sec). Worst of all ${series.maxMs}ms.`
  );
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function adviceFor(event: LatencyEvent, settings: LatencySettings): readonly string[] {
  if (event === 'command') return [...slowLogAdvice(settings), SMALLER_VALUES];
  if (event === 'expire-cycle') {
    return settings.hz < HZ_ENOUGH ? [MORE_OFTEN, SMALLER_VALUES] : [SMALLER_VALUES];
  }
  return ADVICE[event];
}

/** Advice on using the slow log to identify the slow commands. */
function slowLogAdvice({ slowLogUsec, thresholdMs }: LatencySettings): string[] {
  const all = `CONFIG SET slowlog-log-slower-than ${thresholdMs * 1000}`;
  if (slowLogUsec < 0) {
    return [`The slow log is off. Enable it to see which commands are slow: ${all}`];
  }
  const advice = ['SLOWLOG GET shows which commands were slow, and which clients sent them.'];
  if (thresholdMs > 0 && Math.floor(slowLogUsec / 1000) > thresholdMs) {
    advice.push(
      `The slow log threshold is above the latency threshold. To log all of these commands: ${all}`,
    );
  }
  return advice;
}

/** At this `hz` or more, raising it is not recommended. */
const HZ_ENOUGH = 100;

const SMALLER_VALUES =
  'Large values are slow to build, read and delete. Split them over several keys, use SCAN, SSCAN ' +
  'and HSCAN instead of KEYS, SMEMBERS and HGETALL, and put limits on range queries.';
const MORE_OFTEN =
  'Many keys expire at the same time. CONFIG SET hz 100 removes them in more frequent, smaller ' +
  'steps. Adding random jitter to TTLs spreads them out.';
const FASTER_DISK =
  'The disk is slow or contended. Use a dedicated local SSD, or move other write-heavy programs ' +
  'to another disk.';
const MACHINE_BUSY =
  'Normally fast commands were delayed: other programs are competing for the CPU, or the ' +
  'hypervisor is not scheduling this virtual machine. Run `redis-cli --intrinsic-latency 100` on ' +
  'this machine to measure the delays that the system itself causes.';
const GARBAGE =
  'Garbage collection paused the server. Most of its work comes from values held as JavaScript ' +
  'objects (large collections, streams) and from clients with many unsent replies. A larger ' +
  'young generation (node --max-semi-space-size) makes the pauses less frequent.';

const ADVICE: Readonly<Record<LatencyEvent, readonly string[]>> = {
  command: [SMALLER_VALUES],
  'fast-command': [MACHINE_BUSY, GARBAGE],
  'expire-cycle': [MORE_OFTEN],
  'eviction-cycle': [
    'Many keys were evicted at once, as happens after lowering maxmemory or storing large values. ' +
      'Lower maxmemory in steps, and leave headroom for the largest value.',
  ],
  'active-defrag-cycle': [
    'Active defragmentation moved large collections. Lower active-defrag-cycle-max to move less ' +
      'per cycle.',
  ],
  'snapshot-slice': [
    'Steps of a snapshot were slow because of large values. Use smaller values, or take ' +
      'snapshots less often.',
  ],
  'aof-write': [FASTER_DISK],
  'aof-write-pending-fsync': [FASTER_DISK],
  'aof-write-active-child': [
    'AOF writes competed with a snapshot for the disk. no-appendfsync-on-rewrite yes reduces the ' +
      'disk load during snapshots, at the risk of losing more writes if the machine crashes.',
    FASTER_DISK,
  ],
  'aof-write-alone': [FASTER_DISK],
  'aof-rename': [FASTER_DISK],
  'aof-fsync-always': [
    'With appendfsync always, every write waits for an fsync. With everysec it does not, but a ' +
      'crash can lose a second of writes.',
    FASTER_DISK,
  ],
  gc: [GARBAGE],
  'event-loop': [
    'Event-loop iterations were long: clients waited behind a slow command (see above), a long ' +
      'pipeline, or many other clients.',
  ],
};
