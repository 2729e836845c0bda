/**
 * Samples the server's statistics once a second and keeps the last ten minutes, so that the charts
 * of the web UI are filled as soon as it opens.
 */
import { type ErrorSink, guarded } from '../platform/guarded.js';
import { clearInterval, setInterval } from '../platform/timers.js';
import { type InfoFields, infoField, parseInfo } from '../text/info-text.js';
import type { HistorySample } from './contract/status.js';

const LENGTH = 600;
const PERIOD_MS = 1000;
const SECTIONS = ['clients', 'cpu', 'memory', 'stats'];

/** Cumulative counters. A sample is the difference between two readings. */
interface Totals {
  readonly time: number;
  readonly commands: number;
  readonly commandUsec: number;
  readonly cpuSeconds: number;
  readonly hits: number;
  readonly misses: number;
  readonly inBytes: number;
  readonly outBytes: number;
}

export interface HistoryParts {
  readonly onError?: ErrorSink;
  /** Monotonic time in milliseconds. */
  now(): number;
  /** The output of INFO for these sections. */
  info(sections: readonly string[]): string;
  /** Total execution time of all commands so far, in microseconds. */
  commandUsec(): number;
  /** The web UI's own clients and traffic, which are subtracted. */
  readonly own: { readonly count: number; readonly inBytes: number; readonly outBytes: number };
}

export class History {
  private readonly samples: HistorySample[] = [];
  private before: Totals | undefined = undefined;
  private timer: NodeJS.Timeout | undefined = undefined;

  constructor(private readonly parts: HistoryParts) {}

  start(): void {
    this.timer ??= setInterval(
      guarded(() => this.sample(), this.parts.onError),
      PERIOD_MS,
    );
    this.timer.unref();
  }

  stop(): void {
    clearInterval(this.timer);
    this.timer = undefined;
    this.before = undefined;
    this.samples.length = 0;
  }

  /** The samples whose time is after `sinceMs`, oldest first. */
  since(sinceMs: number): HistorySample[] {
    return this.samples.filter(({ time }) => time > sinceMs);
  }

  /** Records a sample for the interval since the last call. */
  sample(): void {
    const info = parseInfo(this.parts.info(SECTIONS));
    const now = this.totals(info);
    const { before } = this;
    this.before = now;
    if (before === undefined || now.time <= before.time) return;
    const seconds = (now.time - before.time) / 1000;
    const commands = Math.max(0, now.commands - before.commands);
    const hits = Math.max(0, now.hits - before.hits);
    const lookups = hits + Math.max(0, now.misses - before.misses);
    this.samples.push({
      time: now.time,
      commandsPerSecond: commands / seconds,
      cpu: (now.cpuSeconds - before.cpuSeconds) / seconds,
      usecPerCommand:
        commands > 0 ? Math.max(0, now.commandUsec - before.commandUsec) / commands : 0,
      usedBytes: numberIn(info, 'used_memory'),
      residentBytes: numberIn(info, 'used_memory_rss'),
      hitRate: lookups > 0 ? hits / lookups : null,
      clients: numberIn(info, 'connected_clients') - this.parts.own.count,
      inBytesPerSecond: Math.max(0, now.inBytes - before.inBytes) / seconds,
      outBytesPerSecond: Math.max(0, now.outBytes - before.outBytes) / seconds,
    });
    if (this.samples.length > LENGTH) this.samples.shift();
  }

  private totals(info: InfoFields): Totals {
    return {
      time: this.parts.now(),
      commands: numberIn(info, 'total_commands_processed'),
      commandUsec: this.parts.commandUsec(),
      cpuSeconds: numberIn(info, 'used_cpu_sys') + numberIn(info, 'used_cpu_user'),
      hits: numberIn(info, 'keyspace_hits'),
      misses: numberIn(info, 'keyspace_misses'),
      inBytes: numberIn(info, 'total_net_input_bytes') - this.parts.own.inBytes,
      outBytes: numberIn(info, 'total_net_output_bytes') - this.parts.own.outBytes,
    };
  }
}

export function numberIn(info: InfoFields, field: string): number {
  return Number(infoField(info, field) ?? 0);
}
