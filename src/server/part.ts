/**
 * The hooks of a server component: its cron tasks, the directives that it follows, and the counters
 * that CONFIG RESETSTAT resets. Every member is optional. The server keeps its parts in a list and
 * calls each hook on all of them, so adding a part takes one line.
 */
import type { Config } from './config/config.js';
import type { Cron } from './cron.js';

export interface ServerPart {
  /** Registers the part's cron tasks. */
  schedule?(cron: Cron, config: Config): void;
  /** Subscribes to the directives that the part caches. */
  applyConfig?(config: Config): void;
  /** CONFIG RESETSTAT: resets the part's counters. */
  resetStats?(): void;
  /** Called when the server stops. The part must start no new work. */
  stop?(): void;
}
