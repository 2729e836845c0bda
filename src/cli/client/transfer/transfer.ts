/** What `--export`, `--import` and `--delete` share: their context and their reports. */
import type { ProgressBar } from '../../../text/progress-bar.js';
import type { ToolContext } from '../tools/tool.js';
import type { Servers } from './servers.js';

export interface Transfer extends ToolContext {
  readonly servers: Servers;
  readonly signal: AbortSignal;
  readonly bar: ProgressBar;
  say(line: string): void;
}

export function keys(count: number): string {
  return count === 1 ? '1 key' : `${count} keys`;
}

/** The lines of a report that name some of `count` keys. There are none for 0 keys. */
export function keyList(title: string, count: number, examples: readonly string[]): string[] {
  if (count === 0) return [];
  return [[title, ...examples, ...(count > examples.length ? ['...'] : [])].join('\n  ')];
}
