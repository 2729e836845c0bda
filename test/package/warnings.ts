/**
 * Catches the warnings that Node.js would print on standard error. They go to a file instead, so none is
 * lost if a runner or a background process hides its output.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

const fileIn = (folder: string) => join(folder, 'node-warnings.log');

/** An argument for `env` or `export`. */
export const catchWarnings = (folder: string) => `NODE_REDIRECT_WARNINGS=${fileIn(folder)}`;

/** @param except a part of the warnings that are intended */
export function expectNoWarnings(folder: string, except?: string): void {
  const file = fileIn(folder);
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  rmSync(file, { force: true });
  const warnings = lines.filter((line) => line.startsWith('(node:'));
  expect(warnings.filter((line) => except === undefined || !line.includes(except))).toEqual([]);
}
