/**
 * Persistence: wires up everything that saves the data set and loads it again.
 *
 *     Snapshots ──┬── RdbSaves                dump.rdb: save points, SAVE, BGSAVE
 *                 └── AofBase ── AppendOnly   the AOF and its rewrites
 *     FinalSave                               dump.rdb at shutdown
 *     Loading ── DataLoader                   loads dump.rdb or the AOF (AofReplay), at startup and for DEBUG
 *     DiskErrors                              refuses writes while saving fails
 */

import type { Disk } from '../formats/disk.js';
import type { Occasion } from '../formats/generations.js';
import type { GroupRecord } from '../formats/group-record.js';
import type { HolderAddress } from '../formats/lock-holder.js';
import type { WorkerLauncher } from '../formats/snapshot/worker-process.js';
import type { Database } from '../keyspace/database.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { ModuleLoaders } from '../keyspace/module/module-value.js';
import { onDemand } from '../platform/on-demand.js';
import type { ReplyWriter } from '../resp/reply-writer.js';
import type { Call } from '../server/api/call.js';
import type { JsonDialect } from '../server/api/config.js';
import type { ModuleDataOwner, ModulePart } from '../server/api/module.js';
import type { PausesApi } from '../server/api/pauses.js';
import type { BackgroundSave, PersistenceApi } from '../server/api/persistence.js';
import type { StreamPosition } from '../server/api/replication/replication.js';
import type { SpareFunctions } from '../server/api/scripting.js';
import type { Client } from '../server/clients/client.js';
import type { Turn } from '../server/clients/turn.js';
import type { ServerClock } from '../server/clock/clock.js';
import type { CommandTable } from '../server/command-table/command-table.js';
import type { Config } from '../server/config/config.js';
import type { Cron } from '../server/cron.js';
import type { CommandRunner } from '../server/execution/command-runner.js';
import { type Gate, ServerGate } from '../server/execution/gate.js';
import type { DataKeeper } from '../server/lifecycle.js';
import type { ServerLog } from '../server/log/log.js';
import type { LatencyMonitor } from '../server/observability/latency-monitor.js';
import type { Propagation } from '../server/propagation/propagation.js';
import { AppendOnly } from './aof/append-only.js';
import { AofBase, type AofBaseParts } from './aof/base.js';
import { AofReplay } from './aof/replay.js';
import { Backup } from './backup.js';
import type { DataDirectory } from './data-directory.js';
import { ServerDataKeeper } from './data-keeper.js';
import { DiskErrors } from './disk-errors.js';
import { DumpPayloads } from './dump-payloads.js';
import type { ReplayedScripts } from './loading/aof-source.js';
import { DataLoader, type DataLoaderParts } from './loading/data-loader.js';
import { Loading } from './loading/loading.js';
import { NewerRedisNotice } from './loading/newer-redis.js';
import type { RdbLoadParts } from './loading/rdb-source.js';
import { ModuleKeep } from './module-keep.js';
import { DiskCopies } from './own-copies.js';
import { keepPreviousFiles } from './previous-files.js';
import { BeforeSyncSave } from './rdb/before-sync.js';
import { dialectAuxFields } from './rdb/dialect.js';
import { FinalSave } from './rdb/final-save.js';
import { OwnRdbFile } from './rdb/own-file.js';
import { RdbSaves } from './rdb/saves.js';
import { withoutPosition } from './rdb/settings.js';
import { Snapshots } from './snapshots.js';

/** The part of scripting that persistence needs. */
interface StoredScripts extends ReplayedScripts {
  /** Whether a script is suspended halfway. Its partial changes must not be saved. */
  readonly isSuspended: boolean;
  readonly functions: StoredFunctions;
}

interface StoredFunctions {
  codes(): readonly Uint8Array[];
  loadFrom(code: Buffer, replaces: boolean): string | undefined;
  flush(): void;
  makeSpare(): SpareFunctions;
}

