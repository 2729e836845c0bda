/** The interface of HOTKEYS. See observability/hot-keys.ts. */
import type { HeavyHitter } from '../../datastructs/heavy-hitters.js';

export interface HotKeysOptions {
  readonly byCpu: boolean;
  readonly byNet: boolean;
  /** The number of keys to report. */
  readonly count: number;
  /** The length of the session in ms; 0 to run until stopped. */
  readonly durationMs: number;
  /** One in this many commands is sampled. */
  readonly sampleRatio: number;
  /** The hash slots to track; undefined for all. */
  readonly slots?: ReadonlySet<number> | undefined;
}

export interface CommandCosts {
  micros: number;
  bytes: number;
}

export interface HotKeysReport {
  readonly options: HotKeysOptions;
  readonly isActive: boolean;
  /** Unix ms. */
  readonly startMs: number;
  readonly durationMs: number;
  /** Totals over all commands, sampled or not. */
  readonly allMicros: number;
  readonly allBytes: number;
  /** With `slots`: the totals over their commands, and over the sampled ones. */
  readonly selected: CommandCosts;
  readonly sampled: CommandCosts;
  /** The CPU time of the process. */
  readonly cpuUserMs: number;
  readonly cpuSystemMs: number;
  /** The network bytes of the sampled commands. */
  readonly netBytes: number;
  readonly byCpu: readonly HeavyHitter[];
  readonly byNet: readonly HeavyHitter[];
}

export interface HotKeysApi {
  /** Whether a session is running. */
  readonly isActive: boolean;
  /** Starts a session, discarding earlier results. */
  start(options: HotKeysOptions): void;
  /** Stops the session and keeps its results. */
  stop(): void;
  /** Stops the session and discards its results. */
  reset(): void;
  /** The results; undefined if there has been no session since the last reset. */
  report(): HotKeysReport | undefined;
}
