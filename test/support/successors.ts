/**
 * Starts Redis 8.8 and Valkey 9.1, whose paths are in the environment. Tests that need them are
 * skipped if one is missing, and fail instead in CI.
 */
import { vi } from 'vitest';
import type { Opened } from './opened.js';
import { type RealRedis, startRealRedis } from './real-redis.js';

export const SUCCESSORS = ['REDIS_8_SERVER', 'VALKEY_SERVER'] as const;
export type Successor = (typeof SUCCESSORS)[number];

/** The condition for `skipIf`. */
export const LACKS_SUCCESSORS = !process.env.CI && SUCCESSORS.some((name) => !process.env[name]);

/** The path of the server program. @throws if the variable is not set */
export function successorProgram(variable: Successor): string {
  const program = process.env[variable];
  if (!program) throw new Error(`${variable} must name the server.`);
  return program;
}

export async function startSuccessor(
  opened: Opened,
  variable: Successor,
  args: readonly string[] = [],
): Promise<RealRedis> {
  vi.stubEnv('REDIS_SERVER', successorProgram(variable));
  // The variable is read before the first await.
  const starting = startRealRedis(args);
  vi.unstubAllEnvs();
  const server = await starting;
  opened.keep({ close: () => server.stop('SIGKILL') });
  return server;
}
