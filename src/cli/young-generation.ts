/**
 * Keeps V8's young generation small under `maxmemory`. On a busy server it grows to 32 MiB, or 128 MiB from
 * Node.js 24 on, whatever the size of the data. Its maximum is fixed at startup, but its growth can be stopped.
 *
 * Flags apply to the whole process, so only the program does this, not the library.
 */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { IS_NODE } from '../platform/runtime.js';
import { nodeFlags } from '../platform/v8-heap.js';

/** Growth stops at this share of `maxmemory`, but not below MIN_BYTES. */
const SHARE = 1 / 128;
const MIN_BYTES = 4 * 1024 * 1024;

/** @returns a function that must be called several times a second */
export function limitYoungGeneration(maxmemory: () => number): () => void {
  const isOperators = /semi[-_]space/.test(nodeFlags());
  let isStopped = false;
  return () => {
    if (!IS_NODE || isOperators) return;
    const mustStop = maxmemory() > 0 && youngBytes() >= Math.max(SHARE * maxmemory(), MIN_BYTES);
    if (mustStop === isStopped) return;
    isStopped = mustStop;
    setFlagsFromString(`--semi-space-growth-factor=${mustStop ? 1 : 2}`);
  };
}

function youngBytes(): number {
  return (
    getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? 0
  );
}
