/**
 * Converts single strings between the plain and the compressed form, and notices compressed ones that are read
 * often. A conversion is no change of the key: snapshots, WATCH, tracking and the access clock are not involved.
 */

import type { Database } from '../database.js';
import type { Keyspace } from '../keyspace.js';
import { INCOMPRESSIBLE, KIND_MASK, Kind, UNUSED } from '../kinds.js';
import { storeCompressed } from '../string-forms.js';
import { Codec } from './codec.js';
import { CompressedStrings, READS_AT } from './compressed-strings.js';
import { looksRandom } from './looks-random.js';
import { isWorthTrying, MAX_BYTES } from './plain-strings.js';

/** Compressing a string of this size takes about 2 ms. */
const SYNC_MAX_BYTES = 256 * 1024;
/** A string stays plain unless it shrinks to this share. That leaves out random data in base64. */
const KEPT_SHARE = 0.75;
/** More than the header and the framing of a short string that does not shrink. */
const FORCED_EXTRA_BYTES = 64;
/** This many reads within one sweep cost as much as compressing the string again. */
const HOT_READS = 6;

export class Converter {
  readonly codec = new Codec();
  /** The compressed strings that are in use. They may have changed since, so each must be checked. */
  readonly hot: [db: Database, e: number][] = [];
  /** Whether a large string is being compressed in the thread pool. */
  isWaiting = false;
  /** The number of reads that had to decompress. */
  reads = 0;

  /** @param onHot called when `hot` has grown */
  constructor(
    private readonly keyspace: Keyspace,
    private readonly onHot: () => void,
  ) {}

  /** Whether a string is worth an attempt now. One that never will be is marked. */
  isCandidate(db: Database, e: number): boolean {
    if ((db.dict.meta(e) & INCOMPRESSIBLE) !== 0 || !mayConvert(db, e)) return false;
    db.open(e);
    if (isWorthTrying(db.len) && !looksRandom(db.buf, db.off, db.len)) return true;
    this.store(db, e, undefined);
    return false;
  }

  /** @param onLater if given, a large string goes to the thread pool, and this is called with the step that stores it */
  compress(db: Database, e: number, onLater?: (finish: () => void) => void): void {
    db.open(e);
    const limit = Math.floor(db.len * KEPT_SHARE);
    if (onLater === undefined || db.len <= SYNC_MAX_BYTES) {
      this.store(db, e, this.codec.compress(db.buf, db.off, db.len, limit));
      return;
    }
    const value = db.stringBytes(e);
    this.isWaiting = true;
    this.codec.compressLater(value, limit, (form) => {
      this.isWaiting = false;
      onLater(() => {
        // The entry may belong to another key by now. Only the bytes matter.
        if (!this.exists(db, e) || !mayConvert(db, e)) return;
        db.open(e);
        if (value.equals(db.buf.subarray(db.off, db.off + db.len))) this.store(db, e, form);
      });
    });
  }

  /** Compresses a raw string even if it is short or grows. */
  force(db: Database, e: number): void {
    if (!mayConvert(db, e)) return;
    db.open(e);
    const { buf, len, off } = db;
    if (len <= MAX_BYTES)
      this.store(db, e, this.codec.compress(buf, off, len, 2 * len + FORCED_EXTRA_BYTES));
  }

  /** Frees the dictionaries that are no longer needed. */
  prune(): void {
    const all = this.keyspace.withSpares.flatMap(({ content }) => content.compressed ?? []);
    this.codec.prune((id) => all.some(({ counts }) => counts[id]! > 0));
    for (const compressed of all) compressed.inflaters = this.codec.inflaters;
  }

  exists(db: Database, e: number): boolean {
    return this.keyspace.databases[db.index] === db && e < db.dict.entryTop && db.dict.isUsed(e);
  }

  private store(db: Database, e: number, form: Buffer | undefined): void {
    db.content.plain?.count(e, -1);
    if (form === undefined) db.dict.setMeta(e, db.dict.meta(e) | INCOMPRESSIBLE);
    else {
      db.content.compressed ??= new CompressedStrings(this.inflate, this.codec.inflaters);
      storeCompressed(db, e, form);
    }
  }

  private readonly inflate = (db: Database, e: number, usesScratch: boolean): Uint8Array => {
    const { buf, len, off } = db;
    // Snapshots and CLIENT NO-TOUCH leave the mark, so their reads do not count as use.
    const isUse = (db.dict.meta(e) & UNUSED) === 0 && buf[off + READS_AT]! < HOT_READS;
    if (isUse && ++buf[off + READS_AT]! === HOT_READS) {
      this.hot.push([db, e]);
      this.onHot();
    }
    this.reads++;
    return this.codec.decompress(db.content.compressed!.inflaters, buf, off, len, usesScratch);
  };
}

/** Whether it is a plain string with the `raw` encoding, of which no snapshot has written only a part. */
function mayConvert(db: Database, e: number): boolean {
  const kind = db.dict.meta(e) & KIND_MASK;
  return kind === Kind.StringRaw || (kind === Kind.StringLarge && !db.cut?.isEncoding(e));
}
