/** `--keystats`: the largest keys by memory and by length, and the distributions of sizes and names. */
import { humanBytes } from '../../../text/memory-units.js';
import { quoteBytes } from '../../../text/quote.js';
import { MEASURES, type Measured, measure, TypeTotals } from './big-keys.js';
import { average, rank, surveyKeys } from './key-survey.js';
import type { ToolContext } from './tool.js';

const INTRODUCTION = `
# Scanning the entire keyspace to find the biggest keys and distribution information.
# Use -i 0.1 to sleep 0.1 sec per 100 SCAN commands (not usually needed).
# Use --cursor <n> to start the scan at the cursor <n> (usually after a Ctrl-C).
# Use --top <n> to display <n> top key sizes (default is 10).
# Ctrl-C to stop the scan.

`;
/** The upper bounds of the rows for key names, in bytes. */
const NAME_BOUNDS = [5, 8, 16, 20, 24, 27, 29].map((bits) => 2 ** bits);

type Types = Map<string, { memory: TypeTotals; length: TypeTotals }>;

/** Counts keys by a size in bytes. */
class Distribution {
  readonly counts = new Map<number, number>();
  keys = 0;
  total = 0;

  add(size: number): void {
    this.counts.set(size, (this.counts.get(size) ?? 0) + 1);
    this.keys++;
    this.total += size;
  }

  /** Each size in ascending order, with the number of keys up to it. */
  cumulative(): [size: number, keys: number][] {
    let keys = 0;
    return [...this.counts]
      .sort(([a], [b]) => a - b)
      .map(([size, count]) => {
        keys += count;
        return [size, keys];
      });
  }

  row(size: number, keys: number, width: number): string {
    return columns(
      [bytes(size), `${((100 * keys) / this.keys).toFixed(4)}%`, keys],
      [width, 10, 11],
    );
  }
}

export async function showKeyStatistics(context: ToolContext): Promise<number> {
  const { program, startCursor, topCount } = context.options;
  const [sizes, names] = [new Distribution(), new Distribution()];
  const top: Measured[] = [];
  const types: Types = new Map();
  const { cursor, keyCount, sampled } = await surveyKeys(context, {
    introduction: INTRODUCTION,
    startCursor,
    async measure(key) {
      const [memory, length] = await Promise.all([
        measure(context, key, 'memory'),
        measure(context, key, 'length'),
      ]);
      return memory && length && { memory, length };
    },
    add({ length, memory }) {
      const totals = types.get(memory.type) ?? {
        memory: new TypeTotals('bytes'),
        length: new TypeTotals(MEASURES.get(memory.type)?.[1] ?? ''),
      };
      types.set(memory.type, totals);
      totals.memory.add(memory);
      totals.length.add(length);
      sizes.add(memory.size);
      names.add(memory.key.length);
      rank(top, memory, topCount);
      return undefined;
    },
  });
  const sections = [
    [
      `${average(100 * Math.min(sampled, keyCount), keyCount).padStart(6)}% keys scanned`,
      `Keys sampled: ${sampled}`,
      `Keys size:    ${bytes(sizes.total)}`,
    ],
    [
      `--- Top ${topCount} key sizes ---`,
      ...top.map((entry, i) => columns([i + 1, bytes(entry.size), label(entry)], [3, 8, 0])),
    ],
    ['--- Top size per type ---', ...biggestRows(types, 'memory', 'is')],
    ['--- Top length and cardinality per type ---', ...biggestRows(types, 'length', 'has')],
    sizeTable(sizes),
    nameTable(names),
    typeTable(types, sampled),
  ];
  const advice = `Use '${program} --keystats --cursor ${cursor}' to restart from the last cursor.`;
  if (cursor !== '0') sections.push(['Scan interrupted:', advice]);
  context.stdio.stdout.write(`${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`);
  return 0;
}

function biggestRows(types: Types, by: 'memory' | 'length', verb: string): string[] {
  return [...types.values()].flatMap((totals) => {
    const { biggest, unit } = totals[by];
    return biggest ? `${label(biggest)} ${verb} ${amount(biggest.size, unit)}` : [];
  });
}

/** Has a row for the smallest key, and for the percentiles 50, 75, 87.5 and so on. */
function sizeTable(sizes: Distribution): string[] {
  if (sizes.keys === 0) return ['No key size samples collected'];
  const lines = ['Key size Percentile Total keys', '-------- ---------- -----------'];
  const mean = sizes.total / sizes.keys;
  let [tail, squares] = [sizes.keys, 0];
  for (const [size, keys] of sizes.cumulative()) {
    squares += sizes.counts.get(size)! * (size - mean) ** 2;
    const larger = sizes.keys - keys;
    if (larger <= tail) lines.push(sizes.row(size, keys, 8));
    while (larger > 0 && larger <= tail) tail /= 2;
  }
  const deviation = bytes(Math.sqrt(squares / sizes.keys));
  return [...lines, `Note: 0.01% size precision, Mean: ${bytes(mean)}, StdDeviation: ${deviation}`];
}

function nameTable(names: Distribution): string[] {
  const lengths = names.cumulative();
  const rowOf = (length: number) =>
    Math.min(lengths.at(-1)![0], ...NAME_BOUNDS.filter((bound) => bound >= length));
  const rows = new Map(lengths.map(([length, keys]) => [rowOf(length), keys]));
  return [
    'Key name length Percentile Total keys',
    '--------------- ---------- -----------',
    ...[...rows].map(([length, keys]) => names.row(length, keys, 15)),
    `Total key length is ${bytes(names.total)} (${names.keys && bytes(names.total / names.keys)} avg)`,
  ];
}

function typeTable(types: Types, sampled: number): string[] {
  const rows = [...types].map(([type, { length, memory }]) => {
    const { keys, size, unit } = length;
    const mean = unit === 'bytes' ? bytes(size / keys) : average(size, keys);
    const counts = [type.padEnd(10), keys, `${average(100 * keys, sampled)}%`];
    const lengths = unit === '' ? ['- ', '- '] : [amount(size, unit), mean];
    return columns(
      [...counts, bytes(memory.size), bytes(memory.size / keys), ...lengths],
      [0, 11, 7, 8, 8, 18, 11],
    );
  });
  return [
    'Type        Total keys  Keys % Tot size Avg size  Total length/card Avg ln/card',
    '--------- ------------ ------- -------- -------- ------------------ -----------',
    ...rows,
  ];
}

function columns(cells: readonly unknown[], widths: readonly number[]): string {
  return cells.map((cell, i) => String(cell).padStart(widths[i]!)).join(' ');
}

function label({ key, type }: Measured): string {
  return `${type.padEnd(10)} ${quoteBytes(key)}`;
}

function amount(size: number, unit: string): string {
  return unit === 'bytes' ? bytes(size) : `${size} ${unit}`;
}

function bytes(size: number): string {
  return humanBytes(Math.floor(size));
}
