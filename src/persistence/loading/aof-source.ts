/**
 * The AOF as a `LoadSource` (loading.ts). AofLoad reads its files, and aof/replay.ts executes the
 * commands for a client without a connection.
 *
 * Commands between MULTI and EXEC run as they are read: clients cannot see the data meanwhile, and
 * AofLoad returns nothing of a truncated transaction. Commands are not checked again, and their
 * replies are discarded. An error reply indicates a bug, and is reported.
 * Source: `loadSingleAppendOnlyFile` and `afterErrorReply` in Redis 7.2.
 */

import type { Digests } from '../../formats/aof/file-digest.js';
import type { PreambleReader } from '../../formats/aof/file-reader.js';
import { AofLoad, type ForeignAof, type LoadResult } from '../../formats/aof/load.js';
import type { Manifest } from '../../formats/aof/manifest.js';
import type { ManifestStore } from '../../formats/aof/manifest-store.js';
import type { AofReader } from '../../formats/aof/reader.js';
import { SUMS_SUFFIX } from '../../formats/aof/sums-file.js';
import type { Disk } from '../../formats/disk.js';
import { asDiverged, type GroupRecord } from '../../formats/group-record.js';
import { Args } from '../../resp/args.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import { fitsArity } from '../../server/api/command-table.js';
import type { Log } from '../../server/api/log.js';
import type { LoadedHistory, StreamPosition } from '../../server/api/replication/replication.js';
import type { Client } from '../../server/clients/client.js';
import type { CommandTable, RegisteredCommand } from '../../server/command-table/command-table.js';
import { Batch } from '../../server/execution/batch.js';
import { userData } from '../../server/log/user-data.js';
import type { AofReplay } from '../aof/replay.js';
import { JsonWriters } from './json-writers.js';
import type { LoadOutcome, LoadSource } from './loading.js';
import { needsCodeGeneration, RdbIntake, type RdbLoadParts } from './rdb-source.js';

export interface AofLoadingParts {
  readonly rdb: RdbLoadParts;
  readonly commands: CommandTable;
  readonly replay: AofReplay;
  scripts(): ReplayedScripts;
  history(): LoadedHistory;
  /** Creates a client without a connection. */
  makeClient(): Client;
  /** Discards a client's open transaction. */
  dropTransaction(client: Client): void;
  /** A command has replied with an error. Depending on the configuration, the server exits. */
  onUnexpectedError(command: string): void;
}

/**
 * Resumes scripts from the AOF. A long one is suspended between slices, so that clients still get
 * replies.
 */
export interface ReplayedScripts {
  readonly isReplayLeft: boolean;
  resumeReplay(call: Call): void;
}

/** The AOF's files as found on disk. */
export interface AofOnDisk {
  readonly files: Disk;
  readonly store: ManifestStore;
  readonly manifest: Manifest;
  /** When the AOF was last changed before startup, in Unix ms; 0 if there is none. */
  readonly changedMs: number;
  /** Set if the files are not this server's. */
  readonly foreign?: ForeignAof;
}

/** Maximum commands per step. */
const COMMANDS = 128;
/** Maximum logged length of an error. */
const ERROR_SHOWN = 4096;

export class AofSource implements LoadSource {
  itemsRead = 0;
  /** Number of changes that the replayed commands have made. */
  changes = 0;
  readonly writers: JsonWriters;
  private readonly load: AofLoad;
  private intake: RdbIntake | undefined = undefined;
  private readonly client: Client;
  /** The commands that were parsed together, which are also looked up and prefetched together. */
  private batch: Batch<AofReader> | undefined = undefined;
  /** The command whose script is suspended. */
  private left: RegisteredCommand | undefined = undefined;
  /** The reason for a failure: the last warning logged. */
  private reason = '';
  private hasHadError = false;

