/**
 * Decides whose meaning a JSON command of the AOF has, where servers disagree on it
 * (modules/json/commands/dialects.ts). The base file names the server that began the AOF, but respd
 * 0.5.0 and older continued any AOF without a mark. The evidence, strongest first:
 *
 *  1. Replication positions of one respd process surround the command, so respd wrote it.
 *  2. The next write to an emptied document shows whether its key still existed.
 *  3. respd has saved the RDB file while it used this AOF with its own meanings. Those give the data
 *     that it served, whoever wrote the commands.
 *  4. The base file.
 *
 * The last two prove nothing about one command, so its key is reported to the user.
 *
 * For an index before the start of an array, the last two do not count: respd 0.9.0 and older logged
 * such writes unchanged, and loaded them with their own meaning. They keep it, and the key is reported.
 * Those releases also ignored Redis's writes with such an index, and their own later writes build on
 * that. So Redis's have their effect only in an AOF that no respd has opened, which is then rewritten.
 */
import { join } from 'node:path';
import type { AofLoad } from '../../formats/aof/load.js';
import type { Database } from '../../keyspace/database.js';
import type { Args } from '../../resp/args.js';
import { type Command, CommandBit } from '../../server/api/command-table.js';
import { isRedisDialect, type JsonDialect } from '../../server/api/config.js';
import { keyPositions } from '../../server/api/keys.js';
import type { JsonDispute, JsonWritersApi } from '../../server/api/loading.js';
import { userData } from '../../server/log/user-data.js';
import { quoteBytes } from '../../text/quote.js';
import { DialectReader } from '../rdb/dialect.js';
import type { RdbLoadParts } from './rdb-source.js';

const KEYS_SHOWN = 100;
/** After one of these, it no longer matters whether the key had a TTL. */
const ENDS_TTL_DISPUTE = new Set(['pexpireat', 'persist', 'del', 'unlink']);

export class JsonWriters implements JsonWritersApi {
  /** The meaning of a command whose writer is unknown. */
  private assumed: JsonDialect = 'respd';
  /** The server other than respd that may have written commands. Valkey stands for any. */
  private other: JsonDialect | undefined = 'valkey';
  /** The Redis that may have written commands. Redis 8 stands for any. */
  private redis: JsonDialect | undefined = 'redis-8';
  private isOldFile = false;
  private wasServedByRespd = false;
  /** The keys that an unproven meaning has changed, as `<database> <name>`. */
  private readonly uncertain = new Map<string, JsonDispute>();
  /** The same for the keys in which an index has kept respd's meaning without proof. */
  private readonly unclamped = new Set<string>();

  /** Whether an index has had Redis's meaning, which the next load of these files would not repeat. */
  hasClamped = false;

  /**
   * @param changedMs when the AOF was last changed
   * @param wasOpened whether it has checksum files, which show that respd has used it before
   */
  constructor(
    private readonly parts: RdbLoadParts,
    private readonly load: Pick<AofLoad, 'isBetweenPositions'>,
    private readonly changedMs: number,
    private readonly wasOpened: boolean,
  ) {}

  get isUncertain(): boolean {
    return this.uncertain.size + this.unclamped.size > 0;
  }

  /** @param isOld whether it is a single-file AOF from before Redis 7. respd never writes one. */
  beginFile(isOld: boolean): void {
    if (isOld || this.isOldFile) this.assume(isOld ? 'redisjson-2' : 'respd');
    this.isOldFile = isOld;
  }

  baseLoaded(base: DialectReader): void {
    const dialect = base.dialect(true);
    this.other = dialect === 'respd' || dialect === 'redis-8' ? undefined : dialect;
    this.redis = dialect === base.writer && isRedisDialect(dialect) ? dialect : undefined;
    this.wasServedByRespd = this.other !== undefined && !this.isOldFile && this.hasOwnSave(base);
    this.assume(this.wasServedByRespd ? 'respd' : dialect);
  }

  /** Whether respd saved the RDB file while it had this AOF open, which it touches after each save. */
  private hasOwnSave(base: DialectReader): boolean {
    const { dbfilename, dir } = this.parts.config.values;
    const saved = DialectReader.ofFile(this.parts.disk, join(dir, dbfilename));
    const { createdMs } = saved;
    const isMeanwhile = createdMs >= base.createdMs && createdMs <= this.changedMs;
    return isMeanwhile && saved.dialect(false) === 'respd';
  }

  private assume(dialect: JsonDialect): void {
    this.assumed = dialect;
    this.parts.onDialect(dialect);
  }

