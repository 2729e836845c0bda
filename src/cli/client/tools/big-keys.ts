/** `--bigkeys` and `--memkeys`: scan the keyspace, and report the largest key and the totals of each type. */
import { type Argument, optional } from '../../../server/network/link.js';
import { quoteBytes } from '../../../text/quote.js';
import {
  average,
  introduction,
  percent,
  type SurveyResult,
  summaryHeading,
  surveyKeys,
} from './key-survey.js';
import type { ToolContext } from './tool.js';

/** The command that measures each type, and its unit. --bigkeys only counts the keys of other types. */
export const MEASURES = new Map<string, readonly [command: string, unit: string]>([
  ['list', ['LLEN', 'items']],
  ['hash', ['HLEN', 'fields']],
  ['stream', ['XLEN', 'entries']],
  ['string', ['STRLEN', 'bytes']],
  ['set', ['SCARD', 'members']],
  ['zset', ['ZCARD', 'members']],
]);

export interface Measured {
  readonly key: Buffer;
  readonly type: string;
  readonly size: number;
}

export class TypeTotals {
  keys = 0;
  size = 0;
  biggest: Measured | undefined = undefined;

  constructor(readonly unit: string) {}

  /** @returns whether the key is the biggest so far */
  add(measured: Measured): boolean {
    this.keys++;
    this.size += measured.size;
    if (measured.size <= (this.biggest?.size ?? 0)) return false;
    this.biggest = measured;
    return true;
  }
}

export async function findBigKeys(context: ToolContext): Promise<number> {
  const { options, stdio } = context;
  const newTotals = (type: string) =>
    new TypeTotals(options.mode === 'memkeys' ? 'bytes' : (MEASURES.get(type)?.[1] ?? '?'));
  const types = new Map([...MEASURES.keys()].map((type) => [type, newTotals(type)]));
  let nameBytes = 0;
  const result = await surveyKeys(context, {
    introduction: introduction('biggest'),
    measure: (key) => measure(context, key, options.mode === 'memkeys' ? 'memory' : 'length'),
    add(measured) {
      const { key, size, type } = measured;
      const totals = types.getOrInsertComputed(type, () => newTotals(type));
      nameBytes += key.length;
      if (!totals.add(measured)) return undefined;
      return `Biggest ${type.padEnd(6)} found so far ${quoteBytes(key)} with ${size} ${totals.unit}`;
    },
  });
  stdio.stdout.write(summary(types, result, nameBytes));
  return 0;
}

export async function measure(
  { link, options, stdio }: ToolContext,
  key: Buffer,
  by: 'memory' | 'length',
): Promise<Measured | undefined> {
  const type = await link.text('TYPE', key);
  if (type === 'none') return undefined;
  const { memorySamples } = options;
  const samples = memorySamples === undefined ? [] : ['SAMPLES', memorySamples];
  const command = by === 'memory' ? 'MEMORY' : MEASURES.get(type)?.[0];
  if (command === undefined) return { key, type, size: 0 };
  const args: Argument[] = by === 'memory' ? ['USAGE', key, ...samples] : [key];
  const size = await optional(link.command(command, ...args));
  if (size === null)
    stdio.stderr.write(
      `Warning:  ${command} on ${quoteBytes(key)} failed (may have changed type)\n`,
    );
  return { key, type, size: Number(size) };
}

function summary(
  types: ReadonlyMap<string, TypeTotals>,
  result: SurveyResult,
  nameBytes: number,
): string {
  const { sampled } = result;
  const lines = [
    summaryHeading(result),
    `Total key length in bytes is ${nameBytes} (avg len ${average(nameBytes, sampled)})\n`,
  ];
  for (const [type, { biggest, unit }] of types) {
    if (biggest !== undefined)
      lines.push(
        `Biggest ${type.padStart(6)} found ${quoteBytes(biggest.key)} has ${biggest.size} ${unit}`,
      );
  }
  lines.push('');
  for (const [type, { keys, size, unit }] of types) {
    lines.push(
      `${keys} ${type}s with ${size} ${unit} (${percent(keys, sampled)}% of keys, avg size ${average(size, keys)})`,
    );
  }
  return `${lines.join('\n')}\n`;
}
