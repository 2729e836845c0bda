/** `--scan`, and the iteration over the keyspace that it shares with `--bigkeys`. */
import { quoteBytes } from '../../../text/quote.js';
import { UsageError } from '../../usage-error.js';
import type { ClientOptions } from '../client-options.js';
import { unquoted } from '../command-words.js';
import { pause } from '../stdio.js';
import type { ToolContext } from './tool.js';

const LINE_END = Buffer.from('\n');

export function patternOf({ hasQuotedPattern, pattern }: ClientOptions): ClientOptions['pattern'] {
  return hasQuotedPattern ? unquoted(Buffer.from(pattern!)) : pattern;
}

/** Yields each SCAN reply. */
export async function* scanBatches(
  { link, options }: ToolContext,
  start = '0',
): AsyncGenerator<{ cursor: string; keys: Buffer[] }> {
  const pattern = patternOf(options);
  const filter = pattern === undefined ? [] : ['MATCH', pattern];
  let cursor = start;
  do {
    const reply = await link
      .command('SCAN', cursor, ...filter, 'COUNT', options.scanCount)
      .catch((error) => {
        throw link.isOpen ? new UsageError(`SCAN error: ${error.message}`) : error;
      });
    const [next, keys] = reply as [Buffer, Buffer[]];
    cursor = String(next);
    yield { cursor, keys };
  } while (cursor !== '0');
}

export async function listKeys(context: ToolContext): Promise<number> {
  const { options, stdio } = context;
  const shown = (key: Buffer) =>
    options.format === 'readable' ? Buffer.from(quoteBytes(key)) : key;
  for await (const { keys } of scanBatches(context)) {
    if (keys.length > 0)
      stdio.stdout.write(Buffer.concat(keys.flatMap((key) => [shown(key), LINE_END])));
    await pause(stdio, options.intervalMs);
  }
  return 0;
}
