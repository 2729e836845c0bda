/**
 * Normalizes a text file to UTF-8 with LF line endings and no byte order mark (BOM), whichever
 * editor or system saved it.
 *
 *     FF FE 70 00 6F 00 …   UTF-16, as PowerShell's `>` writes      ->  po…
 *     EF BB BF 70 6F …      UTF-8 with a BOM, as Notepad writes     ->  po…
 *     … 37 39 0D 73 61 …    a lone CR, as on classic Mac OS         ->  …79 LF sa…
 *
 * Invalid UTF-8 is left unchanged, because a password may contain any bytes.
 */
import { TextDecoder } from 'node:util';

const CR = 13;
const LF = 10;
const UTF8_BOM = Buffer.from([0xef, 0xbb, 0xbf]);
const UTF16_BY_BOM: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };

/** @returns a view of the same bytes if they need no change */
export function plainFile(bytes: Uint8Array): Buffer {
  const chunks = [...plainChunks([Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)])];
  return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
}

/** Like `plainFile`, for a file that is read in chunks. The first must have the whole BOM. */
export function* plainChunks(chunks: Iterable<Buffer>): Generator<Buffer> {
  let toUtf8: Converter | undefined;
  let followsCr = false;
  for (const chunk of chunks) {
    const isFirst = toUtf8 === undefined;
    toUtf8 ??= converterFor(chunk);
    const bytes = toUtf8(isFirst ? withoutBom(chunk) : chunk);
    yield withLineFeeds(followsCr && bytes[0] === LF ? bytes.subarray(1) : bytes);
    followsCr = bytes.at(-1) === CR;
  }
}

/** Converts a stream that starts with the BOM of UTF-16. */
export async function* utf8Stream(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let toUtf8: Converter | undefined;
  let start = Buffer.alloc(0);
  for await (const chunk of source) {
    if (toUtf8 !== undefined) {
      yield toUtf8(chunk);
      continue;
    }
    start = Buffer.concat([start, chunk]);
    if (start.length < 2) continue;
    toUtf8 = converterFor(start);
    yield toUtf8(start);
  }
  if (toUtf8 === undefined) yield start;
}

type Converter = (chunk: Buffer) => Buffer;

function converterFor(start: Buffer): Converter {
  const encoding = UTF16_BY_BOM[start.toString('hex', 0, 2)];
  if (encoding === undefined) return (chunk) => chunk;
  const decoder = new TextDecoder(encoding);
  return (chunk) => Buffer.from(decoder.decode(chunk, { stream: true }));
}

function withoutBom(bytes: Buffer): Buffer {
  const isMarked = bytes.subarray(0, UTF8_BOM.length).equals(UTF8_BOM);
  return isMarked ? bytes.subarray(UTF8_BOM.length) : bytes;
}

function withLineFeeds(bytes: Buffer): Buffer {
  if (!bytes.includes(CR)) return bytes;
  const plain = Buffer.alloc(bytes.length);
  let length = 0;
  for (let i = 0; i < bytes.length; i++) {
    if (bytes[i] !== CR) plain[length++] = bytes[i]!;
    else if (bytes[i + 1] !== LF) plain[length++] = LF;
  }
  return plain.subarray(0, length);
}
