/**
 * Runs notification and client-reconfig scripts, without a shell. A script that exits with 1 or
 * dies from a signal is retried with exponential backoff. A script that runs too long is killed.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { constants as system } from 'node:os';
import { resolve } from 'node:path';
import type { Config } from '../server/config/config.js';
import { fromLatin1 } from '../server/config/config-text.js';
import type { SentinelView } from './state/view.js';

const QUEUE_MAX = 256;
const RUNNING_MAX = 16;
const RUNS_MAX = 10;
const TRY_AGAIN = 1;
/** The exit code reported for a script that could not be started. */
const NOT_STARTED = 2;

export interface ScriptJob {
  readonly argv: readonly string[];
  runs: number;
  /** Monotonic start time, actual or scheduled. */
  startMs: number;
  child: ChildProcess | undefined;
}

export class ScriptQueue {
  /** Running and queued jobs, oldest first. */
  readonly jobs = new Set<ScriptJob>();

  constructor(
    private readonly view: SentinelView,
    private readonly config: Config,
  ) {}

  get running(): number {
    return [...this.jobs].filter(({ child }) => child !== undefined).length;
  }

  isExecutable(script: string): boolean {
    try {
      accessSync(this.pathOf(script), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  }

  add(argv: readonly string[]): void {
    const { jobs } = this;
    jobs.add({ argv, runs: 0, startMs: 0, child: undefined });
    if (jobs.size > QUEUE_MAX) jobs.delete([...jobs].find(({ child }) => child === undefined)!);
  }

  tick(): void {
    const { view } = this;
    for (const job of this.jobs) {
      const { argv, child, startMs } = job;
      if (child === undefined) {
        if (startMs <= view.nowMs && this.running < RUNNING_MAX) this.start(job);
      } else if (!child.killed && view.nowMs - startMs > view.periods['script-max-runtime']) {
        view.announce('warning', '-script-timeout', `${argv[0]} ${child.pid}`);
        child.kill('SIGKILL');
      }
    }
  }

  private pathOf(script: string): string {
    return resolve(this.config.values.dir, fromLatin1(script));
  }

  private start(job: ScriptJob): void {
    const [script = '', ...args] = job.argv;
    job.runs++;
    job.startMs = this.view.nowMs;
    try {
      job.child = spawn(this.pathOf(script), args.map(fromLatin1), {
        cwd: this.config.values.dir,
        stdio: ['ignore', 'inherit', 'inherit'],
      });
      job.child.on('error', () => this.ended(job, NOT_STARTED, 0));
      job.child.once('exit', (code, signal) =>
        this.ended(job, code ?? 0, signal === null ? 0 : system.signals[signal]),
      );
      job.child.unref();
    } catch {
      this.ended(job, NOT_STARTED, 0);
    }
  }

  private ended(job: ScriptJob, code: number, signal: number): void {
    const { view } = this;
    job.child = undefined;
    if ((signal !== 0 || code === TRY_AGAIN) && job.runs < RUNS_MAX) {
      job.startMs = view.nowMs + view.periods['script-retry-delay'] * 2 ** (job.runs - 1);
    } else if (this.jobs.delete(job) && (signal !== 0 || code !== 0)) {
      view.announce('warning', '-script-error', `${job.argv[0]} ${signal} ${code}`);
    }
  }
}
