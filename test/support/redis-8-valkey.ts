/**
 * Starts Redis 8.8 and Valkey 9.1, the successors of Redis 7, and earlier releases. Each is named by an
 * environment variable, or else is the redis-server in PATH if that has the right version.
 */
import { vi } from 'vitest';
import type { Opened } from './opened.js';
import { findRedisServer, identifyServer, type RealRedis, startRealRedis } from './real-redis.js';
import { lacks } from './requirements.js';

export const SUCCESSORS = ['REDIS_8_SERVER', 'VALKEY_SERVER'] as const;
export type Successor = keyof typeof RELEASES;

export const RELEASES = {
  REDIS_6_SERVER: 'Redis 6.2',
  REDIS_7_2_SERVER: 'Redis 7.2',
  REDIS_7_4_SERVER: 'Redis 7.4',
  REDIS_8_6_SERVER: 'Redis 8.6',
  REDIS_8_SERVER: 'Redis 8.8',
  VALKEY_9_0_SERVER: 'Valkey 9.0',
  VALKEY_SERVER: 'Valkey 9.1',
} as const;

function findSuccessor(variable: Successor): string | undefined {
  if (process.env[variable]) return process.env[variable];
  return identifyServer()?.startsWith(`${RELEASES[variable]}.`) ? findRedisServer() : undefined;
}

/** The condition for `skipIf`. */
export function lacksSuccessors(variables: readonly Successor[] = SUCCESSORS): boolean {
  const requirements = variables.map((variable) => ({
    isMet: findSuccessor(variable) !== undefined,
    needs: `${RELEASES[variable]} to compare with: set ${variable} to its server, as docs/test-suite.md describes`,
  }));
  return lacks(...requirements);
}

/** The path of the server program. @throws if there is none */
export function successorProgram(variable: Successor): string {
  const program = findSuccessor(variable);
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