export interface PersistenceParts {
  readonly call: Call;
  readonly clock: ServerClock;
  readonly commands: CommandTable;
  commandCount(): number;
  readonly config: Config;
  readonly disk: Disk;
  readonly directory: Pick<DataDirectory, 'isDeleted' | 'isMoved' | 'recorded'>;
  /** As in ServerOptions. */
  readonly refusesUnloggedWrites: boolean;
  readonly gate: Gate;
  readonly runner: CommandRunner;
  readonly keyspace: Keyspace;
  readonly latency: LatencyMonitor;
  readonly launcher: WorkerLauncher;
  readonly log: ServerLog;
  readonly pauses: PausesApi;
  readonly modules: ModuleDataOwner & Pick<ModulePart, 'reduceBacklog'>;
  readonly moduleLoaders: ModuleLoaders;
  readonly propagation: Propagation;
  readonly reply: ReplyWriter;
  readonly turn: Turn;
  scripts(): StoredScripts;
  /** Where clients reach this server, for its lock files. */
  address(): HolderAddress;
  /** See DataLoaderParts. */
  history: DataLoaderParts['history'];
  /** See RdbSettingsParts. */
  position(): StreamPosition | undefined;
  groupRecord(): GroupRecord | undefined;
  /** The position for the AOF: see AppendOnlyParts. */
  exactPosition(): StreamPosition | undefined;
  /** Memory in use, in bytes. `sampleMemory` updates the memory statistics. */
  usedBytes(): number;
  sampleMemory(): void;
  /** As in LoadingParts. */
  heapFailure(): string | undefined;
  onLoadStep(): void;
  /** A client without a connection. */
  makeClient(): Client;
  /** Discards a client's open transaction. */
  dropTransaction(client: Client): void;
  /** A command from the AOF has replied with an error. */
  onUnexpectedError(command: string): void;
  /** A worker has started. */
  onWorker(pid: number): void;
  /** Blocks the event loop. */
  sleep(ms: number): void;
  /** Exits after an unrecoverable error. */
  onFatal(): void;
}

const SHUTTING_DOWN = 'the server is shutting down';

export class Persistence implements PersistenceApi {
  jsonDialect: JsonDialect = 'respd';
  isJsonDialectProven = false;
  readonly copies: DiskCopies;
  readonly snapshots: Snapshots;
  readonly moduleKeep: ModuleKeep;
  readonly ownFile: OwnRdbFile;
  readonly rdbSaves: RdbSaves;
  readonly beforeSync: BeforeSyncSave;
  readonly finalSave: FinalSave;
  readonly appendOnly: AppendOnly;
  readonly dataLoading: Loading;
  readonly loading: DataLoader;
  /** The dependencies of all code that loads RDB data. */
  readonly rdbLoading: RdbLoadParts;
  /** Refuses writes after disk errors. */
  readonly diskErrors: DiskErrors;
  readonly payloads: DumpPayloads;
  /** The persistence operations for shutdown. */
  readonly keeper: DataKeeper;
  /** How often `keep-previous-files` has failed. */
  keepFailures = 0;
  /** Created on first use. */
  private usedBackup: Backup | undefined = undefined;

  private readonly parts: PersistenceParts;

