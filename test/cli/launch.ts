/** Starts the program in a process group of its own, and collects its output. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished } from 'vitest';
import { distFile } from '../support/dist.js';

export const RESPD = [process.execPath, distFile('main.js')];

export function launch(cwd: string, args: readonly string[], env = process.env, main = RESPD[1]) {
  const child = spawn(RESPD[0], [main, ...args], { cwd, detached: true, env });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk;
    });
  /** Resolves to all of the output. */
  const ended = once(child, 'close').then(() => output);
  const stop = () => {
    child.kill();
    return ended;
  };
  onTestFinished(stop);
  /** @returns the first group of the pattern */
  const awaitOutput = async (pattern: RegExp) => {
    await expect.poll(() => output).toMatch(pattern);
    return pattern.exec(output)![1];
  };
  return { awaitOutput, child, ended, stop };
}
