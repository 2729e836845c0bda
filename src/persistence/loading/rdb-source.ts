/**
 * An RDB file as a `LoadSource` (loading.ts). RdbIntake holds the options and log messages that all
 * RDB loads share, whether from a file, an AOF base file or a master.
 */

import { AofError } from '../../formats/aof/aof-error.js';
import type { Disk } from '../../formats/disk.js';
import {
  asDiverged,
  GROUP_AUX_FIELD,
  type GroupRecord,
  parseGroupRecord,
} from '../../formats/group-record.js';
import type { RdbFault } from '../../formats/rdb/fault.js';
import type { ModuleData } from '../../formats/rdb/module-data.js';
import { RdbReader, type RdbReaderOptions } from '../../formats/rdb/reader.js';
import { RECOVERY_CONSUMER, TORN_STREAM_ADVICE } from '../../formats/rdb/torn-stream.js';
import { isLfuPolicy } from '../../keyspace/access-clock.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { ModuleLoaders } from '../../keyspace/module/module-value.js';
import { NO_CODE_GENERATION } from '../../platform/code-generation.js';
import type { Clock } from '../../server/api/clock.js';
import { type Config, isRedisDialect, type JsonDialect } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import type { LoadedHistory, StreamPosition } from '../../server/api/replication/replication.js';
import { userData } from '../../server/log/user-data.js';
import { quoteBytes } from '../../text/quote.js';
import { systemErrorText } from '../../text/system-error.js';
import type { FirstBase } from '../aof/first-base.js';
import type { ModuleKeep } from '../module-keep.js';
import { DialectReader } from '../rdb/dialect.js';
import type { LoadOutcome, LoadSource } from './loading.js';
import type { NewerRedisNotice } from './newer-redis.js';

export interface RdbLoadParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly disk: Disk;
  readonly keyspace: Pick<Keyspace, 'databases'>;
  readonly log: Log;
  readonly moduleLoaders: ModuleLoaders;
  readonly newerRedis: NewerRedisNotice;
  /** Whether DEBUG SET-SKIP-CHECKSUM-VALIDATION is on. */
  skipsChecksums(): boolean;
  /**
   * Loads a function library.
   * @param replaces whether it may replace a library of the same name
   * @returns an error message, if any
   */
  loadFunctions(code: Buffer, replaces: boolean): string | undefined;
  /** Receives the modules' auxiliary data. */
  readonly moduleKeep: Pick<ModuleKeep, 'add'>;
  /**
   * Receives the dialect of the commands that follow the data.
   * @param isProven see DialectReader.isProven; unchanged if omitted
   */
  onDialect(dialect: JsonDialect, isProven?: boolean): void;
}

export interface RdbLoadOptions {
  /** The size of the data, if known. */
  readonly totalBytes?: number;
  /** Whether to load expired keys too. */
  readonly keepsExpired: boolean;
  /** Whether the file's keys and libraries replace existing ones. */
  readonly replaces: boolean;
  /** Receives the replication ID and offset stored in the data. */
  readonly history?: LoadedHistory;
}

/** Maximum number of skipped empty keys that are logged by name. */
const EMPTY_KEYS_LOGGED = 10;
/** The same for keys that were repaired or are invalid. */
const ODD_KEYS_LOGGED = 100;
const MIB = 1024 * 1024;

/**
 * An RdbReader set up from the server's configuration, with handlers for AUX fields and warnings.
 */
export class RdbIntake {
  readonly reader: RdbReader;
  /** Memory use of the server that saved the data (AUX field `used-mem`), or 0 if unknown. */
  usedMemory = 0;
  /** The replication position from the AUX fields. The ID is empty if there is none. */
  position: StreamPosition = { id: '', offset: 0, db: 0 };
  group: GroupRecord | undefined = undefined;
  /** Whether `rdb-repair-streams` has changed the data. */
  isRepaired = false;
  private empty = 0;
  /** The AUX field `redis-ver`. */
  private version = '';
  readonly dialects = new DialectReader();
  private odd = 0;
  private readonly unreadTypes = new Set<string>();
  private readonly moduleData: ModuleData[] = [];

