/** The limits that `ulimit` sets. They can be read only on Linux. */
import { readSystemFile } from './system-file.js';

/** @returns undefined if there is none, or if it is unknown */
export function softLimit(
  resource: 'address space' | 'data size' | 'open files',
): number | undefined {
  const limits = readSystemFile('/proc/self/limits');
  const soft = new RegExp(`^Max ${resource}\\s+(\\d+)`, 'm').exec(limits)?.[1];
  return soft === undefined ? undefined : Number(soft);
}
