/** Runs a zlib stream synchronously by its native handle, as the `…Sync` functions do. */
import type { Transform } from 'node:stream';
import { privateField } from './internals.js';

export interface ZlibHandle {
  /** A call after the stream is destroyed aborts the process. */
  readonly native: {
    reset(): void;
    writeSync(
      flush: number,
      input: Uint8Array,
      off: number,
      len: number,
      output: Uint8Array,
      at: number,
      capacity: number,
    ): void;
  };
  /** After a write: the unused bytes of the output, and of the input. */
  readonly unused: Uint32Array;
}

/** @returns undefined, with the stream destroyed, unless the handle is as expected */
export function zlibHandleOf(stream: Transform): ZlibHandle | undefined {
  const native = privateField<ZlibHandle['native']>(stream, '_handle');
  const unused = privateField<Uint32Array>(stream, '_writeState');
  if (native?.writeSync !== undefined && native.reset !== undefined && unused?.length === 2)
    return { native, unused };
  stream.destroy();
  return undefined;
}
