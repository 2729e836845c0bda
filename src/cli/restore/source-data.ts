/** The data of SOURCE, once it is loaded, as the commands that recreate it. */
import type { Server } from '../../app/server.js';
import { RdbType } from '../../formats/rdb/format.js';
import { PayloadWriter, payloadVersion } from '../../formats/rdb/payload.js';
import type { Database } from '../../keyspace/database.js';
import type { Argument } from '../../server/network/link.js';
import { keys } from '../client/transfer/transfer.js';
import type { Report } from './report.js';
import type { Target } from './target.js';

/** A module's payload starts with its type byte, a length byte and the 8 bytes of the module's ID. */
const MODULE_HEAD_BYTES = 10;
const KEYS_PER_UPDATE = 256;

export interface SourceKey {
  readonly name: Buffer;
  readonly payload: Buffer;
  /** Unix ms; 0 for none. */
  readonly expiry: bigint;
  readonly isBlessed: boolean;
}

export interface Survey {
  /** The smallest key of each encoding and RDB version. A server that reads these reads all. */
  readonly samples: readonly SourceKey[];
  readonly largest: { readonly name: Buffer; readonly bytes: number } | undefined;
  readonly hasBlessed: boolean;
}

export class SourceData {
  readonly functions: readonly Buffer[];
  /** They create the search indexes, with their aliases and synonyms, and the dictionaries. */
  readonly moduleRequests: readonly Argument[][];
  private readonly indexCount: number;
  private readonly expiredCount: number;
  private readonly writer: PayloadWriter;

  /**
   * @param nowMs the target's time. Keys that have expired by then are removed from `server`.
   * @param isNarrow see `rdb-stream-backlen`
   */
  constructor(
    private readonly server: Server,
    nowMs: number,
    isNarrow: boolean,
  ) {
    const { keyspace, modules, scripting } = server;
    this.expiredCount = keyspace.databases.reduce((sum, db) => sum + removeExpired(db, nowMs), 0);
    this.functions = scripting.functions.codes();
    this.moduleRequests = modules
      .requests()
      .map((args) => Array.from({ length: args.count }, (_, i) => args.view(i)));
    this.indexCount = new Map(modules.infoLines()).get('search_number_of_indexes') ?? 0;
    this.writer = new PayloadWriter(undefined, { isNarrow, keepsLinks: true });
  }

  /** Those that have keys. */
  get databases(): Database[] {
    return this.server.keyspace.databases.filter(({ size }) => size > 0);
  }

  get keyCount(): number {
    return this.databases.reduce((sum, { size }) => sum + size, 0);
  }

  /** The memory that the keys need in respd, without their search indexes. */
  measure(): number {
    const { keyspace } = this.server;
    for (const _ of keyspace.freeDeleted());
    return keyspace.meter.usedBytes;
  }

  /** Removes the keys that the target has. @returns their number */
  async removeExisting(target: Target): Promise<number> {
    const { keyCount } = this;
    for (const db of this.databases) {
      await target.command('SELECT', db.index);
      await target.pipeline(
        entriesOf(db),
        (e) => ['EXISTS', db.keyName(e)],
        (reply, e) => reply === 1 && db.remove(e),
      );
    }
    return keyCount - this.keyCount;
  }

  /** @param moment completes "The data of SOURCE" */
  describe(moment: string, report: Report): void {
    const { databases, expiredCount, functions, indexCount, keyCount, server } = this;
    const counts = databases.map(({ index, size }) => `database ${index}: ${size}`).join(', ');
    report.say(
      `The source, as it was ${moment}, has ${keys(keyCount)}${counts && ` (${counts})`}. ` +
        `Function libraries: ${functions.length}. Search indexes: ${indexCount}.`,
    );
    if (expiredCount > 0) report.say(`Expired since, and left out: ${keys(expiredCount)}.`);
    const disabled = new Map(server.modules.infoLines()).get('search_number_of_disabled_indexes');
    if (disabled || server.persistence.moduleKeep.hasUnread)
      report.warn(
        'No command recreates a disabled index or the auxiliary data of an unknown module, so they are left out.',
      );
  }

  *keysOf(db: Database): Generator<SourceKey> {
    for (const e of entriesOf(db)) {
      yield {
        name: db.keyName(e),
        payload: this.writer.write(db, e, false),
        expiry: db.isVolatile(e) ? db.expiryExact(e) : 0n,
        isBlessed: db.isBlessed(e),
      };
    }
  }

  /** Serializes each key once, to find what a server must accept. */
  survey({ bar }: Report): Survey {
    const samples = new Map<string | number, SourceKey>();
    let largest: Survey['largest'];
    let [hasBlessed, count] = [false, 0];
    const { keyCount } = this;
    bar.restart('Checking');
    for (const db of this.databases) {
      for (const key of this.keysOf(db)) {
        const { name, payload } = key;
        const form = formOf(payload);
        if (payload.length < (samples.get(form)?.payload.length ?? Infinity))
          samples.set(form, key);
        if (payload.length > (largest?.bytes ?? 0)) largest = { name, bytes: payload.length };
        hasBlessed ||= key.isBlessed;
        if (++count % KEYS_PER_UPDATE === 0) bar.show(count / keyCount);
      }
    }
    return { samples: [...samples.values()], largest, hasBlessed };
  }
}

function* entriesOf({ dict }: Database): Generator<number> {
  for (let e = 1; e < dict.entryTop; e++) if (dict.isUsed(e)) yield e;
}

function formOf(payload: Buffer): string | number {
  if (payload[0] === RdbType.Module2) return payload.toString('latin1', 0, MODULE_HEAD_BYTES);
  return 256 * payloadVersion(payload, payload.length) + payload[0]!;
}

/** @returns their number */
function removeExpired(db: Database, nowMs: number): number {
  const { size } = db;
  for (const e of entriesOf(db)) if (db.isVolatile(e) && db.expiry(e) <= nowMs) db.remove(e);
  return size - db.size;
}