  constructor(parts: PersistenceParts) {
    const { config, disk, gate } = parts;
    const activeRescue = () => this.appendOnly.file.folder.rescueName;
    this.copies = new DiskCopies({ activeRescue, config, disk, log: parts.log });
    const log = this.copies.watching(parts.log);
    this.parts = { ...parts, log };
    this.snapshots = this.makeSnapshots();
    this.moduleKeep = new ModuleKeep(log, parts.modules);
    this.ownFile = new OwnRdbFile(config, disk, parts.log);
    const onSaved = (inBackground = false, dirty = parts.call.dirty) => {
      this.appendOnly.abandoned.rdbSaved(dirty);
      this.appendOnly.touch(inBackground);
      config.fileGuard?.afterSave();
    };
    const { side } = this.copies;
    const makeRoom = (failure: string) => side.makeRoom(failure);
    const saving = { ...this.rdbParts(), makeRoom, ownFile: this.ownFile };
    this.beforeSync = new BeforeSyncSave({ ...saving, side });
    this.rdbSaves = new RdbSaves({
      ...saving,
      dirty: () => parts.call.dirty,
      onStatus: () => this.diskErrors.update(),
      onSaved,
    });
    this.finalSave = new FinalSave({ ...saving, onSaved });
    this.appendOnly = this.makeAppendOnly(new AofBase(this.baseParts()));
    this.dataLoading = this.makeLoading();
    this.rdbLoading = this.makeRdbLoading();
    this.loading = this.makeLoader();
    this.diskErrors = new DiskErrors({
      gate,
      snapshotFailed: () => this.rdbSaves.refusesWrites,
      appendFailure: () => this.appendOnly.file.failure,
      whyUnlogged: () =>
        parts.refusesUnloggedWrites ? this.appendOnly.supervisor.whyMissing : undefined,
      isReplica: () => config.values.replicaof !== null,
    });
    this.payloads = new DumpPayloads({ config, log, moduleLoaders: parts.moduleLoaders });
    const { appendOnly, finalSave, snapshots } = this;
    this.keeper = new ServerDataKeeper({
      isWhole: () => this.isWhole,
      endBackup: () => this.endBackup(SHUTTING_DOWN),
      appendOnly,
      config,
      disk,
      finalSave,
      snapshots,
    });
  }

  get lastSaveMs(): number {
    return this.rdbSaves.lastSaveMs;
  }

  get isSaving(): boolean {
    return this.rdbSaves.isActive;
  }

  save(): boolean {
    return this.rdbSaves.save();
  }

  saveInBackground(waits: boolean, isInExec: boolean): BackgroundSave {
    return this.rdbSaves.saveInBackground(waits, isInExec);
  }

  cancelSave(): 'running' | 'scheduled' | undefined {
    return this.rdbSaves.cancel();
  }

  keepFilesBefore(
    cause: 'flushall' | 'flushdb' | 'sync',
    databases: readonly Database[],
  ): string | undefined {
    const { config, keyspace } = this.parts;
    if (!config.values['keep-previous-files'] || this.isLoadingInPlace) return undefined;
    if (databases.every(({ size }) => size === 0)) return undefined;
    const keys = keyspace.databases.reduce((sum, { size }) => sum + size, 0);
    return this.keepFiles(`${cause}-${keys}-keys`);
  }

  private keepFiles(occasion: Occasion): string | undefined {
    const { file: aof, isCurrent } = this.appendOnly;
    const unsavedChanges = isCurrent ? 0 : this.rdbSaves.changesSinceSave;
    const parts = { ...this.parts, aof, unsavedChanges };
    const failure = onDemand(keepPreviousFiles)(parts, occasion);
    if (failure !== undefined) this.keepFailures++;
    return failure;
  }

  flushed(): void {
    // This comes first, because `rdbSaves.flushed` saves at once.
    this.moduleKeep.flushed();
    // A FLUSHALL in the AOF is history, and the RDB file may have later data.
    if (this.isLoadingInPlace) return;
    this.emptied();
    this.rdbSaves.flushed();
  }

  emptied(): void {
    if (!this.isLoadingInPlace) this.appendOnly.abandoned.flushed();
  }

  configRewritten(): void {
    this.parts.directory.recorded();
  }

  /** Deletes the whole data set from memory, without propagating that. */
  discardData(): void {
    const { keyspace } = this.parts;
    if (keyspace.observed) keyspace.observers.flushed(undefined);
    for (const db of keyspace.databases) db.clear();
    this.functions.flush();
    this.moduleKeep.flushed();
  }

