/**
 * DUMP's payloads: a value as in an RDB file, the version of that, a checksum of all before it.
 *
 *     | type | value … | version: 2 | crc64: 8 |
 */

import type { Database } from '../../keyspace/database.js';
import type { DetachedValue } from '../../keyspace/detached-value.js';
import { Kind } from '../../keyspace/kinds.js';
import { CRC64_BYTES, Crc64 } from '../crc64.js';
import { ChunkWriter } from './chunk-writer.js';
import { type EncoderSettings, EntryEncoder } from './entry-encoder.js';
import { RdbFault } from './fault.js';
import { RDB_VERSION_MAX, RDB_VERSION_MIN, RdbVersion } from './format.js';
import { RdbInput } from './input.js';
import type { LoadContext } from './load-context.js';
import { readValue } from './load-value.js';

const VERSION_BYTES = 2;
export const FOOTER_BYTES = VERSION_BYTES + CRC64_BYTES;
const PIECE_BYTES = 32 * 1024;
/** A string is compressed all at once: one that takes more than this goes in pieces as it is. */
const COMPRESSED_MAX_BYTES = 128 * 1024;

/** Makes payloads, one after the other. */
export class PayloadWriter {
  private readonly out = new ChunkWriter();
  private readonly encoder: EntryEncoder;
  private readonly crc = new Crc64();

  /** @param version to keep to; see EntryEncoder */
  constructor(version?: number, more: Pick<EncoderSettings, 'keepsLinks'> = {}) {
    this.encoder = new EntryEncoder(this.out, { version, ...more });
  }

  /** The value of an entry. @param compresses `rdbcompression` */
  write(db: Database, e: number, compresses: boolean): Buffer {
    this.begin(db, e, compresses);
    this.encoder.finish();
    return this.lastPiece();
  }

  /** The same piece by piece. Between two of them the value must not change, nor another be begun. */
  *pieces(db: Database, e: number, compresses: boolean): Generator<Buffer> {
    const { crc, encoder, out } = this;
    const isLong = db.kind(e) === Kind.StringLarge && db.memoryBytes(e) > COMPRESSED_MAX_BYTES;
    this.begin(db, e, compresses && !isLong);
    while (!encoder.step(PIECE_BYTES)) {
      crc.update(out.buf, 0, out.length);
      yield out.take();
    }
    yield this.lastPiece();
  }

  private begin(db: Database, e: number, compresses: boolean): void {
    this.out.compresses = compresses;
    this.crc.reset();
    this.encoder.neededVersion = RDB_VERSION_MIN;
    this.encoder.beginValue(db, e);
  }

  private lastPiece(): Buffer {
    return sealPayload(this.out, this.encoder.neededVersion, this.crc);
  }
}

const sum = new Uint8Array(CRC64_BYTES);

/** Adds the footer and takes the bytes. @param crc of the pieces that were taken before */
export function sealPayload(out: ChunkWriter, version: number, crc = new Crc64()): Buffer {
  out.byte(version);
  out.byte(0);
  crc.update(out.buf, 0, out.length);
  crc.write(sum, 0);
  out.bytes(sum, 0, CRC64_BYTES);
  return out.take();
}

/** @param end of the payload */
export function payloadVersion(bytes: Uint8Array, end: number): number {
  return bytes[end - FOOTER_BYTES]! | (bytes[end - FOOTER_BYTES + 1]! << 8);
}

/** Whether the payload's footer is right. @param checksSum whether the checksum is looked at */
export function isPayload(
  bytes: Uint8Array,
  off: number,
  len: number,
  checksSum: boolean,
): boolean {
  if (len < FOOTER_BYTES) return false;
  const version = payloadVersion(bytes, off + len);
  if (version > RDB_VERSION_MAX && version !== RdbVersion.Valkey) return false;
  if (!checksSum) return true;
  const crc = new Crc64();
  crc.update(bytes, off, len - CRC64_BYTES);
  return crc.equals(bytes, off + len - CRC64_BYTES);
}

/**
 * Reads the value of a payload whose footer is right.
 * @returns what is wrong with it, if anything is; `value` is nothing then
 */
export function readPayload(
  bytes: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): RdbFault | undefined {
  const input = RdbInput.of(bytes, off, len - FOOTER_BYTES);
  context.isValkey = payloadVersion(bytes, off + len) === RdbVersion.Valkey;
  try {
    readValue(input, context, value);
    return undefined;
  } catch (error) {
    if (!(error instanceof RdbFault)) throw error;
    value.setNothing();
    return error;
  }
}
