/**
 * Encodes one key as the commands that recreate it, for an AOF base file with `aof-use-rdb-preamble
 * no`. It is the counterpart of rdb/entry-encoder.ts, with the same interface:
 *
 *     encoder.begin(db, e);                          // encodes a small value completely
 *     while (!encoder.step(64 * 1024)) await turn;   // a large collection takes several steps
 *
 *     RPUSH key  64 elements …               members in batches (collection-commands.ts)
 *     PEXPIREAT key ms                       if the key has a TTL
 *     BLESS SET key NO-EVICT                 if it is protected from eviction
 *
 * The collection must not change between steps: a writer must call `finish` first. The rest of the
 * database may change. Members are encoded in place; only the key is copied.
 *
 * command-format.ts writes everything around the keys. The commands are those of Redis's own AOF
 * rewrite, so any Redis that knows the types can load them.
 */
import { Listpack } from '../../datastructs/listpack.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import type { Quicklist } from '../../datastructs/quicklist/quicklist.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { HashFields } from '../../keyspace/hash/hash-fields.js';
import type { HashTable } from '../../keyspace/hash/hash-table.js';
import { InlineValue } from '../../keyspace/inline-value.js';
import { Kind } from '../../keyspace/kinds.js';
import type { DictSet } from '../../keyspace/set/dict-set.js';
import { KeySet } from '../../keyspace/set/key-set.js';
import type { Counter } from '../../keyspace/stream/counter.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { ZsetReader } from '../../keyspace/zset/open.js';
import type { ZsetSkiplist } from '../../keyspace/zset/zset-skiplist.js';
import type { ChunkWriter } from '../rdb/chunk-writer.js';
import { PayloadWriter } from '../rdb/payload.js';
import type { EntryWriter } from '../snapshot/format.js';
import {
  CommandTarget,
  dictSetAdds,
  hashSets,
  hashTableSets,
  listpackPushes,
  quicklistPushes,
  setAdds,
  zsetAdds,
} from './collection-commands.js';
import { CommandWriter, commandHead, wordsOf } from './command-writer.js';
import { streamCommands } from './stream-commands.js';

const ALL = Number.POSITIVE_INFINITY;
/** The `expiry` of a key without a TTL. */
const NEVER = -1;

const SET = commandHead(3, 'SET');
const RESTORE = commandHead(4, 'RESTORE');
const PEXPIREAT = commandHead(3, 'PEXPIREAT');
const BLESS = commandHead(4, 'BLESS', 'SET');
const NO_EVICT = wordsOf('NO-EVICT');

export class EntryCommands implements EntryWriter {
  private readonly writer: CommandWriter;
  /** Expiry time of the current entry, in Unix ms. */
  private expiry: Counter = NEVER;
  private isBlessed = false;
  /** The remaining work for a large collection. */
  private rest: Work | undefined = undefined;
  private readonly target: CommandTarget;

  private payloads: PayloadWriter | undefined = undefined;
  private readonly inline = new InlineValue();
  private readonly listpack = new Listpack(this.inline);
  private readonly set = new KeySet();
  private readonly zset = new ZsetReader();
  private readonly hash = new HashFields();

  constructor(private readonly out: ChunkWriter) {
    this.writer = new CommandWriter(out);
    this.target = new CommandTarget(this.writer);
  }

  /** Whether the current entry is complete. */
  get isDone(): boolean {
    return this.rest === undefined;
  }

  /** Starts an entry. The previous one must be complete. */
  begin(db: Database, e: number): void {
    this.keepKey(db, e);
    this.isBlessed = db.isBlessed(e);
    this.expiry = NEVER;
    if (db.isVolatile(e)) {
      const at = db.expiry(e);
      this.expiry = Number.isSafeInteger(at) ? at : db.expiryExact(e);
    }
    this.writeValue(db, e);
    if (this.rest === undefined) this.writeAttributes();
  }

  /** Encodes about `bytes` more bytes. @returns whether the entry is complete */
  step(bytes: number): boolean {
    const { rest } = this;
    if (rest === undefined) return true;
    this.target.limit.at = this.out.length + bytes;
    if (rest.next().done) {
      this.rest = undefined;
      this.writeAttributes();
    }
    return this.rest === undefined;
  }

  /** Encodes the rest of the entry. */
  finish(): void {
    while (!this.step(ALL));
  }

  /** Copies the key, because its block may move between steps. */
  private keepKey(db: Database, e: number): void {
    const { dict } = db;
    dict.locate(e);
    const { target } = this;
    if (target.keyBytes.length < dict.keyLen) {
      target.keyBytes = new Uint8Array(2 * dict.keyLen);
    }
    copyBytes(dict.buf, dict.keyOff, dict.keyLen, target.keyBytes, 0);
    target.keyLen = dict.keyLen;
  }

  private writeAttributes(): void {
    const { target, writer } = this;
    if (this.expiry !== NEVER) {
      writer.raw(PEXPIREAT);
      target.writeKey();
      writer.integer(this.expiry);
    }
    if (this.isBlessed) {
      writer.raw(BLESS);
      target.writeKey();
      writer.raw(NO_EVICT);
    }
  }

  /** Writes a module value as RESTORE, since no other command can recreate it. */
  private *restore(db: Database, e: number): Work {
    const { target, writer } = this;
    this.payloads ??= new PayloadWriter(undefined, { keepsLinks: true });
    const pieces: Buffer[] = [];
    for (const piece of this.payloads.pieces(db, e, false)) {
      if (pieces.push(piece) > 1 && target.limit.at !== ALL) yield;
    }
    const payload = Buffer.concat(pieces);
    writer.raw(RESTORE);
    target.writeKey();
    writer.integer(0);
    writer.bulk(payload, 0, payload.length);
  }

  private writeValue(db: Database, e: number): void {
    const { target } = this;
    switch (db.kind(e)) {
      case Kind.ListListpack:
        this.inline.attach(db, e);
        listpackPushes(target, this.listpack);
        return;
      case Kind.ListQuicklist:
        this.rest = quicklistPushes(target, db.peekObject(e) as Quicklist);
        return;
      case Kind.SetIntset:
      case Kind.SetListpack:
      case Kind.SetWide:
        setAdds(target, this.set.attach(db, e));
        return;
      case Kind.SetDict:
        this.rest = dictSetAdds(target, db.peekObject(e) as DictSet);
        return;
      case Kind.ZsetListpack:
      case Kind.ZsetWide:
        target.limit.at = ALL;
        zsetAdds(target, this.zset.open(db, e)).next();
        return;
      case Kind.ZsetSkiplist:
        this.rest = zsetAdds(target, db.peekObject(e) as ZsetSkiplist);
        return;
      case Kind.HashListpack:
      case Kind.HashWide:
      case Kind.HashListpackEx:
      case Kind.HashWideEx:
      case Kind.SetListpackEx:
      case Kind.SetWideEx:
        hashSets(target, this.hash.open(db, e));
        return;
      case Kind.HashDict:
      case Kind.HashDictEx:
      case Kind.SetDictEx:
        this.rest = hashTableSets(target, db.peekObject(e) as HashTable);
        return;
      case Kind.Stream:
        this.rest = streamCommands(target, db.peekObject(e) as Stream);
        return;
      case Kind.Module:
        this.rest = this.restore(db, e);
        return;
      default:
        this.writer.raw(SET);
        target.writeKey();
        db.open(e, true);
        this.writer.bulk(db.buf, db.off, db.len);
    }
  }
}