  /** Registers the periodic tasks. */
  schedule(cron: Cron): void {
    const { appendOnly, rdbSaves, snapshots } = this;
    cron.every(0, () => {
      if (!this.isWhole || this.finalSave.isRunning) return;
      this.beforeSync.cron();
      rdbSaves.cron();
    });
    cron.every(0, () => appendOnly.cron(false));
    cron.every(0, () => this.usedBackup?.cron());
    cron.every(1000, () => appendOnly.cron(true));
    // Last, so that a worker from this run is the server's first child, which tools take for Redis's fork.
    cron.every(0, () => snapshots.cron());
  }

  applyConfig(config: Config): void {
    config.follow(['appendonly', 'save', 'stop-writes-on-bgsave-error'], () =>
      this.diskErrors.update(),
    );
  }

  resetStats(): void {
    this.appendOnly.resetCounters();
    this.keepFailures = 0;
  }

  get backup(): Backup {
    this.usedBackup ??= new (onDemand(Backup))({
      ...this.parts,
      // Omit the replication position: the incr file continues past it.
      base: new AofBase(withoutPosition(this.baseParts())),
      lastAofFile: () => this.appendOnly.file.folder.lastFile,
    });
    return this.usedBackup;
  }

  private baseParts(): AofBaseParts {
    return { ...this.rdbParts(), finalSave: this.finalSave };
  }

  /** Fails a backup that is in progress. */
  endBackup(why: string): void {
    this.usedBackup?.fail(why);
  }

  get isBackingUp(): boolean {
    return this.usedBackup?.isInProgress ?? false;
  }

  /** The function libraries, which are part of the data set. */
  get functions(): StoredFunctions {
    return this.parts.scripts().functions;
  }

  /** Whether a script is suspended halfway. The data set must not be replaced then. */
  get isScripting(): boolean {
    return this.parts.scripts().isSuspended;
  }

  /**
   * Whether the data set is consistent and may be saved: no script is suspended, and it is not
   * being loaded.
   */
  get isWhole(): boolean {
    return !this.isScripting && !this.isLoadingInPlace;
  }

  private get isLoadingInPlace(): boolean {
    return this.dataLoading.isActive && !this.dataLoading.isAsync;
  }

  /** Stops all background work at shutdown. `finish` flushes the AOF afterwards. */
  stop(): void {
    this.dataLoading.stop();
    this.endBackup(SHUTTING_DOWN);
    this.appendOnly.rewriter.stop();
    this.snapshots.stop();
  }

  /** @returns false if the AOF lacks writes */
  finish(): boolean {
    const { file, locks, supervisor } = this.appendOnly;
    const isLogged = supervisor.finish();
    const isComplete = file.finish();
    locks.release();
    return isLogged && isComplete;
  }

  private makeSnapshots(): Snapshots {
    const { clock, config, disk, gate, keyspace, latency, launcher, onWorker } = this.parts;
    return new Snapshots({
      clock,
      config,
      disk,
      keyspace,
      launcher,
      onWalking: (isWalking) => gate.set(ServerGate.Saving, isWalking),
      defer: (go, kind) => clock.defer(go, kind),
      commandCount: this.parts.commandCount,
      onSlice: (micros) => latency.add('snapshot-slice', micros / 1000),
      onWorker,
    });
  }

  /** The dependencies of all code that writes RDB data. */
  rdbParts() {
    const { clock, config, disk, keyspace, log, position, scripts, usedBytes } = this.parts;
    const { snapshots } = this;
    const functions = () => scripts().functions.codes();
    const moduleData = () => this.moduleKeep.all;
    const dialectFields = () => dialectAuxFields(this.jsonDialect, this.isJsonDialectProven);
    const { groupRecord } = this.parts;
    const saved = { dialectFields, functions, groupRecord, moduleData, position, usedBytes };
    return { clock, config, disk, keyspace, log, snapshots, ...saved };
  }

