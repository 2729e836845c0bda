/**
 * flock(2) without native code. The program flock(1) locks a descriptor that it inherits and exits. The lock belongs
 * to the open file, so it stays with this process until the descriptor is closed or the process dies.
 */
import { spawnSync } from 'node:child_process';

/** `unavailable`: flock(1) is missing or may not be run, or the file system has no locks. */
export type FlockResult = 'locked' | 'busy' | 'unavailable';

const TIMEOUT_MS = 10_000;

/** Takes an exclusive lock without waiting for it. */
export function tryFlock(fd: number): FlockResult {
  if (process.platform === 'win32') return 'unavailable';
  try {
    const { status, stderr } = spawnSync('flock', ['-n', '3'], {
      stdio: ['ignore', 'ignore', 'pipe', fd],
      timeout: TIMEOUT_MS,
    });
    if (status === 0) return 'locked';
    // BusyBox exits with 1 on any failure, but is silent only when the lock is taken.
    return status === 1 && stderr.length === 0 ? 'busy' : 'unavailable';
  } catch {
    // Node.js's permission model forbids child processes.
    return 'unavailable';
  }
}
