/**
 * The synchronous calls of node:child_process, with a default timeout. Vitest cannot interrupt them, so
 * a child that hangs would stall the whole run. The linter makes tests use these.
 */
import * as childProcess from 'node:child_process';

const DEFAULTS = { timeout: 120_000, killSignal: 'SIGKILL' } as const;

export const execFileSync = ((program, args, options) =>
  childProcess.execFileSync(program, args, {
    ...DEFAULTS,
    ...options,
  })) as typeof childProcess.execFileSync;

export const spawnSync = ((program, args, options) =>
  childProcess.spawnSync(program, args, {
    ...DEFAULTS,
    ...options,
  })) as typeof childProcess.spawnSync;
