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

const CR = 13;
const LF = 10;
const UTF8_BOM = Buffer.from([0xef, 0xbb, 0xbf]);

/** @returns a view of the same bytes if they need no change */
export function plainFile(bytes: Uint8Array): Buffer {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return withLineFeeds(withoutBom(fromUtf16(buffer)));
}

function withoutBom(bytes: Buffer): Buffer {
  const isMarked = bytes.subarray(0, UTF8_BOM.length).equals(UTF8_BOM);
  return isMarked ? bytes.subarray(UTF8_BOM.length) : bytes;
}

/** Converts UTF-16 to UTF-8, and returns any other input unchanged. */
function fromUtf16(bytes: Buffer): Buffer {
  const order = utf16Order(bytes);
  if (order === undefined) return bytes;
  const even = bytes.subarray(0, bytes.length & ~1);
  return Buffer.from((order === 'little' ? even : Buffer.from(even).swap16()).toString('utf16le'));
}

/** Detects UTF-16 and its byte order, from the BOM or from the zero bytes of ASCII characters. */
function utf16Order(bytes: Buffer): 'little' | 'big' | undefined {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'little';
  if (first === 0xfe && second === 0xff) return 'big';
  if (!bytes.includes(0)) return undefined;
  const zeros = [0, 0];
  for (let i = 0; i < bytes.length; i++) if (bytes[i] === 0) zeros[i & 1]!++;
  const most = bytes.length / 4;
  if (zeros[0] === 0 && zeros[1]! > most) return 'little';
  return zeros[1] === 0 && zeros[0]! > most ? 'big' : undefined;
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
