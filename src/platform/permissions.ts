/** What Node's permission model (`node --permission`) forbids. */
import { nodeFlags } from './v8-heap.js';

/** No flag allows fsync, and `--permission-audit` forbids it too. */
export function forbidsFsync(): boolean {
  return process.permission !== undefined;
}

/**
 * Call it before listening on a TCP address. Node.js would throw in a later tick, where nobody can
 * catch it.
 * @throws Error with the code ERR_ACCESS_DENIED
 */
export function expectNetworkAccess(): void {
  if (process.permission?.has('net') !== false || nodeFlags().includes('--permission-audit'))
    return;
  const message = "Node's permission model forbids it. Start Node.js with --allow-net";
  throw Object.assign(new Error(message), { code: 'ERR_ACCESS_DENIED' });
}
