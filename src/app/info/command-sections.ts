/** INFO commandstats, errorstats and latencystats. */
import type { InfoSection } from './context.js';

export const commandStatsSection: InfoSection = {
  name: 'commandstats',
  shown: 'all',
  write(out, { commands, config, stats }): void {
    // Some exporters expect a fixed number of values in these lines.
    const showsSlow = config.follows.slowCommandStatistics;
    for (const command of commands.everything) {
      const { calls, rejected, failed } = command;
      if (calls === 0 && rejected === 0 && failed === 0) continue;
      const usec = Math.floor(command.usec);
      const perCall = calls === 0 ? 0 : usec / calls;
      const slow = showsSlow && stats.slowCalls.get(command.fullName);
      const slowFields = slow
        ? `,slowlog_count=${slow.count},slowlog_time_ms_sum=${slow.sumMs.toFixed(2)}` +
          `,slowlog_time_ms_max=${slow.maxMs.toFixed(2)}`
        : '';
      out.add(
        `cmdstat_${safe(command.fullName)}`,
        `calls=${calls},usec=${usec},usec_per_call=${perCall.toFixed(2)},` +
          `rejected_calls=${rejected},failed_calls=${failed}${slowFields}`,
      );
    }
  },
};

export const errorStatsSection: InfoSection = {
  name: 'errorstats',
  shown: 'default',
  write(out, { stats }): void {
    for (const code of [...stats.errorsByCode.keys()].sort()) {
      out.add(`errorstat_${safe(code)}`, `count=${stats.errorsByCode.get(code)}`);
    }
  },
};

export const latencyStatsSection: InfoSection = {
  name: 'latencystats',
  shown: 'all',
  write(out, { commands, config }): void {
    if (!config.values['latency-tracking']) return;
    const percentiles = config.values['latency-tracking-info-percentiles'];
    const labels = percentiles.map((p) => `p${trimmed(p)}=`);
    for (const command of commands.everything) {
      const { latency } = command;
      if (latency === undefined) continue;
      const values = percentiles.map((p, i) => labels[i] + latency.percentile(p).toFixed(3));
      out.add(`latency_percentiles_usec_${safe(command.fullName)}`, values.join(','));
    }
  },
};

/** A number with at most six decimals. */
function trimmed(n: number): string {
  return String(Number(n.toFixed(6)));
}

/** Replaces the characters that have a meaning in INFO's format. */
function safe(name: string): string {
  return name.replace(/[#:\r\n]/g, '_');
}
