/** Writes and reads whole RDB files synchronously, for tests. */

import { CRC64_BYTES, Crc64 } from '../../src/formats/crc64.js';
import { ChunkWriter } from '../../src/formats/rdb/chunk-writer.js';
import { type EncoderSettings, EntryEncoder } from '../../src/formats/rdb/entry-encoder.js';
import { FileWriter } from '../../src/formats/rdb/file-writer.js';
import { RdbReader, type RdbReaderOptions } from '../../src/formats/rdb/reader.js';
import type { Keyspace } from '../../src/keyspace/keyspace.js';
import { moduleLoaders } from '../../src/modules/loaders.js';

export interface WriteOptions extends EncoderSettings {
  readonly compresses?: boolean;
  /** Bytes per step for a large collection. */
  readonly stepBytes?: number;
  /** Runs between two steps. */
  readonly betweenSteps?: () => void;
}

/** Serializes a keyspace as an RDB file. */
export function writeRdb(keyspace: Keyspace, options: WriteOptions = {}): Buffer {
  const out = new ChunkWriter(options.compresses ?? true);
  const file = new FileWriter(out);
  const encoder = new EntryEncoder(out, options);
  file.aux('redis-ver', '7.0.15');
  file.aux('redis-bits', '64');
  const step = options.stepBytes ?? 64 * 1024;
  for (const db of keyspace.databases) {
    if (db.size === 0) continue;
    file.database(db.index, db.size, db.content.expires.size);
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e)) continue;
      encoder.begin(db, e);
      while (!encoder.step(step)) options.betweenSteps?.();
    }
  }
  file.end();
  const body = out.take();
  file.header(
    options.version === undefined
      ? encoder.neededVersion
      : Math.max(options.version, encoder.neededVersion),
  );
  const header = out.take();
  // Combine the checksums of header and body, as a writer that writes the header last must.
  const crc = new Crc64();
  crc.update(header, 0, header.length);
  const bodyCrc = new Crc64();
  bodyCrc.update(body, 0, body.length);
  crc.append(bodyCrc, body.length);
  const checksum = Buffer.alloc(CRC64_BYTES);
  crc.write(checksum, 0);
  return Buffer.concat([header, body, checksum]);
}

/** Loads an RDB file into a keyspace, in chunks of `chunkBytes`. */
export function readRdb(
  keyspace: Keyspace,
  bytes: Uint8Array,
  options: Partial<RdbReaderOptions> & { chunkBytes?: number } = {},
): RdbReader {
  const reader = new RdbReader({
    moduleLoaders,
    keyspace,
    now: 1_700_000_000_000,
    totalBytes: bytes.length,
    ...options,
  });
  const chunkBytes = options.chunkBytes ?? 1 << 20;
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    // Each chunk is a copy that is overwritten afterwards, to catch a reader that retains it.
    const chunk = Uint8Array.from(bytes.subarray(at, at + chunkBytes));
    const progress = reader.read(chunk);
    if (progress !== 'more') return reader;
    chunk.fill(0xee);
  }
  reader.end();
  return reader;
}
