/** Inspects processes through Linux's /proc. */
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

/** A process's state: R (running), S (sleeping), Z (zombie) and so on; undefined if it is gone. */
export function stateOf(pid: number): string | undefined {
  try {
    return /^State:\s+(\w)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  } catch {
    return undefined;
  }
}
