/** Collects the metrics of one Prometheus scrape, and renders them in the text exposition format. */

const PREFIX = 'redis_';
const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8';
/** One sample of a metric. `part` is a suffix for the metric's name, such as `_sum`. */
export type Sample = readonly [labels: Record<string, string>, value: number, part?: string];

export class Metrics {
  /** The lines of each metric, by name. Prometheus rejects a scrape that declares a name twice. */
  private readonly rendered = new Map<string, string>();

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
    if (this.rendered.has(name)) throw new Error(`The metric ${fullName} was added twice`);
    let text = `# HELP ${fullName} ${escaped(help)}\n# TYPE ${fullName} ${type}\n`;
    for (const [labels, value, part = ''] of samples) {
      text += `${fullName}${part}${labelList(labels)} ${valueText(value)}\n`;
    }
    this.rendered.set(name, text);
  }

  render(): { text: string; contentType: string } {
    return { text: [...this.rendered.values()].join('\n'), contentType: CONTENT_TYPE };
  }
}

function labelList(labels: Record<string, string>): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${escaped(value).replaceAll('"', '\\"')}"`,
  );
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');
}

function valueText(value: number): string {
  if (Math.abs(value) !== Number.POSITIVE_INFINITY) return String(value);
  return value > 0 ? '+Inf' : '-Inf';
}
