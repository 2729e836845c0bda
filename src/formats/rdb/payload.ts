/**
 * DUMP payloads: a value in RDB encoding, the RDB version, and a checksum of everything before it.
 *
 *     | type | value … | version: 2 | crc64: 8 |
 */

import { borrowTemporary } from '../../datastructs/memory/buffer-pool.js';
import type { Database } from '../../keyspace/database.js';
import type { DetachedValue } from '../../keyspace/detached-value.js';
import { isString } from '../../keyspace/kinds.js';
import { CRC64_BYTES, Crc64 } from '../crc64.js';
import { ChunkWriter } from './chunk-writer.js';
import { type EncoderSettings, EntryEncoder } from './entry-encoder.js';
import { RdbFault } from './fault.js';
import { isLaterVersion, isValkeyVersion, RDB_VERSION_MIN } from './format.js';
import { RdbInput } from './input.js';
import type { LoadContext } from './load-context.js';
import { readValue } from './load-value.js';

const VERSION_BYTES = 2;
export const FOOTER_BYTES = VERSION_BYTES + CRC64_BYTES;
const PIECE_BYTES = 32 * 1024;
/** Compression cannot be split into steps, so `pieces` writes larger strings uncompressed. */
const COMPRESSED_MAX_BYTES = 128 * 1024;

/** Creates DUMP payloads, one at a time. */
export class PayloadWriter {
  private readonly out = new ChunkWriter();
  private readonly encoder: EntryEncoder;
  private readonly crc = new Crc64();

  /** @param version the target RDB version; see EntryEncoder */
  constructor(version?: number, more: Pick<EncoderSettings, 'isNarrow' | 'keepsLinks'> = {}) {
    this.encoder = new EntryEncoder(this.out, { version, ...more });
  }

  /** The payload of an entry's value. @param compresses `rdbcompression` */
  write(db: Database, e: number, compresses: boolean): Buffer {
    this.begin(db, e, compresses);
    this.encoder.finish();
    return this.lastPiece();
  }

  /**
   * Like `write`, in pieces. Until the last piece, the value must not change and no other may be
   * started.
   */
  *pieces(db: Database, e: number, compresses: boolean): Generator<Buffer> {
    const { crc, encoder, out } = this;
    const isLong = isString(db.kind(e)) && db.stringLength(e) > COMPRESSED_MAX_BYTES;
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

/**
 * Appends the footer and takes the bytes, in a buffer that may be passed to `returnBuffer`.
 * @param crc the checksum of the pieces taken earlier
 */
export function sealPayload(out: ChunkWriter, version: number, crc = new Crc64()): Buffer {
  out.byte(version);
  out.byte(0);
  crc.update(out.buf, 0, out.length);
  crc.write(sum, 0);
  out.bytes(sum, 0, CRC64_BYTES);
  const payload = borrowTemporary(out.length);
  out.buf.copy(payload, 0, 0, out.length);
  out.clear();
  return payload;
}

/** @param end the offset after the payload */
export function payloadVersion(bytes: Uint8Array, end: number): number {
  return bytes[end - FOOTER_BYTES]! | (bytes[end - FOOTER_BYTES + 1]! << 8);
}

/**
 * A copy of a payload with another version in its footer. CRC64 is linear, so the new checksum
 * follows from the old one and the two bytes that change.
 */
export function withVersion(payload: Uint8Array, version: number): Buffer {
  const copy = Buffer.from(payload);
  const at = copy.length - FOOTER_BYTES;
  const change = Buffer.alloc(VERSION_BYTES);
  change.writeUInt16LE(copy.readUInt16LE(at) ^ version);
  const crc = new Crc64();
  crc.update(change, 0, VERSION_BYTES);
  copy.writeUInt16LE(version, at);
  const sumAt = at + VERSION_BYTES;
  copy.writeBigUInt64LE(copy.readBigUInt64LE(sumAt) ^ crc.toBigInt(), sumAt);
  return copy;
}

/**
 * Whether the checksum is 0, which means that none was computed. Redis 8 sends such payloads in an
 * atomic slot migration.
 */
export function lacksChecksum(bytes: Uint8Array, off: number, len: number): boolean {
  if (len < FOOTER_BYTES) return false;
  for (let i = off + len - CRC64_BYTES; i < off + len; i++) if (bytes[i] !== 0) return false;
  return true;
}

/** A copy of a payload with its checksum computed. */
export function withChecksum(payload: Uint8Array): Buffer {
  const copy = Buffer.from(payload);
  const crc = new Crc64();
  crc.update(copy, 0, copy.length - CRC64_BYTES);
  crc.write(copy, copy.length - CRC64_BYTES);
  return copy;
}

/** Verifies a payload's footer: its version unless `isRelaxed`, and its checksum if `checksSum`. */
export function isPayload(
  bytes: Uint8Array,
  off: number,
  len: number,
  checksSum: boolean,
  isRelaxed = false,
): boolean {
  if (len < FOOTER_BYTES) return false;
  if (!isRelaxed && isLaterVersion(payloadVersion(bytes, off + len))) return false;
  if (!checksSum) return true;
  const crc = new Crc64();
  crc.update(bytes, off, len - CRC64_BYTES);
  return crc.equals(bytes, off + len - CRC64_BYTES);
}

/**
 * Reads the value of a payload whose footer has been verified.
 * @returns the fault, if any. `value` is then empty.
 */
export function readPayload(
  bytes: Uint8Array,
  off: number,
  len: number,
  context: LoadContext,
  value: DetachedValue,
): RdbFault | undefined {
  const input = RdbInput.of(bytes, off, len - FOOTER_BYTES);
  context.version = payloadVersion(bytes, off + len);
  context.isValkey = isValkeyVersion(context.version);
  try {
    readValue(input, context, value);
    return undefined;
  } catch (error) {
    if (!(error instanceof RdbFault)) throw error;
    value.setNothing();
    return error;
  }
}
