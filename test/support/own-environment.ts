/** For tests of functions that set environment variables. */
import { afterEach, beforeEach } from 'vitest';

/** Gives each test of the file its own copy of `process.env`, with these variables added. */
export function useOwnEnvironment(variables: NodeJS.ProcessEnv = {}): void {
  const { env } = process;
  beforeEach(() => {
    process.env = { ...env, ...variables };
  });
  afterEach(() => {
    process.env = env;
  });
}