  constructor(
    private readonly parts: RdbLoadParts,
    private readonly options: RdbLoadOptions,
  ) {
    const { clock, config, keyspace } = parts;
    const { values } = config;
    const readerOptions: RdbReaderOptions = {
      keyspace,
      moduleLoaders: parts.moduleLoaders,
      now: clock.now(),
      totalBytes: options.totalBytes,
      keepsExpired: options.keepsExpired,
      replaces: options.replaces,
      checksSum: values.rdbchecksum && !parts.skipsChecksums(),
      isRelaxed: values['rdb-version-check'] === 'relaxed',
      isDeep: values['sanitize-dump-payload'] === 'yes',
      countsUses: isLfuPolicy(values['maxmemory-policy']),
      onAux: (name, value) => this.handleAux(name, value),
      onEmpty: (key) => this.skipped(key),
      onExpired: options.history && ((db, key) => this.notifyExpired(db, key)),
      onLeftOut: (what) => parts.log.warning(`Skipping data that respd does not support: ${what}`),
      onUnread: (key, type, version) => this.unread(key, `'${type}' (version ${version})`),
      onWarning: (key, what) => this.warn(key, what),
      onRepair: values['rdb-repair-streams'] ? this.repaired.bind(this) : undefined,
      onModuleData: (data) => void this.moduleData.push(data),
      onFunctions: (code) => parts.loadFunctions(code, options.replaces),
    };
    this.reader = new RdbReader(readerOptions);
  }

  /**
   * Finishes a successful load: logs it, and passes on the module data and the replication
   * position.
   */
  done(): void {
    const { keys, expired } = this.reader;
    const skipped = this.empty > 0 ? `, empty keys skipped: ${this.empty}` : '';
    this.parts.log.notice(
      `Done loading RDB, keys loaded: ${keys}, keys expired: ${expired}${skipped}.`,
    );
    if (this.odd > ODD_KEYS_LOGGED)
      this.parts.log.warning(
        `${this.odd - ODD_KEYS_LOGGED} more warnings about keys were not logged.`,
      );
    if (isRedisDialect(this.dialects.writer)) this.parts.newerRedis.loaded(this.version);
    this.parts.moduleKeep.add(this.moduleData);
    this.parts.onDialect(this.dialects.dialect(false), this.dialects.isProven);
    const { history } = this.options;
    if (history !== undefined)
      history.group = this.isRepaired ? asDiverged(this.group) : this.group;
    this.reportPosition();
  }

  /** A fault's offset, key and reason, on one line. */
  describe({ isTornStream, key, offset, reason }: RdbFault): string {
    const whose = key === undefined ? '' : ` (key ${this.shown(key)})`;
    return `offset ${offset}${whose} -> ${reason}${isTornStream ? `. ${TORN_STREAM_ADVICE}` : ''}`;
  }

  /** The name of a key or group, for the server log. */
  shown(name: Uint8Array): string {
    return userData(this.parts.config, quoteBytes(name));
  }

  private unread(key: Uint8Array, type: string): void {
    if (this.unreadTypes.has(type)) return;
    this.unreadTypes.add(type);
    this.parts.log.warning(
      `respd has no commands for keys of the module type ${type}, such as ${this.shown(key)}. ` +
        'Nothing is lost: they are preserved in each save.',
    );
  }

  private warn(key: Uint8Array, what: string): void {
    if (this.odd++ < ODD_KEYS_LOGGED) this.parts.log.warning(`Key ${this.shown(key)}: ${what}.`);
  }

  private repaired(key: Uint8Array, group: Uint8Array, orphans: number): void {
    this.isRepaired = true;
    // The repaired data no longer matches the saved replication offset.
    this.position = { ...this.position, id: '' };
    this.parts.log.warning(
      `Repaired the pending list of group ${this.shown(group)} of stream ${this.shown(key)}. Entries that were ` +
        `delivered during the save may be delivered again. ${orphans} entries without a consumer were given to ` +
        `'${RECOVERY_CONSUMER}'. Run BGSAVE, or BGREWRITEAOF, to replace the damaged file.`,
    );
  }

