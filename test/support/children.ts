import { readFileSync } from 'node:fs';

/** Processes that a process has started. */
export function childrenOf(pid: number): number[] {
  const own = `/proc/${pid}/task/${pid}/children`;
  try {
    return readFileSync(own, 'utf8').trim().split(' ').filter(Boolean).map(Number);
  } catch {
    return [];
  }
}
