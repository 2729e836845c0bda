/** What `--export`, `--import` and `--delete` share: their context, their questions and their reports. */
import { addAbortSignal } from 'node:stream';
import type { ProgressBar } from '../../../text/progress-bar.js';
import { inputLines } from '../stdio.js';
import type { ToolContext } from '../tools/tool.js';
import type { Servers } from './servers.js';

export interface Transfer extends ToolContext {
  readonly servers: Servers;
  readonly signal: AbortSignal;
  readonly bar: ProgressBar;
  say(line: string): void;
}

/** Whether someone would see a question, and could answer it. */
export function canAsk({ stdio }: Transfer): boolean {
  return stdio.stdin.isTTY === true && stdio.stderr.isTTY === true;
}

export async function confirm(
  { bar, signal, stdio }: Transfer,
  question: string,
): Promise<boolean> {
  bar.clear();
  stdio.stderr.write(`${question} [y/N] `);
  addAbortSignal(signal, stdio.stdin);
  for await (const answer of inputLines(stdio)) return /^y(es)?$/i.test(answer.trim());
  return false;
}

export function keys(count: number): string {
  return count === 1 ? '1 key' : `${count} keys`;
}

/** The lines of a report that name some of `count` keys. There are none for 0 keys. */
export function keyList(title: string, count: number, examples: readonly string[]): string[] {
  if (count === 0) return [];
  return [[title, ...examples, ...(count > examples.length ? ['...'] : [])].join('\n  ')];
}
