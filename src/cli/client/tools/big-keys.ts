/** `--bigkeys` and `--memkeys`: scan the keyspace, and report the largest key and the totals of each type. */
import { performance } from 'node:perf_hooks';
import { type Argument, optional } from '../../../server/network/link.js';
import { twoDecimals } from '../../../text/memory-units.js';
import { ProgressBar } from '../../../text/progress-bar.js';
import { quoteBytes } from '../../../text/quote.js';
import { pause } from '../stdio.js';
import { scanBatches } from './scan.js';
import type { ToolContext } from './tool.js';

/** The command that measures each type, and its unit. --bigkeys only counts the keys of other types. */
const MEASURES = new Map<string, readonly [command: string, unit: string]>([
  ['list', ['LLEN', 'items']],
  ['hash', ['HLEN', 'fields']],
  ['stream', ['XLEN', 'entries']],
  ['string', ['STRLEN', 'bytes']],
  ['set', ['SCARD', 'members']],
  ['zset', ['ZCARD', 'members']],
]);
/** -i pauses once per this many SCAN commands. */
const SCANS_PER_PAUSE = 100;
const INTRODUCTION = `
# Scanning the entire keyspace to find biggest keys as well as
# average sizes per key type.  You can use -i 0.1 to sleep 0.1 sec
# per 100 SCAN commands (not usually needed).

`;

interface Measured {
  readonly key: Buffer;
  readonly type: string;
  readonly size: number;
}

class TypeTotals {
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
  const { link, options, stdio } = context;
  const newTotals = (type: string) =>
    new TypeTotals(options.mode === 'memkeys' ? 'bytes' : (MEASURES.get(type)?.[1] ?? '?'));
  const types = new Map([...MEASURES.keys()].map((type) => [type, newTotals(type)]));
  const keyCount = Math.max(Number(await link.command('DBSIZE')), 1);
  // A replica in a cluster would redirect the commands that measure its keys.
  await optional(link.command('READONLY'));
  const bar = new ProgressBar('Scanning', stdio.stderr, () => performance.now());
  let [sampled, nameBytes, scans] = [0, 0, 0];
  stdio.stdout.write(INTRODUCTION);
  try {
    for await (const keys of scanBatches(context)) {
      const progress = percent(sampled, keyCount);
      for (const measured of await Promise.all(keys.map((key) => measure(context, key)))) {
        const { key, size, type } = measured;
        // The key was deleted after SCAN returned it.
        if (type === 'none') continue;
        const totals = types.get(type) ?? newTotals(type);
        types.set(type, totals);
        sampled++;
        nameBytes += key.length;
        if (!totals.add(measured)) continue;
        bar.clear();
        stdio.stdout.write(
          `[${progress}%] Biggest ${type.padEnd(6)} found so far ${quoteBytes(key)} with ${size} ${totals.unit}\n`,
        );
      }
      bar.show(sampled / keyCount);
      if (++scans % SCANS_PER_PAUSE === 0) await pause(stdio, options.intervalMs);
    }
  } finally {
    bar.clear();
  }
  stdio.stdout.write(summary(types, sampled, nameBytes));
  return 0;
}

async function measure({ link, options, stdio }: ToolContext, key: Buffer): Promise<Measured> {
  const type = await link.text('TYPE', key);
  const { memorySamples, mode } = options;
  const samples = memorySamples === undefined ? [] : ['SAMPLES', memorySamples];
  const command = mode === 'memkeys' ? 'MEMORY' : MEASURES.get(type)?.[0];
  if (command === undefined || type === 'none') return { key, type, size: 0 };
  const args: Argument[] = mode === 'memkeys' ? ['USAGE', key, ...samples] : [key];
  const size = await optional(link.command(command, ...args));
  if (size === null)
    stdio.stderr.write(
      `Warning:  ${command} on ${quoteBytes(key)} failed (may have changed type)\n`,
    );
  return { key, type, size: Number(size) };
}

function summary(
  types: ReadonlyMap<string, TypeTotals>,
  sampled: number,
  nameBytes: number,
): string {
  const lines = [
    '\n-------- summary -------\n',
    `Sampled ${sampled} keys in the keyspace!`,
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

function average(total: number, count: number): string {
  return twoDecimals(count === 0 ? 0 : total / count);
}

function percent(part: number, whole: number): string {
  return average(100 * part, whole).padStart(5, '0');
}
