/**
 * `oom-score-adj`: how likely the Linux OOM killer is to choose this process. The original value is
 * saved while ours is in force, and restored when the directive is turned off.
 *
 * Source: https://www.kernel.org/doc/html/latest/filesystems/proc.html (oom_score_adj)
 */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Log } from '../server/api/log.js';
import type { Config } from '../server/config/config.js';

const MAX = 1000;
const PATH = '/proc/self/oom_score_adj';
/** Indexes into `oom-score-adj-values`. The last is for snapshot workers. */
const MASTER = 0;
const REPLICA = 1;
const WORKER = 2;

export class OomScore {
  /** The process's original value; undefined while that value is in force. */
  private own: number | undefined = undefined;

  constructor(
    private readonly config: Config,
    private readonly log: Log,
    private readonly path = PATH,
  ) {
    config.onChange(['oom-score-adj', 'oom-score-adj-values'], () => this.apply());
  }

  /**
   * @returns the error for CONFIG SET if the value cannot be set; the server log has the details
   */
  apply(): string | undefined {
    const { 'oom-score-adj': mode, 'oom-score-adj-values': values } = this.config.values;
    if (mode === 'no' && this.own === undefined) return undefined;
    try {
      const own = this.own ?? Number(readFileSync(this.path, 'utf8'));
      const value = this.config.values.replicaof === null ? values[MASTER]! : values[REPLICA]!;
      writeFileSync(this.path, mode === 'no' ? String(own) : this.score(own, value));
      this.own = mode === 'no' ? undefined : own;
      return undefined;
    } catch (error) {
      this.log.warning(`Unable to write oom_score_adj: ${(error as Error).message}`);
      return 'Failed to set current oom_score_adj. Check server logs.';
    }
  }

  /** Applies the background value to a snapshot worker, if the directive is on. */
  applyToWorker(pid: number): void {
    if (this.own === undefined) return;
    try {
      const value = this.config.values['oom-score-adj-values'][WORKER]!;
      writeFileSync(`/proc/${pid}/oom_score_adj`, this.score(this.own, value));
    } catch (error) {
      this.log.warning(`Unable to write oom_score_adj: ${(error as Error).message}`);
    }
  }

  private score(own: number, value: number): string {
    const wanted = this.config.values['oom-score-adj'] === 'absolute' ? value : own + value;
    return String(Math.max(-MAX, Math.min(MAX, wanted)));
  }
}
