/**
 * The WebAssembly kernels of CRC-64 and LZF. They are loaded only after enough data has been processed to repay
 * that, so a small RDB file or an occasional DUMP does without them.
 */
import { LazyKernels } from '../datastructs/simd/lazy-kernels.js';
import { startRdbKernels } from '../datastructs/simd/rdb.js';
import { onDemand } from '../platform/on-demand.js';

const SCALAR_BYTES = 2 << 20;

export const rdbKernels = new LazyKernels(() => onDemand(startRdbKernels)(), SCALAR_BYTES);
