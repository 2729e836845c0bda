/**
 * The RESTORE commands that MIGRATE sends. They are serialized one slice at a time and kept in
 * pieces, so a large key blocks the event loop no longer than a small one. Writes must be paused
 * meanwhile.
 */
import type { Dict } from '../../datastructs/dict.js';
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Work } from '../../datastructs/work.js';
import { runFor } from '../../datastructs/work.js';
import { fallbackVersion } from '../../formats/rdb/needed-version.js';
import { PayloadWriter } from '../../formats/rdb/payload.js';
import type { Database } from '../../keyspace/database.js';
import type { Clock } from '../api/clock.js';
import type { Config } from '../api/config.js';
import type { MigratedKeys } from '../api/migration.js';

export class RestoreRequests {
  /** The output serialized so far. */
  readonly pieces: Uint8Array[] = [];
  bytes = 0;
  private readonly dict: Dict;
  private readonly steps: Work;

  constructor(
    private readonly db: Database,
    private readonly keys: MigratedKeys,
    private readonly parts: { readonly clock: Clock; readonly config: Config },
    /** Whether the target has refused these keys' default payloads. */
    private readonly isFallback = false,
  ) {
    this.dict = db.dict;
    this.steps = this.encode();
  }

  get count(): number {
    return this.keys.entries.length;
  }

  /** Whether the whole dataset has since been replaced, by a load or a full sync. */
  get areGone(): boolean {
    return this.db.dict !== this.dict;
  }

  /** Requests for some of the keys again, each in its `fallbackVersion`. */
  fallback(indexes: readonly number[]): RestoreRequests {
    const { db, keys, parts } = this;
    const entries = indexes.map((i) => keys.entries[i]!);
    return new RestoreRequests(db, { ...keys, entries }, parts, true);
  }

  /** Serializes one slice. @returns whether everything is serialized */
  encodeSome(): boolean {
    return runFor(this.steps, this.parts.clock, SLICE_US.migrate);
  }

  private *encode(): Work {
    const { db, keys, pieces } = this;
    const isNarrow = this.parts.config.values['rdb-stream-backlen'] === 'narrow';
    const settings = { isNarrow, keepsLinks: keys.keepsLinks };
    const usual = new PayloadWriter(undefined, settings);
    const tail = Buffer.from(keys.replaces ? `\r\n${bulk('REPLACE')}` : '\r\n');
    for (const e of keys.entries) {
      const writer = this.isFallback ? new PayloadWriter(fallbackVersion(db, e), settings) : usual;
      const payload: Buffer[] = [];
      const before = this.bytes;
      for (const piece of writer.pieces(db, e, this.parts.config.values.rdbcompression)) {
        payload.push(piece);
        this.bytes += piece.length;
        yield;
      }
      const request = [this.head(e, this.bytes - before), ...payload, tail];
      if (payload.length === 1) pieces.push(Buffer.concat(request));
      else for (const piece of request) pieces.push(piece);
    }
  }

  /** The part of a request before its payload. */
  private head(e: number, payloadBytes: number): Buffer {
    const { db, keys } = this;
    const { clock, config } = this.parts;
    const name = config.values['cluster-enabled'] ? 'RESTORE-ASKING' : 'RESTORE';
    const left = db.expiryExact(e) - BigInt(clock.now());
    const ttl = db.isVolatile(e) ? String(left < 1n ? 1n : left) : '0';
    const words = [name, db.keyName(e).toString('latin1'), ttl].map(bulk).join('');
    return Buffer.from(`*${keys.replaces ? 5 : 4}\r\n${words}$${payloadBytes}\r\n`, 'latin1');
  }
}

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}
