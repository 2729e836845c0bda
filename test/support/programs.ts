/** Finds external programs and free ports for tests. */
import { accessSync, constants } from 'node:fs';
import { createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { describe } from 'vitest';

/** The path of a program, looked up in PATH; undefined when there is none. */
export function findProgram(name: string, env = process.env): string | undefined {
  const file = process.platform === 'win32' ? `${name}.exe` : name;
  return (env.PATH ?? '')
    .split(delimiter)
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, file))
    .find(isExecutable);
}

/**
 * A `describe` for tests that need a program. It is skipped if the program is missing, except in
 * CI.
 */
export function describeWithProgram(name: string, title: string, tests: () => void): void {
  const isMissing = findProgram(name) === undefined && !process.env.CI;
  describe.skipIf(isMissing)(title, tests);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** A loopback TCP port that was free a moment ago. @param wanted 0 for any port */
export function freePort(wanted = 0): Promise<number> {
  return new Promise((resolve, reject) => {
    const probe = createServer();
    probe.once('error', reject);
    probe.listen(wanted, '127.0.0.1', () => {
      const address = probe.address();
      const port = typeof address === 'object' && address !== null ? address.port : 0;
      probe.close(() => resolve(port));
    });
  });
}

/**
 * The first of `count` consecutive free ports whose cluster bus ports are also free. They lie below
 * the ephemeral range.
 */
export async function freePortRow(count: number): Promise<number> {
  for (let first = 10_000 + (process.pid % 200) * 40; ; first += count) {
    const ports = Array.from({ length: count }, (_, i) => [first + i, first + i + 10_000]).flat();
    const tried = await Promise.allSettled(ports.map((port) => freePort(port)));
    if (tried.every(({ status }) => status === 'fulfilled')) return first;
  }
}
