/** Finds external programs for tests. */
import { accessSync, constants } from 'node:fs';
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
