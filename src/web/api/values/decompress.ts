/** Decompresses gzip and zlib values on the thread pool, with a limit on the input and the output. */
import { createUnzip } from 'node:zlib';
import type { Compression } from '../../contract/common.js';

const MIB = 1024 * 1024;
const INPUT_MAX_BYTES = 2 * MIB;
const OUTPUT_MAX_BYTES = 8 * MIB;
const CHUNK_BYTES = 256 * 1024;

/** Goes by the header. That of zlib can also be the start of a text: `x^`. */
export function compressionOf(bytes: Buffer): Compression | undefined {
  const header = bytes.toString('hex', 0, 3);
  if (header === '1f8b08') return 'gzip';
  return /^78(01|5e|9c|da)/.test(header) ? 'zlib' : undefined;
}

/** @returns with a note unless the bytes are the whole value */
export async function decompress(
  compression: Compression,
  storedSize: number,
  read: () => Promise<Buffer>,
): Promise<{ bytes?: Buffer; note?: string }> {
  if (storedSize > INPUT_MAX_BYTES)
    return {
      note: `A ${compression} value over ${INPUT_MAX_BYTES / MIB} MiB is not decompressed.`,
    };
  const input = await read();
  const stream = createUnzip({ chunkSize: CHUNK_BYTES }).end(input);
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of stream) {
      chunks.push(chunk as Buffer);
      size += (chunk as Buffer).length;
      if (size > OUTPUT_MAX_BYTES) break;
    }
  } catch (error) {
    return {
      note: `As ${compression}, this value is corrupt or truncated: ${(error as Error).message}.`,
    };
  }
  const bytes = Buffer.concat(chunks, Math.min(size, OUTPUT_MAX_BYTES));
  if (size > bytes.length)
    return { bytes, note: `Only the first ${OUTPUT_MAX_BYTES / MIB} MiB are decompressed.` };
  if (stream.bytesWritten < input.length) return { bytes, note: 'Trailing bytes are not shown.' };
  return { bytes };
}
