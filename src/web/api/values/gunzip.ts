/** Decompresses gzip values on the thread pool, with a limit on the output. */
import { createGunzip } from 'node:zlib';

export const GZIP_INPUT_MAX_BYTES = 2 * 1024 * 1024;
export const GZIP_OUTPUT_MAX_BYTES = 8 * 1024 * 1024;
const CHUNK_BYTES = 256 * 1024;

export function isGzip(bytes: Buffer): boolean {
  return bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8;
}

/** @throws Error if the input is corrupt or truncated */
export async function gunzip(input: Buffer): Promise<{ bytes: Buffer; isCut: boolean }> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of createGunzip({ chunkSize: CHUNK_BYTES }).end(input)) {
    chunks.push(chunk as Buffer);
    size += (chunk as Buffer).length;
    if (size > GZIP_OUTPUT_MAX_BYTES) break;
  }
  const bytes = Buffer.concat(chunks, Math.min(size, GZIP_OUTPUT_MAX_BYTES));
  return { bytes, isCut: size > bytes.length };
}
