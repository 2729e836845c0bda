// @slow
/** Listpacks that some servers cannot read: with either form of a backlen, or as a stream node without entries. */
import { describe, expect, test } from 'vitest';
import { ChunkWriter } from '../../../src/formats/rdb/chunk-writer.js';
import { RdbType } from '../../../src/formats/rdb/format.js';
import { sealPayload } from '../../../src/formats/rdb/payload.js';
import { PropagateTo } from '../../../src/server/api/propagation.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

async function start(options = {}) {
  const limits = Object.fromEntries(
    ['hash', 'set', 'zset'].map((type) => [`${type}-max-listpack-value`, 3e6]),
  );
  const server = await opened.server({
    rdbcompression: false,
    'list-max-listpack-size': -5,
    ...limits,
    ...options,
  });
  const propagated = [];
  const command = (_db, args) =>
    args.is(0, 'RESTORE') && propagated.push(Buffer.from(args.view(3)));
  server.core.propagation.feed({ target: PropagateTo.All, command, multi() {}, exec() {} }, true);
  return { server, propagated, dump: () => server.callWith({ buffers: true }, 'DUMP', 'k') };
}

/** @param elements integers below 128, and encoded elements */
function listpack(...elements) {
  const encoded = elements.map((one) => (typeof one === 'number' ? Buffer.of(one, 1) : one));
  const bytes = Buffer.concat([Buffer.alloc(6), ...encoded, Buffer.of(255)]);
  bytes.writeUInt16LE(elements.length, bytes.writeUInt32LE(bytes.length));
  return bytes;
}

/** @param parts lengths and strings */
function payload(type, ...parts) {
  const out = new ChunkWriter(false);
  out.byte(type);
  for (const part of parts)
    typeof part === 'number' ? out.count(part) : out.string(part, 0, part.length);
  return sealPayload(out, 11);
}

/** A stream whose only entry is 0-1, with the field 7. */
const stream = (value, live) =>
  payload(
    RdbType.StreamListpacks,
    1,
    Buffer.alloc(16),
    listpack(live, 1 - live, 1, 7, 0, 3 - live, 0, 1, value, 4),
    live,
    0,
    1,
    0,
  );

describe.each([
  [16_378, '7fff', '00ffff'],
  [2_097_146, '7fffff', '00ffffff'],
])('a string of %i bytes (Redis 15151)', (length, narrow, wide) => {
  const text = 'x'.repeat(length);
  const element = (backlen) => {
    const bytes = Buffer.concat([
      Buffer.alloc(5, 0xf0),
      Buffer.from(text),
      Buffer.from(backlen, 'hex'),
    ]);
    bytes.writeUInt32LE(length, 1);
    return bytes;
  };
  const formsIn = (bytes) => [narrow, wide].filter((form) => bytes.includes(element(form)));

  test.each([
    ['LRANGE k 0 -1', (lp) => payload(RdbType.ListQuicklist2, 1, 2, lp)],
    ['LRANGE k 1 -1', (lp) => payload(RdbType.ListQuicklist2, 2, 2, listpack(9), 2, lp)],
    ['SMEMBERS k', (lp) => payload(RdbType.SetListpack, lp)],
    ['HGETALL k', (lp) => payload(RdbType.HashListpack, lp)],
    ['ZRANGE k 0 -1 WITHSCORES', (lp) => payload(RdbType.ZsetListpack, lp)],
  ])('is read in both forms, and written in neither: %s', async (read, wrap) => {
    const { dump, propagated, server } = await start();
    const given = [narrow, wide].map((form) => () => wrap(listpack(1, 2, element(form), 3)));
    for (const next of [...given, dump]) {
      server.call('RESTORE', 'k', 0, next(), 'REPLACE');
      expect(server.call(...read.split(' '))).toEqual(['1', '2', text, '3']);
    }
    expect([dump(), ...propagated].map(formsIn)).toEqual([[], [], [], []]);
  });

  test.each([
    ['HSETEX k EX 900 FIELDS 1 f', 'HVALS', 'HTTL k FIELDS 1 f'],
    ['SADDEX k EX 900 MEMBERS 1', 'SMEMBERS', `STTL k MEMBERS 1 ${text}`],
  ])('is written in neither form after %s', async (write, read, ttl) => {
    const { dump, server } = await start({ clock: 'manual' });
    server.call(...write.split(' '), text);
    expect(formsIn(dump())).toEqual([]);
    server.call('RESTORE', 'k', 0, dump(), 'REPLACE');
    expect([server.call(read, 'k'), server.call(...ttl.split(' '))]).toEqual([[text], [900]]);
  });

  test.each(Object.entries({ narrow, wide }))(
    'in a stream is written %s on request',
    async (name, written) => {
      const { dump, propagated, server } = await start({ 'rdb-stream-backlen': name });
      for (const form of [narrow, wide]) {
        server.call('RESTORE', 'k', 0, stream(element(form), 1), 'REPLACE');
        expect(server.call('XREVRANGE', 'k', '+', '-')).toEqual([['0-1', ['7', text]]]);
      }
      expect([dump(), ...propagated].map(formsIn)).toEqual([[written], [written], [written]]);
    },
  );

  test.each(['', '7f', '7ffe', '00', `${narrow}ff`])(
    "is refused with the backlen '%s'",
    async (backlen) => {
      const { server } = await start();
      for (const rest of [[], [1]]) {
        const bytes = payload(RdbType.SetListpack, listpack(element(backlen), ...rest));
        expect(() => server.call('RESTORE', 'k', 0, bytes)).toThrow('Bad data format');
      }
    },
  );
});

describe('a stream node without entries (Redis 15815)', () => {
  const nodeCount = (bytes) => bytes[1];

  test.each([
    ['XTRIM k MINID 2', 0],
    ['XTRIM k MINID 2 DELREF', 0],
    ['XADD k MINID 2 3 f v', 1],
  ])('is not left by %s', async (trim, left) => {
    const { dump, server } = await start({ 'stream-node-max-entries': 2 });
    for (const line of ['XADD k 1 f v', 'XADD k 2 f v', 'XDEL k 2', trim])
      server.call(...line.split(' '));
    expect(nodeCount(dump())).toBe(left);
    server.call('XADD', 'k', 4, 'f', 'v');
    expect(server.call('XRANGE', 'k', '-', '+')).toHaveLength(left + 1);
  });

  test('is dropped when it is loaded, and not propagated', async () => {
    const { dump, propagated, server } = await start();
    server.call('RESTORE', 'k', 0, stream(8, 0));
    expect([dump(), ...propagated].map(nodeCount)).toEqual([0, 0]);
    expect(server.call('XADD', 'k', '0-*', 'f', 'v')).toBe('0-2');
  });
});
