/**
 * Index definitions in the layouts of other RediSearch versions. The test encodes them part by
 * part, without respd's writer, and puts them before the keys of an RDB file.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { say } from '../../support/resp-client.js';

const opened = new Opened();
const HEADER_BYTES = 'REDIS0009'.length;
/** The name ft_index0 as a module id; the lowest ten bits take the version. */
const MODULE_ID = 0x7edfe29dd7b1d000n;
const [FLAT, HNSW, TIERED] = [0, 1, 2];
const [FLOAT32, DIMENSIONS, INNER_PRODUCT] = [0, 3, 1];

/** An integer, a string, or a double. */
type Part = number | string | { readonly double: number };

function int64(n: bigint): Buffer {
  const bytes = Buffer.alloc(9, 0x81);
  bytes.writeBigInt64BE(n, 1);
  return bytes;
}

function encode(part: Part): Buffer {
  if (typeof part === 'number' && part >= 0 && part < 64) return Buffer.of(2, part);
  if (typeof part === 'number') return Buffer.concat([Buffer.of(2), int64(BigInt(part))]);
  if (typeof part === 'string') return Buffer.of(5, part.length + 1, ...Buffer.from(part), 0);
  const bytes = Buffer.alloc(9, 4);
  bytes.writeDoubleLE(part.double, 1);
  return bytes;
}

function indexParts(version: number): Part[] {
  const since = (first: number, ...parts: Part[]) => (version >= first ? parts : []);
  const before25 = (part: Part) => (version < 25 ? [part] : []);
  // No path, the type VECTOR, no options, not sortable, the size of a vector.
  const field = (name: string) => [name, 0, 16, 0, -1, 4 * DIMENSIONS];
  const [isMulti, capacity, blockSize, tierThreshold] = [0, 500, 256, 64];
  const shape = [FLOAT32, DIMENSIONS, INNER_PRODUCT, ...since(21, isMulti), ...before25(capacity)];
  const algorithm = version >= 22 ? [TIERED, HNSW, tierThreshold] : [HNSW];
  const [m, efConstruction, efRuntime] = [7, 90, 30];
  const fields = [
    ...[...field('graph'), ...algorithm, ...shape, m, efConstruction, efRuntime],
    // Epsilon; SQ8 and its training threshold; RERANK.
    ...[...since(25, { double: 0.01 }), ...since(28, 1, 1024), ...since(27, 0)],
    ...[...field('plain'), FLAT, ...shape, ...before25(blockSize)],
  ];
  // One prefix; no filter, language field, score field or payload field; score, language, INDEXALL.
  const rule = ['HASH', 1, 'doc:', 0, 0, 0, 0, { double: 1 }, 0, ...since(24, 0)];
  // These versions save "not temporary" as a negative idle time.
  const [flags, idleMs] = [0x8053, -1000];
  return ['old', flags, 2, ...fields, ...rule, idleMs, 1, 'alias'];
}

function moduleData(version: number): Buffer {
  const [beforeKeys, indexes] = [1, 1];
  const parts = [beforeKeys, indexes, ...indexParts(version)].map(encode);
  return Buffer.concat([
    Buffer.of(0xf7),
    int64(MODULE_ID | BigInt(version)),
    ...parts,
    Buffer.of(0),
  ]);
}

const vector = (...numbers: number[]) => Buffer.from(Float32Array.from(numbers).buffer);

test.each([
  [20, '2.4'],
  [21, '2.6'],
  [22, 'with tiered indexes'],
  [24, '8.0'],
  [27, 'with RERANK'],
  [28, '8.12'],
  [29, 'with IDs on disk'],
])('an index of layout %i (RediSearch %s) loads and answers', async (version) => {
  const options = { dir: opened.folder(), rdbchecksum: false };
  const writer = await opened.server(options);
  for (const [key, at] of Object.entries({
    'doc:x': vector(1, 0, 0),
    'doc:y': vector(0, 1, 0),
    z: vector(0, 9, 0),
  }))
    writer.call('HSET', key, 'graph', at, 'plain', at);
  await (await opened.client(writer)).send('SAVE');
  await writer.close();
  const file = join(options.dir, 'dump.rdb');
  const dump = readFileSync(file);
  writeFileSync(
    file,
    Buffer.concat([
      dump.subarray(0, HEADER_BYTES),
      moduleData(version),
      dump.subarray(HEADER_BYTES),
    ]),
  );

  const server = await opened.server(options);
  for (const field of ['graph', 'plain']) {
    const nearest = [
      'alias',
      `*=>[KNN 1 @${field} $q]`,
      'PARAMS',
      2,
      'q',
      vector(0, 2, 0),
      'NOCONTENT',
      'DIALECT',
      2,
    ];
    expect(server.call('FT.SEARCH', ...nearest)).toEqual([1, 'doc:y']);
  }
  const info = await say(await opened.client(server), 'FT.INFO old');
  expect(info).toMatch(
    /HNSW.*FLOAT32.*dim\W+3\b.*IP.*\bM\W+7\b.*ef_construction\W+90\b.*FLAT.*dim\W+3\b.*IP/,
  );
});

test('_FT._RESTOREIFNX creates a serialized index once, and rejects a malformed one', async () => {
  const server = await opened.server();
  const definition = Buffer.concat(indexParts(24).map(encode));
  const restore = (bytes: Buffer) => server.call('_FT._RESTOREIFNX', 'SCHEMA', 24, bytes);
  server.call('HSET', 'doc:x', 'plain', vector(1, 0, 0));
  expect(() => restore(definition.subarray(0, 30))).toThrow('Failed to deserialize schema');
  expect([restore(definition), restore(definition)]).toEqual(['OK', 'OK']);
  expect(server.call('FT.SEARCH', 'alias', '*', 'NOCONTENT')).toEqual([1, 'doc:x']);
});
