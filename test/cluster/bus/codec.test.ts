/** Cluster bus packets: encoding round trips, and malformed input. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodePacket, encodePacket, packetLength } from '../../../src/cluster/bus/codec.js';
import type { Header, Packet } from '../../../src/cluster/bus/packet.js';

const id = fc.string({
  unit: fc.constantFrom(...'0123456789abcdef'),
  minLength: 40,
  maxLength: 40,
});
const port = fc.nat(65535);
const number = fc.nat(Number.MAX_SAFE_INTEGER);
const slots = fc.uint8Array({ minLength: 2048, maxLength: 2048 });
const ip = fc.oneof(fc.constant(''), fc.ipV4(), fc.ipV6());
const name = fc.string({ unit: fc.constantFrom(...'abc.-09'), minLength: 1, maxLength: 60 });

const lastImport = fc.record({
  epoch: number,
  history: id.map((text) => text.slice(0, 14)),
  offset: number,
});

const header: fc.Arbitrary<Header> = fc
  .record({
    sender: id,
    currentEpoch: number,
    configEpoch: number,
    slots,
    offset: number,
    master: fc.oneof(fc.constant(''), id),
    ip,
    port,
    otherPort: port,
    busPort: port,
    flags: fc.nat(65535),
    isRespd: fc.boolean(),
    isClusterOk: fc.boolean(),
    messageFlags: fc.constant(4),
    lastImport: fc.option(lastImport, { nil: undefined }),
  })
  .map((all) => (all.isRespd ? all : { ...all, lastImport: undefined }));
const second = fc.nat(2 ** 32 - 1);
const entry = fc.record({
  id,
  pingSent: second,
  pongReceived: second,
  ip,
  port,
  otherPort: port,
  busPort: port,
  flags: fc.nat(65535),
});
const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined });
const bytes = fc.uint8Array({ maxLength: 100 }).map((b) => Buffer.from(b));

const packet: fc.Arbitrary<Packet> = fc.oneof(
  fc.record({
    type: fc.constantFrom('ping' as const, 'pong' as const, 'meet' as const),
    header,
    gossip: fc.array(entry, { maxLength: 5 }),
    extensions: fc.record({
      hostname: maybe(name),
      nodeName: maybe(name),
      shardId: maybe(id),
      openSlots: maybe(
        fc.array(
          fc.record({
            partner: id,
            isMigrating: fc.boolean(),
            slots: fc.array(fc.nat(16383), { minLength: 1 }),
          }),
        ),
      ),
      forgotten: fc.array(fc.record({ id, seconds: number }), { maxLength: 3 }),
    }),
  }),
  fc.record({ type: fc.constant('fail' as const), header, node: id }),
  fc.record({
    type: fc.constantFrom('publish' as const, 'publishshard' as const),
    header,
    channel: bytes,
    message: bytes,
  }),
  fc.record({ type: fc.constantFrom('auth-req' as const, 'auth-ack' as const), header }),
  fc.record({ type: fc.constant('update' as const), header, node: id, configEpoch: number, slots }),
);

test('a cluster bus packet decodes to what was encoded', async () => {
  await fc.assert(
    fc.property(packet, (written) => {
      const buf = encodePacket(written);
      expect(packetLength(buf, 0)).toBe(buf.length);
      expect(decodePacket(buf)).toEqual(written);
    }),
    { seed: 7, numRuns: 200 },
  );
});

describe('malformed cluster bus packets', () => {
  test('never make the decoder throw', async () => {
    await fc.assert(
      fc.property(
        packet,
        fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 }),
        (p, edits) => {
          const buf = encodePacket(p);
          for (const [at, byte] of edits) buf[8 + (at % (buf.length - 8))] = byte;
          decodePacket(buf);
          decodePacket(buf.subarray(0, 2256));
        },
      ),
      { seed: 7, numRuns: 500 },
    );
  });

  test('are rejected for a wrong signature or too small a length', () => {
    expect(packetLength(Buffer.from('GET / HTTP/1.1\r\n'), 0)).toBeUndefined();
    const short = Buffer.alloc(8);
    short.write('RCmb');
    short.writeUInt32BE(100, 4);
    expect(packetLength(short, 0)).toBeUndefined();
  });
});

test('a PUBLISH whose lengths add up only in 32 bits is rejected (Valkey 3972)', async () => {
  const [channel, message] = [Buffer.from('c'), Buffer.from('m')];
  const encoded = encodePacket({
    type: 'publish',
    header: (await fc.sample(header, { numRuns: 1 }))[0]!,
    channel,
    message,
  });
  expect(decodePacket(encoded)).toMatchObject({ type: 'publish' });
  const lengthsAt = encoded.length - 10;
  encoded.writeUInt32BE(2 ** 32 - 1, lengthsAt);
  encoded.writeUInt32BE(3, lengthsAt + 4);
  expect(decodePacket(encoded)).toBeUndefined();
});
