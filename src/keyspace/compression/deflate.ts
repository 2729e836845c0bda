/**
 * Raw deflate with Node's zlib, from one buffer into another. `deflateRawSync` and `inflateRawSync` create a stream
 * for each call, which takes three times as long as inflating a small value. So one stream is kept, and its native
 * handle is called as those functions do. Where the handle is not as expected, they are used instead.
 */
import {
  constants,
  createDeflateRaw,
  createInflateRaw,
  deflateRawSync,
  inflateRawSync,
  type Zlib,
  type ZlibOptions,
} from 'node:zlib';
import { IS_NODE } from '../../platform/runtime.js';

/** Level 6 saves about another eighth, and takes twice as long for a long value. */
export const LEVEL = 2;
/** zlib's state and the stream's own buffer. */
export const STREAM_BYTES = { deflate: 340_000, inflate: 56_000 } as const;

export interface ZlibInternals {
  readonly _handle?: {
    reset(): void;
    writeSync?(
      flush: number,
      input: Uint8Array,
      off: number,
      len: number,
      output: Uint8Array,
      at: number,
      capacity: number,
    ): void;
  } | null;
  /** The unused bytes of the output, and of the input. */
  readonly _writeState?: Uint32Array;
}

export class ZlibStream {
  private readonly options: ZlibOptions;
  private readonly stream: (Zlib & ZlibInternals) | undefined;

  constructor(
    private readonly direction: keyof typeof STREAM_BYTES,
    dictionary: Uint8Array | undefined,
    usesHandle: boolean = IS_NODE,
  ) {
    this.options = { level: LEVEL, dictionary };
    const create = direction === 'deflate' ? createDeflateRaw : createInflateRaw;
    this.stream = usesHandle ? create(this.options) : undefined;
  }

  /** @returns the number of bytes written to `output` at `at`. If that is `capacity`, the result may have been cut off. */
  run(
    input: Uint8Array,
    off: number,
    len: number,
    output: Uint8Array,
    at: number,
    capacity: number,
  ): number {
    const handle = this.stream?._handle;
    const state = this.stream?._writeState;
    if (handle?.writeSync === undefined || state === undefined) {
      const convert = this.direction === 'deflate' ? deflateRawSync : inflateRawSync;
      return convert(input.subarray(off, off + len), this.options).copy(output, at, 0, capacity);
    }
    handle.reset();
    handle.writeSync(constants.Z_FINISH, input, off, len, output, at, capacity);
    return capacity - state[0]!;
  }

  close(): void {
    this.stream?.close();
  }
}
