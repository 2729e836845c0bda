import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  bytesFromText,
  fromLatin1,
  textFromBytes,
  toLatin1,
} from '../../../src/server/config/config-text.js';

describe('a config value as a string', () => {
  it('is decoded from and encoded to UTF-8', () => {
    expect(textFromBytes(Buffer.from('grün €'))).toBe('grün €');
    expect(Buffer.from(bytesFromText('grün €')).toString()).toBe('grün €');
  });

  it('round-trips arbitrary bytes', async () => {
    const piece = fc.oneof(
      fc.uint8Array({ maxLength: 4 }),
      fc.string({ unit: 'binary' }).map((text) => new Uint8Array(Buffer.from(text))),
    );
    await fc.assert(
      fc.property(fc.array(piece), (pieces) => {
        const bytes = Buffer.concat(pieces);
        expect(Buffer.from(bytesFromText(textFromBytes(bytes)))).toEqual(bytes);
        const latin1 = bytes.toString('latin1');
        expect(toLatin1(fromLatin1(latin1))).toBe(latin1);
      }),
    );
  });
});
