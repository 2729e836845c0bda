/** Encodes requests in their wire format: RESP arrays of bulk strings. */

/** @param words the arguments; strings are encoded as latin1 */
export function encodeRequest(...words: readonly (string | Uint8Array)[]): Buffer {
  return encodeWords(words);
}

/** Like `encodeRequest`, for any number of arguments: a spread call is limited to about 100,000. */
export function encodeWords(words: readonly (string | Uint8Array)[]): Buffer {
  const pieces: Uint8Array[] = [Buffer.from(`*${words.length}\r\n`)];
  for (const word of words) {
    const bytes = typeof word === 'string' ? Buffer.from(word, 'latin1') : word;
    pieces.push(Buffer.from(`$${bytes.length}\r\n`), bytes, LINE_END);
  }
  return Buffer.concat(pieces);
}

const LINE_END = Buffer.from('\r\n');