  private reportPosition(): void {
    if (this.position.id !== '') this.options.history?.isAt(this.position);
  }

  /** AUX fields precede the keys, so the replication position is already known here. */
  private notifyExpired(db: number, key: Buffer): void {
    this.reportPosition();
    this.options.history?.lacks(db, key);
  }

  private handleAux(name: string, value: string): void {
    const { clock, log } = this.parts;
    const { history } = this.options;
    const number = Number.parseInt(value, 10) || 0;
    this.dialects.take(name, value);
    if (name.startsWith('%')) log.notice(`RDB '${name}': ${value}`);
    else if (name === 'redis-ver') {
      this.version = value;
      log.notice(`Loading RDB produced by version ${value}`);
    } else if (name === 'ctime') {
      const age = Math.max(0, Math.floor(clock.now() / 1000) - number);
      log.notice(`RDB age ${age} seconds`);
      if (history !== undefined) history.source ??= { rdbMs: number * 1000 };
    } else if (name === 'used-mem') {
      this.usedMemory = number;
      log.notice(`RDB memory usage when created ${(number / MIB).toFixed(2)} Mb`);
    } else if (name === 'aof-preamble') {
      if (number !== 0) log.notice('RDB has an AOF tail');
    } else if (name === 'aof-base') {
      if (number !== 0) log.notice('RDB is base AOF');
    } else if (name === 'repl-id') {
      this.position = { ...this.position, id: value };
    } else if (name === 'repl-offset') {
      this.position = { ...this.position, offset: number };
    } else if (name === 'repl-stream-db') {
      this.position = { ...this.position, db: number };
    } else if (name === GROUP_AUX_FIELD) {
      this.group = parseGroupRecord(value);
    } else if (!QUIET_AUX_FIELDS.has(name)) {
      log.debug(`Unrecognized RDB AUX field: '${name}'`);
    }
  }

  private skipped(key: Buffer): void {
    if (this.empty++ >= EMPTY_KEYS_LOGGED) return;
    const { config, log } = this.parts;
    log.notice(`rdbLoadObject skipping empty key: ${userData(config, key.toString('latin1'))}`);
  }
}

const QUIET_AUX_FIELDS = new Set(['lua', 'redis-bits']);

/** Whether the load stopped at a function library that this process may not compile. */
export function needsCodeGeneration({ reason }: RdbFault): boolean {
  return reason.endsWith(NO_CODE_GENERATION);
}

export interface RdbFileOptions {
  /** As in RdbLoadOptions. */
  readonly replaces?: boolean;
  readonly keepsExpired?: boolean;
  /**
   * Receives a copy of the file. Expired keys are then loaded too, as they will be from that base
   * file.
   */
  readonly base?: FirstBase;
  /** As in RdbLoadOptions. */
  readonly history?: LoadedHistory;
}

export class RdbFileLoad implements LoadSource {
  readonly totalBytes: number;
  itemsRead = 0;
  private readonly intake: RdbIntake;
  private readonly base: FirstBase | undefined;
  private readonly fd: number;
  private readonly began: number;
  /** File offset of the next read. */
  private position = 0;
  private chunk = Buffer.alloc(0);

  /** @throws the file system's error if the file cannot be opened */
  constructor(
    private readonly parts: RdbLoadParts,
    private readonly path: string,
    { base, history, keepsExpired = false, replaces = false }: RdbFileOptions,
  ) {
    this.base = base;
    this.began = parts.clock.micros();
    this.fd = parts.disk.open(path, 'read');
    this.totalBytes = parts.disk.size(this.fd);
    const { totalBytes } = this;
    this.intake = new RdbIntake(parts, {
      totalBytes,
      keepsExpired: keepsExpired || base !== undefined || history?.keepsExpired === true,
      replaces,
      history,
    });
  }

  get bytesRead(): number {
    return this.intake.reader.offset;
  }

  get keysLoaded(): number {
    return this.intake.reader.keys;
  }

  get keysExpired(): number {
    return this.intake.reader.expired;
  }

