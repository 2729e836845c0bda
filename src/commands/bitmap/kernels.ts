/** Chooses between the SIMD kernels for bitmaps, which are loaded on first use, and the scalar code. */
import type { BitmapKernels } from '../../datastructs/simd/bitmaps.js';
import { startBitmapKernels } from '../../datastructs/simd/bitmaps.js';
import { LazyKernels } from '../../datastructs/simd/lazy-kernels.js';
import { onDemand } from '../../platform/on-demand.js';

/** For fewer bytes, the gain is lost in the cost of the command. */
const MIN_SIMD_BYTES = 2048;

const kernels = new LazyKernels(() => onDemand(startBitmapKernels)());

/** @returns undefined if the scalar code must process this many bytes */
export function kernelsFor(bytes: number): BitmapKernels | undefined {
  return bytes < MIN_SIMD_BYTES ? undefined : kernels.for(bytes);
}
