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
import { StringDecoder } from 'node:string_decoder';

const CR = 13;
const LF = 10;
const UTF8_BOM = Buffer.from([0xef, 0xbb, 0xbf]);

type ByteOrder = 'little' | 'big';

/** @returns a view of the same bytes if they need no change */
export function plainFile(bytes: Uint8Array): Buffer {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const chunks = [...plainChunks(() => [buffer])];
  return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
}

/**
 * Like `plainFile`, for a file that is read in chunks.
 * @param read is called twice. Each chunk but the last must have an even length of at least 4.
 */
export function* plainChunks(read: () => Iterable<Buffer>): Generator<Buffer> {
  let isFirst = true;
  let followsCr = false;
  const order = utf16Order(read());
  for (const chunk of order === undefined ? read() : fromUtf16(read(), order)) {
    const bytes = isFirst ? withoutBom(chunk) : chunk;
    yield withLineFeeds(followsCr && bytes[0] === LF ? bytes.subarray(1) : bytes);
    isFirst = false;
    followsCr = bytes.at(-1) === CR;
  }
}

/** Converts a stream that starts with a BOM or an ASCII character, if it is in UTF-16. */
export async function* utf8Stream(source: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let held = Buffer.alloc(0);
  let order: ByteOrder | undefined;
  let isKnown = false;
  const decoder = new StringDecoder('utf16le');
  for await (const chunk of source) {
    const view = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    const bytes = held.length === 0 ? view : Buffer.concat([held, view]);
    if (!isKnown && bytes.length >= 2)
      [order, isKnown] = [utf16Order([bytes.subarray(0, 2)]), true];
    // Half a code unit waits for the next chunk.
    const end = isKnown && order === undefined ? bytes.length : bytes.length & ~1;
    held = Buffer.from(bytes.subarray(end));
    yield order === undefined ? bytes.subarray(0, end) : decoded(decoder, bytes, order);
  }
  if (order === undefined) yield held;
}

function withoutBom(bytes: Buffer): Buffer {
  const isMarked = bytes.subarray(0, UTF8_BOM.length).equals(UTF8_BOM);
  return isMarked ? bytes.subarray(UTF8_BOM.length) : bytes;
}

function* fromUtf16(chunks: Iterable<Buffer>, order: ByteOrder): Generator<Buffer> {
  const decoder = new StringDecoder('utf16le');
  for (const bytes of chunks) yield decoded(decoder, bytes, order);
  yield Buffer.from(decoder.end());
}

function decoded(decoder: StringDecoder, bytes: Buffer, order: ByteOrder): Buffer {
  const even = bytes.subarray(0, bytes.length & ~1);
  return Buffer.from(decoder.write(order === 'little' ? even : Buffer.from(even).swap16()));
}

/** Detects UTF-16 and its byte order, from the BOM or from the zero bytes of ASCII characters. */
function utf16Order(chunks: Iterable<Buffer>): ByteOrder | undefined {
  const zeros = [0, 0];
  let length = 0;
  let firstZero = -1;
  for (const bytes of chunks) {
    const [first, second] = bytes;
    if (length === 0 && first === 0xff && second === 0xfe) return 'little';
    if (length === 0 && first === 0xfe && second === 0xff) return 'big';
    if (length === 0 && (first === 0) !== (second === 0)) firstZero = first === 0 ? 0 : 1;
    length += bytes.length;
    if (!bytes.includes(0)) continue;
    for (let i = 0; i < bytes.length; i++) if (bytes[i] === 0) zeros[i & 1]!++;
  }
  // Characters such as U+4E00 and U+1F600 have a zero in their low byte. Then the first must be ASCII.
  const isHighByte = (side: number) =>
    zeros[side]! > length / 4 && (zeros[1 - side] === 0 || firstZero === side);
  if (isHighByte(1)) return 'little';
  return isHighByte(0) ? 'big' : undefined;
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
