/**
 * The scan behind `--bigkeys`, `--memkeys`, `--hotkeys` and `--keystats`. It shows a progress bar,
 * and Ctrl-C ends it early, so that the tool reports what it has seen.
 */
import { performance } from 'node:perf_hooks';
import { optional } from '../../../server/network/link.js';
import { twoDecimals } from '../../../text/memory-units.js';
import { ProgressBar } from '../../../text/progress-bar.js';
import { pause } from '../stdio.js';
import { scanBatches } from './scan.js';
import type { ToolContext } from './tool.js';

/** -i pauses once per this many SCAN commands. */
const SCANS_PER_PAUSE = 100;

export interface Survey<T> {
  readonly introduction: string;
  readonly startCursor?: string;
  /** @returns undefined if the key was deleted after SCAN returned it */
  measure(key: Buffer): Promise<T | undefined>;
  /** @returns a finding to print at once */
  add(measured: T): string | undefined;
}

export interface SurveyResult {
  readonly sampled: number;
  readonly keyCount: number;
  /** '0' unless the scan was interrupted. */
  readonly cursor: string;
}

export async function surveyKeys<T>(
  context: ToolContext,
  survey: Survey<T>,
): Promise<SurveyResult> {
  const { link, options, stdio } = context;
  const keyCount = Math.max(Number(await link.command('DBSIZE')), 1);
  // A replica in a cluster would redirect the commands that measure its keys.
  await optional(link.command('READONLY'));
  const bar = new ProgressBar('Scanning', stdio.stderr, () => performance.now());
  let [sampled, scans, isInterrupted] = [0, 0, false];
  const interrupt = () => {
    isInterrupted = true;
  };
  process.once('SIGINT', interrupt);
  stdio.stdout.write(survey.introduction);
  try {
    for await (const { cursor, keys } of scanBatches(context, survey.startCursor)) {
      const progress = percent(sampled, keyCount);
      for (const measured of await Promise.all(keys.map(survey.measure))) {
        if (measured === undefined) continue;
        sampled++;
        const finding = survey.add(measured);
        if (finding === undefined) continue;
        bar.clear();
        stdio.stdout.write(`[${progress}%] ${finding}\n`);
      }
      if (isInterrupted) return { sampled, keyCount, cursor };
      bar.show(sampled / keyCount);
      if (++scans % SCANS_PER_PAUSE === 0) await pause(stdio, options.intervalMs);
    }
    return { sampled, keyCount, cursor: '0' };
  } finally {
    process.off('SIGINT', interrupt);
    bar.clear();
  }
}

export function introduction(subject: string): string {
  return `
# Scanning the entire keyspace to find ${subject} keys as well as
# average sizes per key type.  You can use -i 0.1 to sleep 0.1 sec
# per 100 SCAN commands (not usually needed).

`;
}

export function summaryHeading({ cursor, keyCount, sampled }: SurveyResult): string {
  const progress = cursor === '0' ? '' : `[${percent(sampled, keyCount)}%] `;
  return `\n-------- summary -------\n\n${progress}Sampled ${sampled} keys in the keyspace!`;
}

/** Keeps the `limit` largest entries in `top`, the largest first. @returns whether the entry is one */
export function rank<T extends { readonly size: number }>(
  top: T[],
  entry: T,
  limit: number,
): boolean {
  const at = top.findLastIndex(({ size }) => size >= entry.size) + 1;
  top.splice(at, 0, entry);
  if (top.length > limit) top.pop();
  return at < limit;
}

export function average(total: number, count: number): string {
  return twoDecimals(count === 0 ? 0 : total / count);
}

export function percent(part: number, whole: number): string {
  return average(100 * part, whole).padStart(5, '0');
}
