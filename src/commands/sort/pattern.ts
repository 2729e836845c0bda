/**
 * The patterns of BY and GET, which map an element to the value of another key.
 *
 *     weight_*        the string at weight_ELEMENT
 *     user_*->name    the field `name` of the hash at user_ELEMENT
 *     #               the element itself
 *
 * The element replaces the first `*`; a pattern without one matches no key. `->` is special only
 * after the `*`, and only if a field name follows. As in C, both are searched for up to the first
 * NUL.
 */

import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { scratch } from '../../datastructs/memory/scratch.js';
import { dropExpiredField, notifyExpired } from '../../keyspace/hash/expire-fields.js';
import { HashFields } from '../../keyspace/hash/hash-fields.js';
import { keySlot } from '../../keyspace/key-slot.js';
import { isString, KindSet } from '../../keyspace/kinds.js';
import { Args } from '../../resp/args.js';
import type { Call } from '../../server/api/call.js';
import { CommandBit } from '../../server/api/command-table.js';

const STAR = 42;
const HASH = 35;
const NUL = 0;
const ARROW = Buffer.from('->');

/** Whether a pattern has a star. */
export function hasPlace(pattern: Buffer): boolean {
  return textOf(pattern).includes(STAR);
}

/** Whether a pattern is `#`. */
export function namesElement(pattern: Buffer): boolean {
  const text = textOf(pattern);
  return text.length === 1 && text[0] === HASH;
}

/**
 * The hash slot of all keys that a pattern can name. Undefined if a glob character comes before the
 * end of the hash tag. Only `*` is special to SORT, but Redis 8 and Valkey reject the others too.
 */
export function patternSlot(pattern: Buffer): number | undefined {
  const text = pattern.toString('latin1');
  const tagged = /^[^{]*\{[^}]+\}/.exec(text)?.[0];
  return /[*?[\\]/.test(tagged ?? text) ? undefined : keySlot(pattern, 0, pattern.length);
}

export class Pattern {
  // What `lookup` found: valid until the next one, and until the database changes.
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;

  /**
   * The parts of the key name before and after the element; undefined if the pattern has no `*`.
   */
  private readonly before: Buffer | undefined;
  private readonly behind: Buffer;
  /** Field of a hash, undefined for a string's key. */
  private readonly field: Buffer | undefined;
  private readonly isElement: boolean;
  /** A request that consists of just the key, for the lookup. */
  private readonly key = new Args(
    Buffer.alloc(0),
    new Int32Array(1),
    new Int32Array(1),
    new Int32Array(1),
  );

  /** @param pattern copied */
  constructor(pattern: Buffer) {
    const bytes = Buffer.from(pattern);
    const text = textOf(bytes);
    this.isElement = namesElement(bytes);
    this.key.count = 1;
    const star = text.indexOf(STAR);
    const arrow = star < 0 ? -1 : text.indexOf(ARROW, star + 1);
    const hasField = arrow >= 0 && arrow + ARROW.length < text.length;
    this.before = star < 0 ? undefined : bytes.subarray(0, star);
    this.behind = bytes.subarray(star + 1, hasField ? arrow : bytes.length);
    this.field = hasField ? bytes.subarray(arrow + ARROW.length) : undefined;
  }

  /**
   * Looks for the value that belongs to an element, and sets `buf`, `off`, `len` to it.
   * @returns whether there is one
   */
  lookup(call: Call, element: Uint8Array, off: number, len: number): boolean {
    if (this.isElement) return this.found(element, off, len);
    if (this.before === undefined) return false;
    const e = this.readKey(call, this.before, element, off, len);
    if (e === 0) return false;
    const { db } = call;
    if (this.field !== undefined) return this.lookupField(call, e, this.field);
    if (!isString(db.kind(e))) return false;
    db.open(e);
    return this.found(db.buf, db.off, db.len);
  }

  private lookupField(call: Call, e: number, field: Buffer): boolean {
    const { db } = call;
    if (((KindSet.Hash >>> db.kind(e)) & 1) === 0) return false;
    fields.open(db, e);
    if (!fields.find(field, 0, field.length)) return false;
    if (call.isReplayed || !fields.isExpired(call.expiryNow))
      return this.found(fields.value, fields.valueOff, fields.valueLen);
    // A replica must get the HDEL before a SORT with STORE. SORT_RO does not stall for a snapshot.
    const isWrite = (call.command.bits & CommandBit.Write) !== 0;
    if (call.removesExpired && (isWrite || db.cut?.wouldStall(e) !== true)) {
      dropExpiredField(call.keyspace, fields);
      notifyExpired(call.keyspace, fields);
    }
    return false;
  }

  /** The entry of the key for an element, looked up as any command's key is. */
  private readKey(
    call: Call,
    before: Buffer,
    element: Uint8Array,
    off: number,
    len: number,
  ): number {
    const { behind, key } = this;
    const length = before.length + len + behind.length;
    if (key.buf.length < length) key.buf = Buffer.allocUnsafe(length * 2);
    copyBytes(before, 0, before.length, key.buf, 0);
    copyBytes(element, off, len, key.buf, before.length);
    copyBytes(behind, 0, behind.length, key.buf, before.length + len);
    key.lens[0] = length;
    key.hashes[0] = 0;
    const { args } = call;
    call.args = key;
    const e = call.read(0);
    call.args = args;
    return e;
  }

  private found(buf: Uint8Array, off: number, len: number): true {
    this.buf = buf;
    this.off = off;
    this.len = len;
    return true;
  }
}

/** The bytes up to the first NUL. */
function textOf(pattern: Buffer): Buffer {
  const nul = pattern.indexOf(NUL);
  return nul < 0 ? pattern : pattern.subarray(0, nul);
}

const EMPTY = new Uint8Array(0);
/** One hash accessor is enough, since only one command runs at a time. */
const fields = scratch(new HashFields());