  constructor(
    private readonly parts: AofLoadingParts,
    { changedMs, files, foreign, store, manifest }: AofOnDisk,
    private readonly onClosed: () => void,
  ) {
    const { config, clock } = parts.rdb;
    this.client = parts.makeClient();
    // Like a master's commands, these were already accepted once and must not be refused.
    this.client.flags |= ClientFlag.Master;
    this.load = new AofLoad({
      files,
      store,
      manifest,
      foreign,
      loadTruncated: config.values['aof-load-truncated'],
      corruptTailMaxBytes: config.values['aof-load-corrupt-tail-max-size'],
      checksAof: config.values['aof-checksum'],
      checksRdb: config.values.rdbchecksum,
      newPreamble: (totalBytes) => this.newPreamble(totalBytes),
      log: (level, message) => this.log(level, message),
      onDamage: () => parts.history().onDamage(),
      micros: () => clock.micros(),
    });
    const hasSums = manifest.parts.some(({ name }) => files.isFile(store.path(name) + SUMS_SUFFIX));
    this.writers = new JsonWriters(parts.rdb, this.load, changedMs, hasSums);
  }

  get totalBytes(): number {
    return this.load.sizes.total;
  }

  /** Size of the base file, from which the AOF's growth is measured. */
  get baseBytes(): number {
    return this.load.sizes.base;
  }

  /** The replication ID and offset recorded at the end of the AOF, if they describe the loaded data. */
  get position(): StreamPosition | undefined {
    return this.isExact ? this.load.positions.position : undefined;
  }

  /** The last record of a synchronous group, from the incr files or else the base file. */
  get group(): GroupRecord | undefined {
    const record = this.load.positions.group ?? this.intake?.group;
    return this.isExact ? record : asDiverged(record);
  }

  /** The digests of the files. They are exact if loading them is certain to give the same data again. */
  get digests(): Digests {
    const { digests } = this.load.positions;
    for (const digest of digests.values()) digest.isExact = this.isExact;
    return digests;
  }

  private get isExact(): boolean {
    return !this.hasHadError && !this.writers.isUncertain && this.intake?.isRepaired !== true;
  }

  get result(): LoadResult | undefined {
    return this.load.result;
  }

  get bytesRead(): number {
    return this.load.bytesRead;
  }

  get keysLoaded(): number {
    return this.intake?.reader.keys ?? 0;
  }

  get keysExpired(): number {
    return this.intake?.reader.expired ?? 0;
  }

  get usedMemory(): number {
    return this.intake?.usedMemory ?? 0;
  }

  step(maxBytes: number): LoadOutcome | undefined {
    const until = this.bytesRead + maxBytes;
    return this.parts.replay.within(this, () => this.runUntil(until));
  }

  private runUntil(until: number): LoadOutcome | undefined {
    if (this.left !== undefined) {
      this.resume(this.left);
      return undefined;
    }
    for (let i = 0; i < COMMANDS && this.bytesRead <= until; i++) {
      switch (this.load.step()) {
        case 'command':
          this.itemsRead++;
          this.runCommand(this.load.commands);
          if (this.left !== undefined) return undefined;
          break;
        case 'preamble':
          this.itemsRead = this.keysLoaded;
          return undefined;
        case 'ahead':
          return undefined;
        case 'file':
          this.beginFile();
          break;
        default:
          return this.outcome();
      }
    }
    return undefined;
  }

  close(): void {
    this.parts.dropTransaction(this.client);
    if (this.load.result === undefined) this.load.abort();
    this.client.transport.destroy();
    this.onClosed();
  }

  private outcome(): LoadOutcome {
    switch (this.load.result) {
      case 'failed':
        return { kind: 'failed', reason: this.reason };
      case 'empty':
        return { kind: 'nothing' };
      default: {
        const { warning } = this.writers;
        if (warning !== undefined) this.parts.rdb.log.warning(warning);
        return { kind: 'loaded' };
      }
    }
  }

  private beginFile(): void {
    this.client.db = this.parts.rdb.keyspace.databases[0]!;
    this.writers.beginFile(this.load.isOldStyle);
  }

  /**
   * Expired keys in the AOF's RDB data are loaded too, because later commands may depend on them.
   */
  private newPreamble(totalBytes: number): PreambleReader {
    const intake = new RdbIntake(this.parts.rdb, {
      totalBytes,
      keepsExpired: true,
      replaces: false,
    });
    this.intake = intake;
    return new LoggedPreamble(intake, this.writers, this.parts.rdb.log);
  }

