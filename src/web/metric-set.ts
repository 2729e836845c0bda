/** Collects the metrics of one Prometheus scrape. */
import type { Metric, Registry } from 'prom-client';

const PREFIX = 'redis_';
/** One sample of a metric. `part` is a suffix for the metric's name, such as `_sum`. */
export type Sample = readonly [labels: Record<string, string>, value: number, part?: string];

/** Collects samples, which prom-client renders in the text exposition format. */
export class Metrics {
  constructor(private readonly registry: Registry) {}

  gauge(name: string, help: string, value: number): void {
    this.add('gauge', name, help, [[{}, value]]);
  }

  add(
    type: 'gauge' | 'counter' | 'summary',
    name: string,
    help: string,
    samples: readonly Sample[],
  ): void {
    if (samples.length === 0) return;
    const fullName = PREFIX + name;
    const values = samples.map(([labels, value, part]) => ({
      labels,
      value,
      metricName: part === undefined ? fullName : fullName + part,
    }));
    const metric = {
      name: fullName,
      help,
      type,
      get: async () => ({ name: fullName, help, type, values }),
    };
    this.registry.registerMetric(metric as unknown as Metric);
  }

  async render(): Promise<{ text: string; contentType: string }> {
    return { text: await this.registry.metrics(), contentType: this.registry.contentType };
  }
}
