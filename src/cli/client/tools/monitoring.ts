/** `--stat` and `--latency`: sample a server at intervals, and reconnect if it restarts. */
import { performance } from 'node:perf_hooks';
import { CommandError } from '../../../server/network/link.js';
import { infoField, infoParts, parseInfo } from '../../../text/info-text.js';
import { humanBytes, twoDecimals } from '../../../text/memory-units.js';
import { UsageError } from '../../usage-error.js';
import type { ClientOptions } from '../client-options.js';
import { openConnection } from '../connection.js';
import { pause } from '../stdio.js';
import type { ToolContext } from './tool.js';

const SECOND_MS = 1000;
const ROWS_PER_HEADER = 20;
const HEADER =
  '------- data ------ --------------------- load -------------------- - child -\n' +
  'keys       mem      clients blocked requests            connections          \n';
const PING_INTERVAL_MS = 10;
const HISTORY_INTERVAL_MS = 15_000;
const CLEAR_LINE = '\x1b[0G\x1b[2K';

export async function showStatistics(context: ToolContext): Promise<number> {
  const { options, stdio } = context;
  let previous: number | undefined;
  for (let row = 0; ; row++) {
    const info = parseInfo((await sample(context, 'INFO')).reply);
    const field = (name: string) => Number(infoField(info, name) ?? 0);
    const databases = [...(info.get('keyspace')?.values() ?? [])];
    const keys = databases.reduce((sum, line) => sum + Number(infoParts(line)['keys']), 0);
    const requests = field('total_commands_processed');
    const activities = [
      field('rdb_bgsave_in_progress') && 'SAVE',
      field('aof_rewrite_in_progress') && 'AOF',
      field('loading') && 'LOAD',
    ];
    const columns = [
      String(keys).padEnd(11),
      `${humanBytes(field('used_memory')).padEnd(8)} `,
      String(field('connected_clients')).padEnd(8),
      String(field('blocked_clients')).padEnd(8),
      `${`${requests} (+${requests - (previous ?? requests)})`.padEnd(19)} `,
      String(field('total_connections_received')).padEnd(12),
      activities.filter(Boolean).join('+'),
    ];
    stdio.stdout.write(`${row % ROWS_PER_HEADER === 0 ? HEADER : ''}${columns.join('')}\n`);
    previous = requests;
    await pause(stdio, options.intervalMs || SECOND_MS);
  }
}

/** Round-trip times in whole milliseconds. */
class Latencies {
  readonly startMs = performance.now();
  private min = Number.POSITIVE_INFINITY;
  private max = 0;
  private total = 0;
  private count = 0;

  add(ms: number): void {
    this.min = Math.min(this.min, Math.floor(ms));
    this.max = Math.max(this.max, Math.ceil(ms));
    this.total += ms;
    this.count++;
  }

  text(format: ClientOptions['format']): string {
    const { count, max, min } = this;
    const avg = twoDecimals(this.total / count);
    if (format === 'readable')
      return `${CLEAR_LINE}min: ${min}, max: ${max}, avg: ${avg} (${count} samples)`;
    if (format?.endsWith('json'))
      return `{"min": ${min}, "max": ${max}, "avg": ${avg}, "count": ${count}}\n`;
    return `${[min, max, avg, count].join(format === 'csv' ? ',' : ' ')}\n`;
  }
}

/** Runs until interrupted in a terminal or with --latency-history; otherwise for one interval. */
export async function measureLatency(context: ToolContext): Promise<number> {
  const { format, intervalMs, wantsHistory } = context.options;
  const { stdout } = context.stdio;
  const periodMs = intervalMs || (wantsHistory ? HISTORY_INTERVAL_MS : SECOND_MS);
  const isEndless = wantsHistory || format === 'readable';
  for (let latencies = new Latencies(); ; await pause(context.stdio, PING_INTERVAL_MS)) {
    latencies.add((await sample(context, 'PING')).ms);
    const passedMs = performance.now() - latencies.startMs;
    if (isEndless || passedMs > periodMs) stdout.write(latencies.text(format));
    if (passedMs <= periodMs) continue;
    if (!isEndless) return 0;
    if (!wantsHistory) continue;
    stdout.write(` -- ${twoDecimals(passedMs / SECOND_MS)} seconds range\n`);
    latencies = new Latencies();
  }
}

/** Sends a command, reconnecting as often as needed. @returns its reply and its round-trip time */
async function sample(
  context: ToolContext,
  command: string,
): Promise<{ reply: string; ms: number }> {
  const { options, stdio } = context;
  for (let attempt = 1; ; attempt++) {
    try {
      if (!context.link.isOpen) Object.assign(context, await openConnection(options));
      if (attempt > 1) stdio.stdout.write('\r\x1b[0K');
      const startMs = performance.now();
      return { reply: await context.link.text(command), ms: performance.now() - startMs };
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      if (error.code !== 'CLOSED') throw new UsageError(`ERROR: ${error.message}`);
      stdio.stdout.write(`\r\x1b[0KReconnecting... ${attempt}\r`);
      await pause(stdio, SECOND_MS);
    }
  }
}
