/**
 * The WebAssembly kernels of CRC-64 and LZF. They are loaded only after enough data has been processed to repay
 * that, so a small RDB file or an occasional DUMP does without them.
 */
import { LazyKernels } from '../datastructs/simd/lazy-kernels.js';
import { type RdbKernels, startRdbKernels } from '../datastructs/simd/rdb.js';
import { onDemand } from '../platform/on-demand.js';

export const SCALAR_BYTES = 2 << 20;

/** Starts a new instance. */
export function newRdbKernels(): RdbKernels | undefined {
  return onDemand(startRdbKernels)();
}

/** The instance that the process shares. */
export const rdbKernels = new LazyKernels(newRdbKernels, SCALAR_BYTES);
