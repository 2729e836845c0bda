/** What the operating system reports about a process, and what a child process inherits. */
import { readFileSync } from 'node:fs';

/**
 * The environment for a process or thread of respd that sends messages to its parent. Under `node --watch`,
 * Node.js would otherwise report each loaded file through the same channel.
 */
export function childEnvironment(): NodeJS.ProcessEnv {
  const { WATCH_REPORT_DEPENDENCIES: _, ...environment } = process.env;
  return environment;
}

/** False only if the system says so. A zombie still exists. */
export function processExists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}

/** The fields after the program's name in a stat file of /proc. @throws Error if it is unreadable */
export function statFields(path: string): string[] {
  const text = readFileSync(path, 'latin1');
  return text.slice(text.lastIndexOf(')') + 2).split(' ');
}
