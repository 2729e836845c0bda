/** Encodes requests in their wire format: RESP arrays of bulk strings. */

/** @param words the arguments; strings are encoded as latin1 */
export function encodeRequest(...words: readonly (string | Uint8Array)[]): Buffer {
  return encodeWords(words);
}

/** Like `encodeRequest`, for any number of arguments: a spread call is limited to about 100,000. */
export function encodeWords(words: readonly (string | Uint8Array)[]): Buffer {
  const head = `*${words.length}\r\n`;
  let size = head.length;
  for (const { length } of words) size += `$${length}\r\n\r\n`.length + length;
  const request = Buffer.allocUnsafe(size);
  let at = request.write(head, 'latin1');
  for (const word of words) {
    at += request.write(`$${word.length}\r\n`, at, 'latin1');
    if (typeof word === 'string') request.write(word, at, 'latin1');
    else request.set(word, at);
    at = request.writeUInt16BE(CRLF, at + word.length);
  }
  return request;
}

const CRLF = 0x0d0a;
