/**
 * Raw deflate with Node's zlib, from one buffer into another. `deflateRawSync` and `inflateRawSync` create a stream
 * for each call, which takes three times as long as inflating a small value. So one stream is kept, and its native
 * handle is called as those functions do. Where the handle is not as expected, they are used instead.
 */
import type { Transform } from 'node:stream';
import {
  constants,
  createDeflateRaw,
  createInflateRaw,
  deflateRawSync,
  inflateRawSync,
  type ZlibOptions,
} from 'node:zlib';
import { IS_NODE } from '../../platform/runtime.js';
import { type ZlibHandle, zlibHandleOf } from '../../platform/zlib-handle.js';

/** Level 6 saves about another eighth, and takes twice as long for a long value. */
export const LEVEL = 2;
/** zlib's state and the stream's own buffer. */
export const STREAM_BYTES = { deflate: 340_000, inflate: 56_000 } as const;

export class ZlibStream {
  private readonly options: ZlibOptions;
  private readonly stream: Transform | undefined;
  private readonly handle: ZlibHandle | undefined;

  constructor(
    private readonly direction: keyof typeof STREAM_BYTES,
    dictionary: Uint8Array | undefined,
    usesHandle: boolean = IS_NODE,
  ) {
    this.options = { level: LEVEL, dictionary };
    const create = direction === 'deflate' ? createDeflateRaw : createInflateRaw;
    this.stream = usesHandle ? create(this.options) : undefined;
    this.handle = this.stream && zlibHandleOf(this.stream);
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
    const { handle } = this;
    if (handle === undefined || this.stream!.destroyed) {
      const convert = this.direction === 'deflate' ? deflateRawSync : inflateRawSync;
      return convert(input.subarray(off, off + len), this.options).copy(output, at, 0, capacity);
    }
    handle.native.reset();
    handle.native.writeSync(constants.Z_FINISH, input, off, len, output, at, capacity);
    return capacity - handle.unused[0]!;
  }

  close(): void {
    this.stream?.destroy();
  }
}
