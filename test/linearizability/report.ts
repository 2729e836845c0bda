/** The result of a check: how often each kind of anomaly was found, and its first example. */
import { type Operation, resultOf } from './operation.js';

/** A lost acknowledged write, a stale read, or any other violation. */
export type Anomaly = 'lost' | 'stale' | 'other';

const MAX_RESULT_CHARS = 100;

export class Report {
  /** The writes that were acknowledged, and the reads that were answered by a master. */
  acknowledged = 0;
  reads = 0;
  readonly counts: Record<Anomaly, number> = { lost: 0, stale: 0, other: 0 };
  readonly examples: Partial<Record<Anomaly, string>> = {};

  constructor(readonly name: string) {}

  /** Adds the anomaly "`operation` `problem` `other`". */
  add(anomaly: Anomaly, operation: Operation, problem: string, other?: Operation): void {
    this.counts[anomaly]++;
    this.examples[anomaly] ??= `${show(operation)} ${problem}${other ? ` ${show(other)}` : ''}`;
  }

  toString(): string {
    const { lost, stale, other } = this.counts;
    return [
      `${this.name}: ${lost} of ${this.acknowledged} acknowledged writes lost, ` +
        `${stale} of ${this.reads} reads stale, ${other} other violations`,
      ...Object.entries(this.examples).map(([anomaly, example]) => `  ${anomaly}: ${example}`),
    ].join('\n');
  }
}

function show(operation: Operation): string {
  const { client, end, item, kind, outcome, start } = operation;
  const result = JSON.stringify(resultOf(operation)) ?? outcome.status;
  const short = result.length > MAX_RESULT_CHARS ? `…${result.slice(-MAX_RESULT_CHARS)}` : result;
  return `(${client}, ${start} to ${end}: ${item ? `${kind} ${item}` : kind} -> ${short})`;
}
