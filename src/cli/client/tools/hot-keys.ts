/** `--hotkeys`: lists the keys with the highest LFU counters. The server needs an LFU policy. */
import { quoteBytes } from '../../../text/quote.js';
import { introduction, rank, summaryHeading, surveyKeys } from './key-survey.js';
import type { ToolContext } from './tool.js';

const LISTED_KEYS = 16;

export async function findHotKeys(context: ToolContext): Promise<number> {
  const top: { key: Buffer; size: number }[] = [];
  const result = await surveyKeys(context, {
    introduction: introduction('hot'),
    async measure(key) {
      const counter = await context.link.command('OBJECT', 'FREQ', key);
      return counter === null ? undefined : { key, size: Number(counter) };
    },
    add: (entry) =>
      entry.size > 0 && rank(top, entry, LISTED_KEYS)
        ? `Hot key ${quoteBytes(entry.key)} found so far with counter ${entry.size}`
        : undefined,
  });
  const lines = top.map(
    ({ key, size }) => `hot key found with counter: ${size}\tkeyname: ${quoteBytes(key)}\n`,
  );
  context.stdio.stdout.write(`${summaryHeading(result)}\n${lines.join('')}`);
  return 0;
}
