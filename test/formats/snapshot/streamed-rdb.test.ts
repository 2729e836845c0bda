/**
 * A streamed RDB payload: the header goes out first, so its version is chosen before anything is
 * serialized.
 */
import { describe, expect, it } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { datasetDigest } from '../../../src/commands/server/debug/digest-commands.js';
import type { ChunkWriter } from '../../../src/formats/rdb/chunk-writer.js';
import type { RdbFormatSettings } from '../../../src/formats/snapshot/rdb-format.js';
import { Snapshot } from '../../../src/formats/snapshot/snapshot.js';
import { StreamedRdb } from '../../../src/formats/snapshot/streamed-rdb.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { readRdb } from '../../support/rdb-file.js';

const CODE = Buffer.from('#!lua name=lib\n');

function streamed(rig: HandlerRig, settings: Partial<RdbFormatSettings> = {}) {
  const chunks: Buffer[] = [];
  const { keyspace } = rig;
  const sink = {
    isFull: false,
    write: (out: ChunkWriter) => void chunks.push(out.take()),
    end(header: Uint8Array) {
      expect(header).toHaveLength(0);
      chunks.push(Buffer.alloc(8)); // no checksum
    },
  };
  const format = new StreamedRdb(keyspace, { auxFields: [], functions: [], ...settings });
  const options = { keyspace, format, sink, compression: false, micros: () => 0 };
  const snapshot = new Snapshot(options);
  while (snapshot.step(0) !== 'done');
  return { bytes: Buffer.concat(chunks), chunks };
}

function rigWith(...requests: string[]): HandlerRig {
  const rig = new HandlerRig(coreCommands);
  for (const request of requests) expect(rig.run(request)).not.toMatch(/^-/);
  return rig;
}

const SMALL = [
  'SET string value',
  'RPUSH list a b 3',
  'SADD set a 1',
  'SADD intset 1 2',
  'ZADD zset 1 a 2 b',
  'HSET hash a 1',
  'XADD stream 1-1 a b',
];

describe('a streamed RDB payload', () => {
  it.each([
    ['0009', 'by default', [], {}],
    ['0010', 'where there are functions', [], { functions: [CODE] }],
    ['0012', 'where fields have deadlines', ['HPEXPIRE hash 99999 FIELDS 1 a'], {}],
    ['0011', 'where the reader is known to read it', [], { version: 11 }],
  ])('has version %s %s, and holds all data', (version, _when, more, settings) => {
    const rig = rigWith(...SMALL, ...more);
    const { bytes } = streamed(rig, settings);
    expect(bytes.toString('latin1', 0, 9)).toBe(`REDIS${version}`);
    const there = new HandlerRig(coreCommands);
    const reader = readRdb(there.keyspace, bytes, { isDeep: true, onFunctions: () => undefined });
    expect(reader.fault).toBeUndefined();
    expect(datasetDigest(there.keyspace.databases)).toBe(datasetDigest(rig.keyspace.databases));
  });

  it('emits a long list in small chunks, even in the oldest version', () => {
    const rig = rigWith();
    const words = Array.from({ length: 50_000 }, (_, i) => `element ${i}`);
    rig.run(['RPUSH', 'long', ...words]);
    const { bytes, chunks } = streamed(rig);
    expect(Math.max(...chunks.map((chunk) => chunk.length))).toBeLessThan(100_000);
    const there = new HandlerRig(coreCommands);
    expect(readRdb(there.keyspace, bytes).fault).toBeUndefined();
    expect(datasetDigest(there.keyspace.databases)).toBe(datasetDigest(rig.keyspace.databases));
  });
});
