/** The wire format of CLUSTER PEER: its bytes, round trips, and damaged input. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeSummary } from '../../../src/cluster/definitions/summary.js';
import { decode, encode, VERSION } from '../../../src/cluster/fan-out/codec.js';
import { readReply, readRequest } from '../../../src/cluster/fan-out/messages.js';

const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
const textOf = (max: number) =>
  fc.array(fc.nat(max), { size: 'medium' }).map((codes) => String.fromCharCode(...codes));
const values = fc.anything({
  key: fc.stringMatching(/^[a-z]{0,6}$/),
  withMap: true,
  withSet: true,
  values: [
    fc.constantFrom(undefined, null, true, false, -0, Number.NaN, 2 ** 32 - 1, 2 ** 32),
    fc.integer(),
    fc.double(),
    fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
    fc.float64Array(),
    fc.uint8Array({ size: 'large' }).map((bytes) => Buffer.from(bytes)),
    textOf(0xff),
    textOf(0xffff),
  ],
});

const ENTRY = { name: 'index i', version: 5, digest: 'd', created: 3, shards: ['a'] };
const SUMMARY = { nodeId: 'a', clusterId: 'c', isMaster: true, offset: 1, entries: [ENTRY] };
const ORDER = { question: null, mode: 'steady', user: 'default', db: 0, resp: 2 };
const ANSWER = [{ digest: '', holders: [['a', 1]], definitions: new Map([['index i', 'd']]) }, 1];

test.each([
  [[undefined, null, false, true], '0a04 00 01 02 03'],
  [[300, -1, -2n], '0a03 04ac02 05000000000000f0bf 0efeffffffffffffff'],
  [new Set(['é', '€']), '0b02 0601e9 0701ac20'],
  [new Map([[1, Buffer.of(7)]]), '0c01 0401 080107'],
  [{ a: Float64Array.of(1) }, '0d01 060161 0901000000000000f03f'],
])('version 1 has fixed bytes (%#)', (value, bytes) => {
  expect(encode(value, 1)).toEqual(hex(`5201${bytes}`));
  expect(decode(hex(`5201${bytes}`))).toEqual(value);
});

test('a value survives a round trip, and no truncated message is accepted', async () => {
  await fc.assert(
    fc.property(values, fc.nat(), (value, cut) => {
      const message = encode([value], VERSION);
      expect(decode(message)).toEqual([value]);
      expect(decode(message.subarray(0, cut % message.length))).toBeUndefined();
    }),
  );
});

test.each([
  ['a later version', '5202 01'],
  ["V8's version 99", 'ff63 30'],
  ['trailing bytes', '5201 01 01'],
  ['an unknown tag', '5201 2000'],
  ['a huge array', '5201 0affffffff0f'],
  ['a huge run of doubles', '5201 09ffffffff0f'],
  ['a count above 32 bits', '5201 04ffffffff1f'],
  ['a prototype', '5201 0d01 06095f5f70726f746f5f5f 01'],
  ['deep nesting', `5201 ${'0a01'.repeat(100_000)} 01`],
])('%s is refused', (_, bytes) => {
  expect(decode(hex(bytes))).toBeUndefined();
});

test('fuzzing: a damaged message is refused, or has the shape that its reader relies on', async () => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.oneof(fc.nat(15), fc.nat(255))), { maxLength: 3 });
  await fc.assert(
    fc.property(fc.constantFrom<unknown>(SUMMARY, ORDER, ANSWER), edits, (value, changes) => {
      const message = encode(value, VERSION);
      for (const [at, byte] of changes) message[at % message.length] = byte;
      const order = readRequest(message);
      const summary = decodeSummary(message);
      const answer = readReply([message]).next().value;
      if (changes.length === 0) expect(order ?? summary ?? answer).toBeDefined();
      if (order) expect(`${order.mode} ${order.db} ${order.resp}`).toMatch(/^steady \d+ [23]$/);
      if (answer) expect(answer.report.definitions).toBeInstanceOf(Map);
      for (const { digest, created = 0, shards, version } of summary?.entries ?? [])
        expect(`${version} ${digest} ${created} ${shards}`).toMatch(/^\d+ \S* \d+ \S*$/);
    }),
    { numRuns: 5000 },
  );
});
