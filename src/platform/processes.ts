/** What the operating system reports about a process. */
import { readFileSync } from 'node:fs';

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
