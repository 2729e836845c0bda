import { readFileSync } from 'node:fs';

/** The PIDs of a process's children. */
export function childrenOf(pid: number): number[] {
  const own = `/proc/${pid}/task/${pid}/children`;
  try {
    return readFileSync(own, 'utf8').trim().split(' ').filter(Boolean).map(Number);
  } catch {
    return [];
  }
}