  get usedMemory(): number {
    return this.intake.usedMemory;
  }

  /** See RdbIntake.position. */
  get savedPosition(): StreamPosition {
    return this.intake.position;
  }

  step(maxBytes: number): LoadOutcome | undefined {
    const { reader } = this.intake;
    if (this.chunk.length < maxBytes) this.chunk = Buffer.allocUnsafeSlow(maxBytes);
    let got: number;
    try {
      got = this.parts.disk.read(this.fd, this.chunk, 0, maxBytes, this.position);
    } catch (error) {
      return unreadable(this.parts.log, this.path, error);
    }
    this.position += got;
    const chunk = this.chunk.subarray(0, got);
    const progress = got > 0 ? reader.read(chunk) : reader.end();
    this.itemsRead = reader.keys + reader.expired;
    if (progress === 'fault') return this.failed(reader.fault!);
    const isDone = progress === 'done';
    const failure = this.base === undefined ? undefined : this.copy(this.base, chunk, isDone);
    return failure ?? (isDone ? this.loaded() : undefined);
  }

  close(): void {
    this.parts.disk.close(this.fd);
    this.base?.close();
  }

  /** Copies only the RDB data: the AOF loader would take any trailing bytes for commands. */
  private copy(base: FirstBase, chunk: Uint8Array, isDone: boolean): LoadOutcome | undefined {
    try {
      base.write(isDone ? chunk.subarray(0, this.bytesRead - base.size) : chunk);
      if (isDone) base.finish();
      return undefined;
    } catch (error) {
      if (!(error instanceof AofError)) throw error;
      this.parts.log.warning(error.message);
      return { kind: 'failed', reason: error.message };
    }
  }

  private loaded(): LoadOutcome {
    const { clock, log } = this.parts;
    this.intake.done();
    const seconds = (clock.micros() - this.began) / 1e6;
    log.notice(`DB loaded from disk: ${seconds.toFixed(3)} seconds`);
    return { kind: 'loaded' };
  }

  private failed(fault: RdbFault): LoadOutcome {
    if (!needsCodeGeneration(fault) && !fault.isUnsupported) return this.damaged(fault);
    const reason = fault.isUnsupported
      ? `${this.path} can't be loaded: ${this.intake.describe(fault)}`
      : `Can't load the functions in ${this.path}: ${NO_CODE_GENERATION}`;
    this.parts.log.warning(reason);
    return { kind: 'failed', reason };
  }

  private damaged(fault: RdbFault): LoadOutcome {
    const { log } = this.parts;
    const what = this.intake.describe(fault);
    log.warning(`Internal error in RDB reading ${what}`);
    // The same lines as the check tools print, which users search for.
    log.warning('--- RDB ERROR DETECTED ---');
    log.warning(`[offset ${fault.offset}] ${fault.reason}`);
    if (fault.key !== undefined)
      log.warning(`[additional info] Reading key ${this.intake.shown(fault.key)}`);
    if (!fault.isTornStream)
      log.warning(
        `${this.path} can't be loaded. Inspect it with redis-check-rdb, and restore a backup or move it away.`,
      );
    const lastWords = 'Terminating server after rdb file reading failure.';
    return { kind: 'failed', reason: `${this.path} is damaged: ${what}`, lastWords };
  }
}

/**
 * Opens the RDB file at `path`. @returns a source, or the outcome if the file is missing or
 * unreadable
 */
export function openRdbFile(
  parts: RdbLoadParts,
  path: string,
  options: RdbFileOptions = {},
): RdbFileLoad | LoadOutcome {
  try {
    return new RdbFileLoad(parts, path, options);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { kind: 'nothing' };
    return unreadable(parts.log, path, error);
  }
}

function unreadable(log: Log, path: string, error: unknown): LoadOutcome {
  const why = systemErrorText(error);
  log.warning(`Fatal error: can't open the RDB file ${path} for reading: ${why}`);
  const lastWords = 'Fatal error loading the DB, check server logs. Exiting.';
  return { kind: 'failed', reason: `${path} can't be read: ${why}`, lastWords };
}
