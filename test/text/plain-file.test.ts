import { describe, expect, it } from 'vitest';
import { plainChunks, plainFile, utf8Stream } from '../../src/text/plain-file.js';

const TEXT = 'port 7000\nrequirepass "é €😍😀一"\n';

describe('A text file', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 behind a byte order mark', Buffer.from(`\ufeff${TEXT}`)],
    ['UTF-16 behind its mark', Buffer.from(`\ufeff${TEXT}`, 'utf16le')],
    ['UTF-16, big end first', Buffer.from(`\ufeff${TEXT}`, 'utf16le').swap16()],
    ['UTF-8 with line ends of Windows', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
    ['UTF-8 with line ends of old Macs', Buffer.from(TEXT.replaceAll('\n', '\r'))],
  ])('is read alike in %s', (_form, bytes) => {
    expect(plainFile(bytes).toString()).toBe(TEXT);
    for (let size = 4; size < bytes.length; size++) {
      const chunks: Buffer[] = [];
      for (let at = 0; at < bytes.length; at += size) chunks.push(bytes.subarray(at, at + size));
      expect(Buffer.concat([...plainChunks(chunks)]).toString()).toBe(TEXT);
    }
  });

  it('in a stream is converted even if its mark arrives in two parts', async () => {
    const bytes = [...Buffer.from(`\ufeff${TEXT}`, 'utf16le')].map((byte) => Buffer.of(byte));
    expect(Buffer.concat(await Array.fromAsync(utf8Stream(bytes))).toString()).toBe(TEXT);
  });

  it('is not taken for UTF-16 because of its zero bytes', () => {
    const bytes = Buffer.from('port 7000', 'utf16le');
    expect(plainFile(bytes)).toEqual(bytes);
  });

  it('keeps non-text bytes, including NUL', () => {
    const bytes = Buffer.from([112, 0xff, 0, 0xa0, 10]);
    expect(plainFile(bytes).equals(bytes)).toBe(true);
    expect(plainFile(Buffer.alloc(0)).length).toBe(0);
  });
});
