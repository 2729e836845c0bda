/**
 * The context that a command handler receives. It also provides the key lookups and change
 * notifications of Redis's db.c (lookupKeyRead, lookupKeyWrite, signalModifiedKey).
 *
 * A handler works in this order: parse the arguments, look up, check the type, change, reply,
 * notify.
 *
 *     run(call) {
 *       const { args, db, reply } = call;
 *       const e = call.readString(1);   // lookup: expires, counts, touches; throws WRONGTYPE
 *       if (e === 0) return reply.nil();
 *       db.open(e);
 *       reply.bulk(db.buf, db.off, db.len);
 *     }
 *
 * Each server has one Call, which is reused for every command, so handlers must not keep it. A
 * handler that fails must throw a ReplyError *before* it changes anything.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { AccessRule } from '../../keyspace/access-clock.js';
import type { Database } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { COUNTS, TOUCHES } from '../../keyspace/hit-ratio.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { CLOCK_SHIFT, isString, META_REST, VOLATILE } from '../../keyspace/kinds.js';
import type { OwnedObject } from '../../keyspace/object-table.js';
import { typeOf } from '../../keyspace/type-of.js';
import type { Args } from '../../resp/args.js';
import { WRONG_TYPE } from '../../resp/errors.js';
import { raise } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { BASE_BEHAVIORS, type Behaviors } from '../config/behaviors.js';
import type { KeyWait } from './blocking.js';
import type { ClientApi } from './client.js';
import { ClientFlag } from './client.js';
import { type Command, CommandBit, type CommandListing } from './command-table.js';
import type { EmulationApi } from './emulation.js';
import type { ServerApi } from './server.js';

export class Call {
  args: Args = undefined!;
  client: ClientApi = undefined!;
  command: Command = undefined!;
  /** The client's selected database. */
  db: Database = undefined!;
  /** Unix ms, constant for the whole command. */
  now = DOUBLE_FIELD;
  /**
   * The total number of changes made by all commands (`server.dirty` in Redis). It never decreases:
   * propagation and INFO's rdb_changes_since_last_save compare it with an earlier value.
   */
  dirty = DOUBLE_FIELD;
  /**
   * Updates a key's access clock under an LFU or LRM policy; undefined for plain LRU timestamps.
   */
  accessRule: AccessRule | undefined = undefined;
  /** Whether changes are propagated to the AOF or replicas. If not, `propagateAs` does nothing. */
  propagating = false;
  /** Whether the command may block. False inside a transaction or script. */
  canBlock = true;
  /** Whether a script called the command. */
  inScript = false;
  /**
   * Whether the command is replayed from the AOF, the master or a slot migration. Keys then do not
   * expire, because the source sends its own deletions.
   */
  isReplayed = false;
  /** The requests to propagate instead of the original one, if any. */
  rewritten: (string | Uint8Array)[][] | undefined = undefined;

  constructor(
    readonly server: ServerApi,
    readonly keyspace: Keyspace,
    /** The writer for the command's reply: the shared one for clients, or a script's. */
    public reply: ReplyWriter,
  ) {
    this.now = 0;
    this.dirty = 0;
  }

  /** The behaviors of `redis-version`. They do not apply to a command that is replayed. */
  get follows(): Behaviors {
    return this.isReplayed ? BASE_BEHAVIORS : this.server.config.follows;
  }

  /** Whether scripts may have Upstash's flags: through its REST API, or when emulating it. */
  get takesUpstashFlags(): boolean {
    const isEmulated = this.emulation?.server.service?.hasKeyLocking === true;
    return isEmulated || (this.client.flags & ClientFlag.Rest) !== 0;
  }

  /** Set if the server emulates another one for this client. */
  get emulation(): EmulationApi | undefined {
    const { emulation } = this.server;
    return emulation?.appliesTo(this.client) ? emulation : undefined;
  }

  /** The commands and modules that exist for this client. */
  get commands(): CommandListing {
    return (this.emulation ?? this.server).commands;
  }

  /**
   * Runs other commands inside this one and restores the call's fields afterwards. Used for
   * transactions, scripts and unblocked clients.
   */
  nested<T>(work: () => T): T {
    const { args, canBlock, client, command, db, inScript, isReplayed, now, reply } = this;
    try {
      return work();
    } finally {
      this.args = args;
      this.canBlock = canBlock;
      this.client = client;
      this.command = command;
      this.db = db;
      this.inScript = inScript;
      this.isReplayed = isReplayed;
      this.now = now;
      this.reply = reply;
    }
  }

  // ---- lookups: argument index -> entry number, 0 if the key does not exist

  /**
   * Lookup for reading: expires the key lazily, counts a hit or miss, and updates the access clock.
   */
  read(i: number): number {
    return this.counted(i, this.lookup(i, COUNTS | TOUCHES));
  }

  /** Like `read`, but does not update the access clock (TTL, TYPE, EXISTS …). */
  readNoTouch(i: number): number {
    return this.counted(i, this.readNoStats(i, COUNTS));
  }

  /**
   * Lookup for changing the value or TTL in place. Like `read`, but counts no hit or miss. A
   * running snapshot saves the key first.
   */
  write(i: number): number {
    return this.forChange(this.lookup(i));
  }

  /**
   * Like `write`, for a key that is only tested, removed or replaced as a whole. A running snapshot
   * then takes ownership of the old value instead of serializing it first.
   */
  overwrite(i: number): number {
    return this.lookup(i);
  }

  /** Makes an entry writable, for commands that count as a read but change the value. */
  forChange(e: number): number {
    if (this.db.cut !== undefined && e !== 0) this.db.beforeChange(e);
    return e;
  }

  /** Like `readNoTouch`, without counting a hit or miss and without a `keymiss` event. */
  readNoStats(i: number, bits = 0): number {
    const { db } = this;
    const e = this.find(db, i, bits);
    return e !== 0 && db.isVolatile(e) && this.isExpired(db, e) ? 0 : e;
  }

  /** Updates an entry's access clock, even for a client with CLIENT NO-TOUCH. */
  touch(e: number): void {
    const { db } = this;
    db.setClock(e, this.accessRule?.used(db.clockOf(e), db.clock) ?? db.clock);
  }

  /** Like `read`; throws WRONGTYPE if the key's kind is not in `kinds` (a KindSet). */
  readKind(i: number, kinds: number): number {
    return this.ofKind(this.read(i), kinds);
  }

  /** Like `write`; throws WRONGTYPE if the key's kind is not in `kinds`. */
  writeKind(i: number, kinds: number): number {
    return this.forChange(this.ofKind(this.lookup(i), kinds));
  }

  /** Like `read`; throws WRONGTYPE if the key is not a string. */
  readString(i: number): number {
    const e = this.read(i);
    if (e !== 0 && !isString(this.db.kind(e))) raise(WRONG_TYPE);
    return e;
  }

  /** Like `write`; throws WRONGTYPE if the key is not a string. */
  writeString(i: number): number {
    const e = this.lookup(i);
    if (e !== 0 && !isString(this.db.kind(e))) raise(WRONG_TYPE);
    return this.forChange(e);
  }

  /** Like `overwrite`, in another database. */
  overwriteIn(db: Database, i: number): number {
    const own = this.db;
    this.db = db;
    const e = this.lookup(i);
    this.db = own;
    return e;
  }

  /** Adds a string at the key in argument `i`, which must not exist. @returns the entry */
  addString(i: number, value: Uint8Array, off: number, len: number, kind?: number): number {
    const { args, db } = this;
    const at = args.base + i;
    const e = db.addString(
      args.buf,
      args.offs[at]!,
      args.lens[at]!,
      args.hashes[at]!,
      value,
      off,
      len,
      kind,
    );
    if (this.keyspace.observed) this.notifyNew(i);
    return e;
  }

  /**
   * Adds a value stored as raw bytes (not an object) at the key in argument `i`, which must not
   * exist.
   * @returns the entry
   */
  addRaw(i: number, kind: number, value: Uint8Array, off: number, len: number): number {
    const { args, db } = this;
    const at = args.base + i;
    const key = args.buf;
    const hash = args.hashes[at]!;
    const e = db.addRaw(key, args.offs[at]!, args.lens[at]!, hash, kind, value, off, len);
    if (this.keyspace.observed) this.notifyNew(i);
    return e;
  }

  /** Adds an object at the key in argument `i`, which must not exist. @returns the entry */
  addObject(i: number, kind: number, object: OwnedObject): number {
    const { args, db } = this;
    const at = args.base + i;
    const hash = args.hashes[at]!;
    const e = db.addObjectKey(args.buf, args.offs[at]!, args.lens[at]!, hash, kind, object);
    if (this.keyspace.observed) this.notifyNew(i);
    return e;
  }

  /** Like `addRaw`, but replaces any existing value and clears its TTL. @returns the entry */
  putRaw(i: number, kind: number, value: Uint8Array, off: number, len: number): number {
    const e = this.overwrite(i);
    if (e === 0) return this.addRaw(i, kind, value, off, len);
    const before = typeOf(this.db, e);
    this.db.setRaw(e, kind, value, off, len, false);
    this.replaced(this.db, i, before, typeOf(this.db, e));
    return e;
  }

  /** Like `putRaw`, for an object. @returns the entry */
  putObject(i: number, kind: number, object: OwnedObject): number {
    const e = this.overwrite(i);
    if (e === 0) return this.addObject(i, kind, object);
    const before = typeOf(this.db, e);
    this.db.setObject(e, kind, object, false);
    this.replaced(this.db, i, before, typeOf(this.db, e));
    return e;
  }

  // ---- blocking

  /**
   * Blocks the client on keys. The command runs again from the start whenever one of the keys may
   * be ready. If it still finds nothing, it calls this again and keeps its queue position and
   * timeout. Call it only if `canBlock`, as the handler's last action, and without writing a reply.
   */
  blockOnKeys(wait: KeyWait): void {
    this.server.blocking.block(this, wait);
  }

  /** Wakes the clients blocked on the key in argument `i` (signalKeyAsReady in Redis). */
  signalReady(i: number): void {
    const { args, db } = this;
    if (db.waiters !== undefined) db.waiters.keyAdded(args.buf, args.off(i), args.len(i));
  }

  // ---- changes

  /**
   * Reports a change to the key in argument `i`: increments `dirty`, notifies WATCH and client
   * tracking, and emits a keyspace notification.
   * @param eventClass an EventClass bit
   * @param event the name of the keyspace notification
   */
  changed(i: number, eventClass: number, event: string): void {
    this.dirty++;
    if (this.keyspace.observed) this.changedKey(this.db, this.args.view(i), eventClass, event);
  }

  /** Like `changed`, for a change that has no keyspace notification. */
  changedWithoutEvent(i: number): void {
    this.dirty++;
    const { keyspace } = this;
    if (keyspace.observed) keyspace.observers.keyChanged(this.db, this.args.view(i), 'command');
  }

  /** Like `changed`, for a key that is not an argument. Does not increment `dirty`. */
  changedKey(db: Database, key: Uint8Array, eventClass: number, event: string): void {
    if (!this.keyspace.observed) return;
    const { observers } = this.keyspace;
    observers.keyChanged(db, key, 'command');
    observers.keyEvent(db, eventClass, event, key);
  }

  /** Emits only a keyspace notification, for commands that have more than one. */
  notify(i: number, eventClass: number, event: string): void {
    if (!this.keyspace.observed) return;
    this.keyspace.observers.keyEvent(this.db, eventClass, event, this.args.view(i));
  }

  /**
   * Emits `overwritten` and `type_changed` for the key in argument `i`.
   * @param before its previous type; undefined if it did not exist
   */
  replaced(db: Database, i: number, before: string | undefined, after: string): void {
    const { observers, notifiesReplaced } = this.keyspace;
    if (!notifiesReplaced || before === undefined) return;
    const key = this.args.view(i);
    observers.keyEvent(db, EventClass.Overwritten, 'overwritten', key);
    if (before !== after) observers.keyEvent(db, EventClass.TypeChanged, 'type_changed', key);
  }

  /** Deletes the now empty collection in argument `i` and emits `del`. */
  emptied(i: number, e: number): void {
    this.db.remove(e);
    this.notify(i, EventClass.Generic, 'del');
  }

  /**
   * Propagates this request instead of the original, even if nothing changed. Call it repeatedly to
   * propagate several commands.
   */
  propagateAs(...request: (string | Uint8Array)[]): void {
    this.propagateRequest(request);
  }

  /**
   * Like `propagateAs`, for a length that the client controls: V8 can spread only about 120,000
   * arguments.
   */
  propagateRequest(request: (string | Uint8Array)[]): void {
    if (!this.propagating) return;
    this.rewritten ??= [];
    this.rewritten.push(request);
  }

  private ofKind(e: number, kinds: number): number {
    if (e !== 0 && ((kinds >>> this.db.kind(e)) & 1) === 0) raise(WRONG_TYPE);
    return e;
  }

  /**
   * The entry for argument `i`, even if expired. The key's hash is cached, often by the prefetch.
   */
  private find(db: Database, i: number, bits: number): number {
    const { args } = this;
    const at = args.base + i;
    const off = args.offs[at]!;
    const len = args.lens[at]!;
    let hash = args.hashes[at]!;
    if (hash === 0) {
      hash = db.hasher.hash(args.buf, off, len);
      args.hashes[at] = hash;
    }
    const e = db.dict.find(args.buf, off, len, hash);
    this.keyspace.hitRatio?.lookedUp(this, hash, e, bits);
    return e;
  }

  /** Counts a keyspace hit, or for entry 0 a miss with its `keymiss` event. */
  private counted(i: number, e: number): number {
    if (e !== 0) {
      this.keyspace.hits++;
      return e;
    }
    this.keyspace.misses++;
    this.notify(i, EventClass.KeyMiss, 'keymiss');
    return 0;
  }

  private lookup(i: number, bits = TOUCHES): number {
    const { db } = this;
    const e = this.find(db, i, bits);
    if (e === 0) return 0;
    const meta = db.dict.meta(e);
    if ((meta & VOLATILE) !== 0 && this.isExpired(db, e)) return 0;
    if ((this.client.flags & ClientFlag.NoTouch) === 0) {
      const rule = this.accessRule;
      const clock = rule === undefined ? db.clock : rule.used(meta >>> CLOCK_SHIFT, db.clock);
      db.dict.setMeta(e, (meta & META_REST) | (clock << CLOCK_SHIFT));
    }
    return e;
  }

  /** Whether the expiry time `atMs` has already passed, so that setting it deletes the key. */
  isPast(atMs: number | bigint): boolean {
    return atMs <= this.expiryNow && !this.isReplayed;
  }

  /**
   * The time to compare expiry times with. It is `now`, or 0 for the source of an import (CLIENT
   * IMPORT-SOURCE), which sends its own deletions.
   */
  get expiryNow(): number {
    if (this.keyspace.showsExpired) return 0;
    if ((this.client.flags & ClientFlag.ImportSource) === 0) return this.now;
    const { config, replication } = this.server;
    return config.values['import-mode'] && !replication.isReplica ? 0 : this.now;
  }

  /**
   * Must be called after giving a key a TTL, even a copied one: a writable replica expires it
   * itself.
   */
  noteExpiry(db: Database, e: number): void {
    const { ownExpiries } = this.keyspace;
    if (ownExpiries !== undefined && !this.isReplayed) ownExpiries.note(db, e);
  }

  /** Whether the key has expired. If so, it is deleted, or only hidden (see `removesExpired`). */
  private isExpired(db: Database, e: number): boolean {
    const atMs = db.expiry(e);
    if (atMs >= this.now || this.isReplayed || atMs >= this.expiryNow) return false;
    if (this.removesExpired) this.keyspace.expire(db, e);
    return true;
  }

  /**
   * Whether a lookup deletes an expired key instead of only hiding it. Write commands always delete
   * it, because a new value may take its place.
   */
  get removesExpired(): boolean {
    const { bits } = this.command;
    if ((bits & CommandBit.Write) !== 0) return true;
    if (this.keyspace.expiryHeld) return false;
    const isNestedScan = !this.canBlock && (bits & CommandBit.TouchesArbitraryKeys) !== 0;
    return !isNestedScan || this.server.config.values['lazyexpire-nested-arbitrary-keys'];
  }

  private notifyNew(i: number): void {
    this.keyspace.observers.keyEvent(this.db, EventClass.New, 'new', this.args.view(i));
  }
}
