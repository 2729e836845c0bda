/** Divides connections into bursts that fit the listen backlog. macOS resets those beyond it. */
import { waitingConnections } from '../../src/server/network/accept-queue.js';

/** Only Linux tells its limit. That of macOS is 128. */
const BURST = process.platform === 'linux' ? waitingConnections() : 100;

/** @returns the size of each burst */
export function bursts(connections: number): number[] {
  return connections <= BURST ? [connections] : [BURST, ...bursts(connections - BURST)];
}