  private runCommand(reader: AofReader): void {
    const { client, parts } = this;
    if (this.batch?.reader !== reader) this.batch = new Batch(parts.commands, reader);
    const { batch } = this;
    const { args, commands } = batch;
    const i = reader.index;
    if (i === 0) {
      batch.open();
      batch.prefetch(client.db);
    }
    args.base = reader.first[i]!;
    args.count = reader.argc[i]!;
    let command = commands[i];
    if (command?.subcommands !== undefined) command = batch.subcommand(i, command);
    if (command === undefined) {
      this.fail(
        `Unknown command '${args.text(0)}' reading the append only file ${this.load.fileName}`,
      );
      return;
    }
    if (!fitsArity(command, args)) {
      this.fail(
        `Wrong number of arguments for '${command.fullName}' reading the append only file ` +
          this.load.fileName,
      );
      return;
    }
    if (this.writers.isUncertain) this.runObserved(command, args);
    else this.finishCommand(command, parts.replay.run(client, command, args));
  }

  private runObserved(command: RegisteredCommand, args: Args): void {
    const { client } = this;
    const { commands, replay } = this.parts;
    let error: string | undefined;
    const run = (): boolean => {
      const { changes } = replay;
      error = replay.run(client, command, args);
      return replay.changes > changes;
    };
    const deleted = this.writers.replay(client.db, command, args, run).map((i) => args.view(i));
    if (deleted.length > 0) {
      replay.run(client, commands.byOriginalName('del')!, Args.from(['DEL', ...deleted]));
      run();
    }
    this.finishCommand(command, error);
  }

  /** Resumes a suspended script. */
  private resume(command: RegisteredCommand): void {
    const { batch, client, parts } = this;
    const resume = (call: Call) => parts.scripts().resumeReplay(call);
    this.finishCommand(command, parts.replay.run(client, command, batch!.args, resume));
  }

  private finishCommand(command: RegisteredCommand, error: string | undefined): void {
    this.left = this.parts.scripts().isReplayLeft ? command : undefined;
    if (error === undefined) return;
    // A failed SELECT is fatal, since the following commands would change the wrong database.
    if (command.fullName === 'select')
      this.fail(
        `SELECT ${this.batch!.args.text(1)} fails (${error}) reading the append only file ` +
          `${this.load.fileName}. Check the directives 'databases', 'cluster-enabled' and 'cluster-databases'.`,
      );
    else this.tellError(command.fullName, error);
  }

  private tellError(command: string, error: string): void {
    this.hasHadError = true;
    this.log(
      'warning',
      '== CRITICAL == This server is sending an error to its AOF-loading-client: ' +
        `'${userData(this.parts.rdb.config, error.slice(0, ERROR_SHOWN))}' after processing the command '${command}'`,
    );
    this.parts.onUnexpectedError(command);
  }

  private fail(message: string): void {
    this.log('warning', message);
    this.load.abort();
  }

  private log(level: 'notice' | 'warning', message: string): void {
    if (level === 'warning') this.reason = message;
    this.parts.rdb.log[level](message);
  }
}

/** Reads RDB data, and logs its completion or error. */
class LoggedPreamble implements PreambleReader {
  constructor(
    private readonly intake: RdbIntake,
    private readonly writers: JsonWriters,
    private readonly log: Log,
  ) {}

  get offset() {
    return this.intake.reader.offset;
  }

  get fault() {
    return this.intake.reader.fault;
  }

  read(chunk: Uint8Array) {
    return this.told(this.intake.reader.read(chunk));
  }

  end() {
    return this.told(this.intake.reader.end());
  }

  private told(progress: 'more' | 'done' | 'fault') {
    const { fault } = this;
    if (progress === 'done') {
      this.intake.done();
      this.writers.baseLoaded(this.intake.dialects);
    }
    if (fault !== undefined && !needsCodeGeneration(fault)) {
      this.log.warning(`Internal error in RDB reading ${this.intake.describe(fault)}`);
    }
    return progress;
  }
}
