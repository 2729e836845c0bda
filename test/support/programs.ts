/** Finds external programs for tests. */
import { accessSync, constants, existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { describe } from 'vitest';
import { lacks, type Requirement } from './requirements.js';

/** The path of a program, looked up in PATH; undefined when there is none. */
export function findProgram(name: string, env = process.env): string | undefined {
  const file = process.platform === 'win32' ? `${name}.exe` : name;
  return (env.PATH ?? '')
    .split(delimiter)
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, file))
    .find(isExecutable);
}

export function programInPath(name: string): Requirement {
  return {
    isMet: findProgram(name) !== undefined,
    needs: `${name}: install it, or add it to PATH`,
  };
}

/** A package for /usr/bin/python3. */
export function debianPython(name: string): Requirement {
  return {
    isMet: existsSync(`/usr/lib/python3/dist-packages/${name}`),
    needs: `Python's ${name}: install Debian's python3-${name}`,
  };
}

export const PYTHON_REDIS = debianPython('redis');

/** A `describe` for tests that need a program. */
export function describeWithProgram(name: string, title: string, tests: () => void): void {
  describe.skipIf(lacks(programInPath(name)))(title, tests);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
