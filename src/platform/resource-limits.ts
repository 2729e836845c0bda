/** The limits that `ulimit` sets. They can be read only on Linux. */
import { readFileSync } from 'node:fs';

/** @returns undefined if there is none, or if it is unknown */
export function softLimit(
  resource: 'address space' | 'data size' | 'open files',
): number | undefined {
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1');
    const soft = new RegExp(`^Max ${resource}\\s+(\\d+)`, 'm').exec(limits)?.[1];
    return soft === undefined ? undefined : Number(soft);
  } catch {
    return undefined;
  }
}