  private makeAppendOnly(base: AofBase): AppendOnly {
    const { clock, config, disk, latency, log, onFatal, propagation, sleep, turn } = this.parts;
    return new AppendOnly({
      clock,
      config,
      files: disk,
      log,
      propagation,
      base,
      address: this.parts.address,
      directory: this.parts.directory,
      refusesUnloggedWrites: this.parts.refusesUnloggedWrites,
      ownFile: this.ownFile,
      dirty: () => this.parts.call.dirty,
      side: this.copies.side,
      isDoubted: (manifest) => this.loading.isDoubted(manifest),
      saveBase: (path, format, like) => base.save(path, format, like),
      needsRdb: () =>
        !this.moduleKeep.isEmpty ||
        this.parts.groupRecord() !== undefined ||
        this.parts.keyspace.databases.some((db) => db.hasHadModuleValues && db.size > 0),
      position: () => this.parts.exactPosition(),
      groupRecord: this.parts.groupRecord,
      timesWrites: () => latency.threshold > 0,
      onLatency: (event, micros) => latency.add(event, micros / 1000),
      sleep,
      onFatal,
      onHealth: () => this.diskErrors.update(),
      scheduleTurn: () => turn.schedule(),
    });
  }

  private makeLoading(): Loading {
    const { clock, config, gate, pauses, sampleMemory, turn } = this.parts;
    return new Loading({
      clock,
      config,
      onActive: (isActive, isAsync) => {
        gate.set(isAsync ? ServerGate.AsyncLoading : ServerGate.Loading, isActive);
        if (!isActive) {
          pauses.lift('loading');
          return;
        }
        this.endBackup('another dataset is being loaded');
        pauses.set('loading', { waits: 'eviction' });
        this.snapshots.expect(this.dataLoading.totalBytes);
      },
      sendPending: () => turn.end(),
      sample: sampleMemory,
      heapFailure: this.parts.heapFailure,
      onLoadStep: this.parts.onLoadStep,
    });
  }

  private makeRdbLoading(): RdbLoadParts {
    const { clock, config, disk, keyspace, log, scripts } = this.parts;
    return {
      clock,
      config,
      disk,
      keyspace,
      log,
      moduleKeep: this.moduleKeep,
      newerRedis: new NewerRedisNotice(config, log),
      onDialect: (dialect, isProven = this.isJsonDialectProven) => {
        this.jsonDialect = dialect;
        this.isJsonDialectProven = isProven;
      },
      moduleLoaders: this.parts.moduleLoaders,
      skipsChecksums: () => this.payloads.skipsChecksums,
      loadFunctions: (code, replaces) => scripts().functions.loadFrom(code, replaces),
    };
  }

  private makeLoader(): DataLoader {
    const { call, clock, commands, disk, runner } = this.parts;
    const { dropTransaction, makeClient, onUnexpectedError, reply, scripts } = this.parts;
    const { gate, modules } = this.parts;
    return new DataLoader({
      commands,
      replay: new AofReplay({ call, clock, gate, modules, runner, reply }),
      loading: this.dataLoading,
      rdb: this.rdbLoading,
      aof: {
        files: disk,
        lock: () => this.appendOnly.locks.lockAof(),
        flush: () => this.appendOnly.file.flushAll(),
        begin: (manifest, sizes, digests) => this.appendOnly.file.begin(manifest, sizes, digests),
        resume: () => this.appendOnly.file.resume(),
        rewrite: () => void this.appendOnly.rewriter.rewriteNow(),
      },
      abandoned: this.appendOnly.abandoned,
      ownFile: this.ownFile,
      side: this.copies.side,
      discardData: () => this.discardData(),
      history: this.parts.history,
      keepFiles: () => this.keepFiles('startup'),
      scripts,
      makeClient,
      dropTransaction,
      onUnexpectedError,
      countChanges(changes) {
        call.dirty += changes;
      },
      forgetChanges: () => this.rdbSaves.forgetChanges(),
    });
  }
}
