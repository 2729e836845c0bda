/** Loads hashes that are stored field by field, and sets with member TTLs that are stored likewise. */

import type { DetachedValue } from '../../keyspace/detached-value.js';
import { HASH_FIELDS, SET_MEMBERS } from '../../keyspace/hash/field-types.js';
import { MAX_FIELD_EXPIRY_MS } from '../../keyspace/hash/hash-fields.js';
import type { HashTable } from '../../keyspace/hash/hash-table.js';
import { emptyTable } from '../../keyspace/hash/member-table.js';
import { finishTimed } from '../../keyspace/hash/timed-value.js';
import { NO_EXPIRY, RdbType } from './format.js';
import type { RdbInput, StringSlot } from './input.js';
import { type LoadContext, PREALLOCATE_MAX } from './load-context.js';
import type { ValueLoader } from './value-loader.js';

/** Minimum encoded size of a field and its value. */
const PAIR_BYTES = 2;

export class HashLoader implements ValueLoader {
  /** Fields left to read; -1 until the count has been read. */
  protected left = -1;

  constructor(protected readonly context: LoadContext) {}

  read(input: RdbInput): void {
    const { db, first, hash, second, seenFields } = this.context;
    if (this.left < 0) {
      const count = this.readCount(input);
      hash.begin(db).expect(Math.min(count, PREALLOCATE_MAX));
      for (let i = 0; i < seenFields.length; i++) seenFields[i] = 0;
      this.left = count;
    }
    for (; this.left > 0; this.left--) {
      input.mark();
      this.readPair(input);
      if (hash.table === undefined && this.isCertainlyNew(first))
        hash.append(first.buf, first.off, first.len, second.buf, second.off, second.len);
      else if (!hash.set(first.buf, first.off, first.len, second.buf, second.off, second.len))
        throw input.fault('Duplicate hash fields detected');
    }
  }

  /** Enters a field into the filter. @returns false if an earlier field may be the same */
  private isCertainlyNew({ buf, off, len }: StringSlot): boolean {
    const sample =
      len === 0 ? 0 : buf[off]! | (buf[off + (len >> 1)]! << 8) | (buf[off + len - 1]! << 16);
    const bit = Math.imul(sample ^ (len << 24), 0x9e3779b1) >>> 24;
    const { seenFields } = this.context;
    const word = seenFields[bit >> 5]!;
    seenFields[bit >> 5] = word | (1 << bit);
    return (word & (1 << bit)) === 0;
  }

  finish(value: DetachedValue): void {
    finishHash(this.context, value);
  }

  drop(): void {
    const { db, hash } = this.context;
    if (this.left >= 0 && hash.table !== undefined) db.discarded.add(hash.table.dispose());
    hash.begin(db);
  }

  protected readCount(input: RdbInput): number {
    return input.elements(PAIR_BYTES);
  }

  /** Reads a field and its value into the context's `first` and `second`. */
  protected readPair(input: RdbInput): void {
    input.string(this.context.first);
    input.string(this.context.second);
  }
}

/** Turns the hash built in `context.hash` into a value. */
export function finishHash({ db, hash }: LoadContext, value: DetachedValue): void {
  const { table } = hash;
  const { buf, off, len } = hash.begun.range;
  if (hash.count === 0) {
    if (table !== undefined) db.discarded.add(table.dispose());
    value.setNothing();
  } else if (table !== undefined) value.setObject(hash.kind, table);
  else value.setBytes(hash.kind, buf, off, len);
}

/** Loads a hash with field TTLs, or a set with member TTLs. */
export class TimedHashLoader implements ValueLoader {
  private left = -1;
  private table: HashTable | undefined = undefined;
  /** The base to which the stored expiry times are relative; 0 in the pre-GA format. */
  private base = 0;
  /** The length of the longest field or value. */
  private longest = 0;

  constructor(
    private readonly type: number,
    private readonly context: LoadContext,
  ) {}

  private get isSet(): boolean {
    return this.type === RdbType.SetMetadata;
  }

  read(input: RdbInput): void {
    if (this.left < 0) this.begin(input);
    const { first, second } = this.context;
    const table = this.table!;
    for (; this.left > 0; this.left--) {
      input.mark();
      const expiresAt = this.context.isValkey ? this.readValkeyField(input) : this.readField(input);
      if (table.find(first.buf, first.off, first.len, 0) !== 0) {
        throw input.fault(`Duplicate ${this.isSet ? 'set members' : 'hash fields'} detected`);
      }
      const f = table.add(first.buf, first.off, first.len, second.buf, second.off, second.len);
      if (expiresAt !== 0) table.setFieldExpiry(f, expiresAt);
      this.longest = Math.max(this.longest, first.len, second.len);
    }
  }

  finish(value: DetachedValue): void {
    const table = this.table!;
    if (table.size === 0) {
      this.drop();
      value.setNothing();
      return;
    }
    const { db } = this.context;
    const { entriesLimit, lengthLimit } = table.type;
    const isCompact =
      table.size <= db.limits[entriesLimit] && this.longest <= db.limits[lengthLimit];
    finishTimed(db, table, value, isCompact);
  }

  drop(): void {
    if (this.table !== undefined) this.context.db.discarded.add(this.table.dispose());
  }

  /**
   * Reads a field and its value into `first` and `second`. @returns its expiry time, or 0 for none
   */
  private readField(input: RdbInput): number {
    const told = input.count();
    const expiresAt = told === 0 ? 0 : told + this.base;
    if (!(expiresAt >= 0 && expiresAt <= MAX_FIELD_EXPIRY_MS)) {
      throw input.fault(`invalid expireAt time: ${expiresAt}`);
    }
    input.string(this.context.first);
    if (this.isSet) this.context.second.len = 0;
    else input.string(this.context.second);
    return expiresAt;
  }

  /** Valkey allows expiry times beyond the year 10,000. They are clamped to MAX_FIELD_EXPIRY_MS. */
  private readValkeyField(input: RdbInput): number {
    input.string(this.context.first);
    input.string(this.context.second);
    const told = input.int64();
    if (told < NO_EXPIRY) throw input.fault(`invalid expireAt time: ${told}`);
    return told === NO_EXPIRY ? 0 : Math.min(Math.max(told, 1), MAX_FIELD_EXPIRY_MS);
  }

  private begin(input: RdbInput): void {
    const { db } = this.context;
    const { isSet } = this;
    if (isSet || this.type === RdbType.HashMetadata) this.base = input.int64() - 1;
    const count = input.elements(isSet ? PAIR_BYTES : PAIR_BYTES + 1);
    this.table = emptyTable(
      isSet ? SET_MEMBERS : HASH_FIELDS,
      db,
      Math.min(count, PREALLOCATE_MAX),
    );
    this.left = count;
  }
}
