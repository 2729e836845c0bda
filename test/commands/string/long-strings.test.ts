/**
 * Strings long enough for the paths that work by machine words or in chunks, and that reuse memory.
 */
import { expect, test } from 'vitest';
import { bitmapCommands } from '../../../src/commands/bitmap/index.js';
import { stringCommands } from '../../../src/commands/string/index.js';
import { HandlerRig } from '../../support/handler-rig.js';

const newRig = () => new HandlerRig([...stringCommands, ...bitmapCommands]);
const noise = (length: number) =>
  Uint8Array.from({ length }, (_, i) => Math.imul(i * i + length, 0x9e3779b1) >>> 24);
const bulk = (bytes: Uint8Array) =>
  `$${bytes.length}\r\n${Buffer.from(bytes).toString('latin1')}\r\n`;

test('SET over a slightly longer string keeps none of its bytes, and its TTL only with KEEPTTL', () => {
  const rig = newRig();
  rig.run(['SET', 'k', 'a'.repeat(100_000), 'EX', '10']);
  const old = rig.run(['SET', 'k', 'b'.repeat(99_999), 'KEEPTTL', 'GET']);
  expect(old).toBe(bulk(Buffer.alloc(100_000, 'a')));
  expect(rig.expiry('k')).toBe(BigInt(rig.now + 10_000));
  rig.run(['SET', 'k', 'c'.repeat(99_997)]);
  expect(rig.expiry('k')).toBe(-1n);
  rig.run('SETRANGE k 99999 d');
  expect(rig.run('GETRANGE k -4 -1')).toBe('$4\r\nc\0\0d\r\n');
});

test('the memory of a deleted string is reused by one other string, without leaking its bytes', () => {
  const rig = newRig();
  rig.run(['SET', 'gone', 'a'.repeat(100_000)]);
  rig.run('GETDEL gone');
  rig.run(['MSET', 'b', 'b'.repeat(99_998), 'c', 'c'.repeat(99_998)]);
  rig.run('SETRANGE b 99999 d');
  expect(rig.run('GETRANGE b -3 -1')).toBe('$3\r\nb\0d\r\n');
  expect(rig.run('GET c')).toBe(bulk(Buffer.alloc(99_998, 'c')));
});

test.each<[string, (a: number, b: number) => number]>([
  ['AND to b a', (a, b) => a & b],
  ['OR to a b', (a, b) => a | b],
  ['XOR to a none b', (a, b) => a ^ b],
  ['NOT to a', (a) => ~a],
])('BITOP %s and BITCOUNT agree with a loop over the bytes', (words, operation) => {
  const rig = newRig();
  const [a, b] = [noise(20_003), noise(9001)];
  rig.run(['MSET', 'a', a, 'b', b]);
  rig.run(`BITOP ${words}`);
  const wanted = a.map((byte, i) => operation(byte, b[i] ?? 0));
  expect(rig.run('GET to')).toBe(bulk(wanted));
  const ones = wanted.reduce((n, byte) => n + byte.toString(2).replaceAll('0', '').length, 0);
  expect(rig.run('BITCOUNT to')).toBe(`:${ones}\r\n`);
});

test.each([1, 129, 1025, 16_384, 16_385, 16_386, 39_999])(
  'BITPOS finds the only differing bit, in byte %i',
  (at) => {
    const rig = newRig();
    for (const bit of [0, 1]) {
      const bytes = Buffer.alloc(40_000, bit === 1 ? 0 : 0xff);
      bytes[at]! ^= 1;
      rig.run(['SET', 'k', bytes]);
      expect(rig.run(`BITPOS k ${bit}`)).toBe(`:${8 * at + 7}\r\n`);
    }
  },
);

test.each([5000, 65_536, 65_537])('BITOP overwrites a grown string of %i bytes', (length) => {
  const rig = newRig();
  const source = noise(length);
  rig.run(['SET', 'a', source]);
  rig.run(`SETRANGE to ${length - 1} x`);
  rig.run('BITOP NOT to a');
  expect(rig.run('GET to')).toBe(bulk(source.map((byte) => ~byte)));
});