  foundValkey(): void {
    if (this.wasServedByRespd) return;
    this.other = 'valkey';
    this.assume('valkey');
  }

  writerOf(db: Database, key: string, dispute: JsonDispute): JsonDialect {
    const { assumed, other, uncertain } = this;
    const differs = other === 'valkey' || (other !== undefined && dispute === 'emptied');
    if (this.isOldFile || !differs) return assumed;
    if (this.load.isBetweenPositions) return 'respd';
    const id = `${db.index} ${key}`;
    const isKept = dispute === 'emptied' && assumed !== 'respd';
    const isOnlyTtl = dispute === 'ttl' && uncertain.get(id) !== 'value';
    uncertain.set(id, isKept || isOnlyTtl ? dispute : 'value');
    return assumed;
  }

  clampsIndexes(db: Database, key: string, isOnlyRedis: boolean): boolean {
    const isFromRedis = this.isOldFile ? isRedisDialect(this.assumed) : isOnlyRedis;
    if (isFromRedis && !this.wasOpened) {
      this.hasClamped = true;
      return true;
    }
    if (isFromRedis || (this.redis !== undefined && !this.load.isBetweenPositions))
      this.unclamped.add(`${db.index} ${key}`);
    return false;
  }

  /**
   * Runs a command while some keys are uncertain. Only writes that had an effect are logged, so one that
   * an emptied document prevents shows that its writer had deleted that key.
   * @param run returns whether the command has changed anything
   * @returns the arguments whose keys must be deleted before the command is run again
   */
  replay(db: Database, command: Command, args: Args, run: () => boolean): number[] {
    const { uncertain } = this;
    const { fullName } = command;
    const emptied: number[] = [];
    const isWrite = (command.bits & CommandBit.Write) !== 0;
    if (fullName === 'swapdb') for (const id of uncertain.keys()) uncertain.set(id, 'value');
    for (const { index } of isWrite ? keyPositions(command, args) : []) {
      const id = `${db.index} ${args.text(index)}`;
      const dispute = uncertain.get(id);
      if (dispute === 'ttl' && ENDS_TTL_DISPUTE.has(fullName)) uncertain.delete(id);
      if (dispute !== 'emptied') continue;
      const e = db.find(args.buf, args.off(index), args.len(index), 0);
      // A document that is set again inherits the TTL only if its key was kept.
      if (e !== 0 && db.isVolatile(e)) uncertain.set(id, 'ttl');
      else uncertain.delete(id);
      if (e !== 0) emptied.push(index);
    }
    if (run()) return [];
    // Valkey also logs some JSON writes that match nothing.
    if (fullName.startsWith('json.') && !(fullName === 'json.set' && hasNx(args))) return [];
    for (const index of emptied) uncertain.delete(`${db.index} ${args.text(index)}`);
    return emptied;
  }

  /** The warning for the user, if any key is uncertain. */
  get warning(): string | undefined {
    const { assumed, other, redis, uncertain, unclamped } = this;
    const warnings = [
      this.warningOf([...uncertain.keys()], assumed, assumed === 'respd' ? other : 'respd'),
      this.warningOf([...unclamped], 'respd', redis ?? 'redis-8'),
    ];
    return warnings.filter((text) => text !== undefined).join(' ') || undefined;
  }

  private warningOf(
    ids: string[],
    loaded: JsonDialect,
    alternative: JsonDialect | undefined,
  ): string | undefined {
    if (ids.length === 0) return undefined;
    const keys = ids.slice(0, KEYS_SHOWN).map((id) => {
      const name = quoteBytes(Buffer.from(id.slice(id.indexOf(' ') + 1), 'latin1'));
      return `${userData(this.parts.config, name)} in database ${Number.parseInt(id, 10)}`;
    });
    if (ids.length > KEYS_SHOWN) keys.push(`and ${ids.length - KEYS_SHOWN} more`);
    return (
      `Check these JSON keys: ${keys.join(', ')}. Servers disagree on commands that changed them, and the AOF ` +
      `does not show which server wrote those. They were loaded as with 'json-replay-dialect ${loaded}'. If they ` +
      `are wrong, restart with 'json-replay-dialect ${alternative}'. Once they are right, run ` +
      'BGREWRITEAOF. The first rewrite keeps a copy of this AOF. See docs/json.md.'
    );
  }
}

function hasNx(args: Args): boolean {
  return args.count > 4 && (args.is(4, 'NX') || args.is(args.count - 1, 'NX'));
}
