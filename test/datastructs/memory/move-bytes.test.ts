/** Copies and comparisons of bytes, on both sides of the length from which a native call is used. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  compareBytes,
  copyBytes,
  lastDifference,
  moveBytes,
  sameBytes,
} from '../../../src/datastructs/memory/move-bytes.js';
import { readUint32 } from '../../../src/datastructs/memory/uint32.js';
import { viewOf, withView } from '../../../src/datastructs/memory/views.js';

const bytes = fc.uint8Array({ minLength: 200, maxLength: 200 });
const place = fc.nat(60);
const length = fc.nat(130);
const short = fc.uint8Array({ maxLength: 4, max: 3 });

describe('bytes', () => {
  it('compare like memcmp after a common prefix of any length', async () => {
    await fc.assert(
      fc.property(bytes, length, short, short, (common, len, x, y) => {
        const a = Uint8Array.of(9, ...common.subarray(0, len), ...x, 9);
        const b = Uint8Array.of(1, 1, ...common.subarray(0, len), ...y, 1);
        const order = compareBytes(a, 1, len + x.length, b, 2, len + y.length);
        expect(Math.sign(order)).toBe(Buffer.compare(x, y));
      }),
    );
  });

  it('move within a buffer like memmove, even if the ranges overlap', async () => {
    await fc.assert(
      fc.property(bytes, place, place, length, (buf, to, from, len) => {
        const expected = Uint8Array.from(buf);
        expected.set(buf.slice(from, from + len), to);
        moveBytes(buf, to, from, from + len);
        expect(buf).toEqual(expected);
      }),
    );
  });

  it('are copied to another buffer without touching their neighbours', async () => {
    await fc.assert(
      fc.property(bytes, place, place, length, (source, from, to, len) => {
        const target = new Uint8Array(200);
        copyBytes(source, from, len, target, to);
        const expected = new Uint8Array(200);
        expected.set(source.subarray(from, from + len), to);
        expect(target).toEqual(expected);
        expect(sameBytes(source, from, target, to, len)).toBe(true);
      }),
    );
  });

  it('compare like memcmp, with a prefix before the longer string', async () => {
    await fc.assert(
      fc.property(short, short, (a, b) => {
        const order = compareBytes(a, 0, a.length, b, 0, b.length);
        expect(Math.sign(order)).toBe(Buffer.compare(a, b));
      }),
    );
  });

  it('differ when one of them does', () => {
    const a = Uint8Array.from([1, 2, 3, 4]);
    expect(sameBytes(a, 0, Uint8Array.from([0, 1, 2, 9]), 1, 2)).toBe(true);
    expect(sameBytes(a, 0, Uint8Array.from([0, 1, 2, 9]), 1, 3)).toBe(false);
  });
});

it('finds the last difference at every offset', () => {
  for (let len = 0; len < 50; len++) {
    for (let at = -1; at < len; at++) {
      const other = Buffer.alloc(len + 4, 1).fill(0, 4 + at, 3 + len);
      expect(lastDifference(Buffer.alloc(len + 2), 1, other, 3, len)).toBe(at);
    }
  }
});

const plain = (array: Uint8Array) => array;

describe.each([
  ['two views', withView, withView],
  ['a view and a plain array', withView, plain],
  ['a plain array and a view', plain, withView],
  ['plain arrays', plain, plain],
])('between %s, at every length and alignment', async (_, wrapA, wrapB) => {
  const [content] = await fc.sample(fc.uint8Array({ minLength: 180, maxLength: 180 }), { seed: 1 });

  /** Each range ends with its buffer, so that a read beyond it fails. */
  function* ranges() {
    for (let len = 0; len <= 170; len++)
      for (let aOff = 0; aOff < 4; aOff++)
        for (let bOff = 0; bOff < 4; bOff++)
          yield { a: wrapA(content.slice(0, aOff + len)), aOff, bOff, len };
  }

  it('a copy equals that of a plain loop', () => {
    for (const { a, aOff, bOff, len } of ranges()) {
      const [actual, expected] = [0, 1].map(() => new Uint8Array(bOff + len + 4).fill(7));
      for (let i = 0; i < len; i++) expected[bOff + i] = a[aOff + i];
      copyBytes(a, aOff, len, wrapB(actual), bOff);
      if (Buffer.compare(actual, expected) !== 0) expect.unreachable(`${[aOff, bOff, len]}`);
    }
  });

  it('a word is read as Node.js reads it', () => {
    for (const { a, aOff, len } of ranges())
      if (len === 4) expect(readUint32(a, aOff)).toBe(Buffer.from(a).readInt32LE(aOff));
  });

  it('a comparison finds each differing byte', () => {
    for (const { a, aOff, bOff, len } of ranges()) {
      const b = wrapB(Uint8Array.of(...Array(bOff).fill(7), ...a.subarray(aOff)));
      for (let at = -1; at < len; at++) {
        if (at >= 0) b[bOff + at] ^= 0x80;
        const order = at < 0 ? 0 : Math.sign(a[aOff + at] - b[bOff + at]);
        const isRight =
          sameBytes(a, aOff, b, bOff, len) === at < 0 &&
          Math.sign(compareBytes(a, aOff, len, b, bOff, len)) === order;
        if (!isRight) expect.unreachable(`${[aOff, bOff, len, at]}`);
        if (at >= 0) b[bOff + at] ^= 0x80;
      }
    }
  });
});

it('bytes are copied across the offset 2^31', () => {
  // Untouched pages take no memory.
  const large = withView(new Uint8Array(2 ** 31 + 100));
  const small = withView(Buffer.from('0123456789'.repeat(3)));
  for (const at of [2 ** 31 - 30, 2 ** 31 - 15, 2 ** 31 + 50]) {
    const back = withView(Buffer.alloc(30));
    copyBytes(small, 0, 30, large, at);
    copyBytes(large, at, 30, back, 0);
    expect(back.toString()).toBe(small.toString());
    expect(sameBytes(large, at, small, 0, 30)).toBe(true);
  }
});

it('a buffer with a view is a Buffer whose slice is a copy', () => {
  const viewed = withView(Buffer.from('abc'));
  const copy = viewed.slice(1);
  viewOf(viewed).setUint8(1, 0x78);
  expect([viewed.toString(), copy]).toEqual(['axc', Uint8Array.of(0x62, 0x63)]);
});
