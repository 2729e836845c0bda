/**
 * Replaces this replica's data set with the master's snapshot. `repl-diskless-load` selects one of
 * three ways:
 *
 *     file     receive the whole RDB file, flush, load it          -LOADING meanwhile
 *     stream   there are no keys: load directly from the socket    -LOADING meanwhile
 *              (on-empty-db, flushdb)
 *     beside   load from the socket into spare databases, then     the old keys are served meanwhile,
 *              swap them in (swapdb)                               if the replication ID is the same
 *
 * In each case the old keys are deleted only after the snapshot has arrived completely. If the
 * snapshot turns out to be corrupt, the loaded part is discarded, so that clients never see half a
 * data set.
 *
 * The old AOF does not match the new data set. It is suspended during the replacement, and then
 * starts anew, with a copy of the master's RDB file as its base if there is one.
 */

import type { ModuleData } from '../../formats/rdb/module-data.js';
import { RdbReader } from '../../formats/rdb/reader.js';
import type { Database } from '../../keyspace/database.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { LoadOutcome, LoadSource } from '../../persistence/loading/loading.js';
import { openRdbFile } from '../../persistence/loading/rdb-source.js';
import type { Persistence } from '../../persistence/persistence.js';
import { stackOf } from '../../platform/stack-trace.js';
import type { Call } from '../../server/api/call.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import type { Clients } from '../../server/clients/clients.js';
import { isPersistent, staysWithoutFile } from '../sync-file.js';
import type { DatabaseSize, DataGuard } from './data-guard.js';
import { type ReceivedFile, SnapshotRefusal } from './receive-file.js';
import { StreamedSnapshot, type StreamedSnapshotOptions } from './receive-stream.js';

export interface TakeoverParts {
  readonly call: Call;
  readonly clients: Clients;
  readonly clock: Clock;
  readonly config: Config;
  readonly guard: DataGuard;
  readonly keyspace: Keyspace;
  readonly log: Log;
  readonly persistence: Persistence;
  /**
   * Called just before the data set is replaced, which invalidates its replication ID and offset.
   */
  onReplacing(): void;
}

export type LoadWay = 'file' | 'stream' | 'beside';

/** The outcome of loading a snapshot. */
export type TakeoverEnd =
  /** `db` is the selected database of the stream that follows. */
  | { readonly kind: 'loaded'; readonly db: number }
  /** The snapshot was corrupt, incomplete or refused. */
  | { readonly kind: 'failed'; readonly refusal: SnapshotRefusal }
  /** The server is shutting down. */
  | { readonly kind: 'stopped' };

/** The steps of a diskless load that differ between 'stream' and 'beside'. */
interface StreamedData {
  begin(): void;
  /** After loading: `refusal` may reject the new data, and otherwise `adopt` activates it. */
  refusal(): TakeoverEnd | undefined;
  adopt(): void;
  /** Discards what was loaded, after a failure or refusal. */
  drop(): void;
}

/** Polling interval of `idle`. */
const IDLE_POLL_MS = 10;
const PIECE_BYTES = 32 * 1024;
const UNCOUNTED: DatabaseSize = { index: 0, size: Number.POSITIVE_INFINITY };

export class Takeover {
  constructor(private readonly parts: TakeoverParts) {}

  /** How the next snapshot is to be loaded. */
  get way(): LoadWay {
    switch (this.parts.config.values['repl-diskless-load']) {
      case 'swapdb':
        return 'beside';
      case 'flushdb':
      case 'on-empty-db':
        return this.hasKeys ? 'file' : 'stream';
      default:
        return 'file';
    }
  }

  get hasKeys(): boolean {
    return this.parts.keyspace.databases.some(({ size }) => size > 0);
  }

  /**
   * Applies `replica-refuse-empty-master` to a received RDB file.
   * @returns the reason not to load it, if there is one
   */
  fileRefusal(path: string, hasSameHistory: boolean): string | undefined {
    return this.parts.guard.snapshotRefusal(hasSameHistory, () => this.firstDatabase(path));
  }

  private refuse(why: string): TakeoverEnd {
    this.parts.log.warning(why);
    return { kind: 'failed', refusal: new SnapshotRefusal(why) };
  }

  /**
   * Reads an RDB file up to its first key. A corrupt file counts as a full one, so that the real
   * load reports the error.
   * @returns undefined if it has no keys
   */
  private firstDatabase(path: string): DatabaseSize | undefined {
    const { clock, keyspace, persistence } = this.parts;
    const { disk, moduleLoaders } = persistence.rdbLoading;
    const databases = keyspace.makeSpares();
    let first: DatabaseSize | undefined;
    const reader = new RdbReader({
      onKeyCount(index, size) {
        if (size > 0) first ??= { index, size };
      },
      keyspace: { databases },
      moduleLoaders,
      now: clock.now(),
      keepsExpired: true,
      // ReceivedFile has checked the version.
      isRelaxed: true,
    });
    const piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
    const fd = disk.open(path, 'read');
    try {
      for (let at = 0; ;) {
        const length = disk.read(fd, piece, 0, piece.length, at);
        at += length;
        const isOver = length === 0 || reader.read(piece.subarray(0, length)) !== 'more';
        if (isOver || reader.types.some((count) => count > 0)) break;
      }
    } finally {
      disk.close(fd);
      keyspace.dropSpares(databases);
    }
    if (reader.fault !== undefined) return UNCOUNTED;
    return reader.types.some((count) => count > 0) ? (first ?? UNCOUNTED) : undefined;
  }

  /** Installs the received file as `dbfilename`, and loads it. */
  async file(received: ReceivedFile): Promise<TakeoverEnd> {
    const { config, persistence } = this.parts;
    const { path } = received;
    await this.idle();
    // No await from here until the file is open: a save of the old data could replace it.
    this.endSaving();
    const refused = this.keepFiles();
    if (refused !== undefined) {
      received.drop();
      return refused;
    }
    const isUnwanted =
      config.values['rdb-del-sync-files'] || staysWithoutFile(config, persistence.rdbLoading.disk);
    const failure = received.install(persistence.ownFile);
    if (failure !== undefined) return this.refuse(failure);
    this.replacing();
    persistence.appendOnly.abandoned.rdbSaved(Number.POSITIVE_INFINITY);
    this.flush();
    this.tellLoading();
    const aof = persistence.appendOnly.file;
    const base = aof.makeFirstBase(path);
    const source = openRdbFile(persistence.rdbLoading, path, { base, keepsExpired: true });
    const outcome = 'kind' in source ? source : await this.run(source);
    if (isUnwanted && !isPersistent(config)) this.remove(path);
    if (outcome?.kind !== 'loaded' || 'kind' in source) {
      return this.failed(outcome, 'disk', () => this.flush());
    }
    persistence.rdbSaves.forgetChanges();
    if (base?.hasFailed === false) {
      const failure = aof.begin(base.manifest, base.sizes, base.digests);
      if (failure === undefined) persistence.appendOnly.rewriter.forgetFailures();
    }
    aof.resume();
    return { kind: 'loaded', db: source.savedPosition.db };
  }

  /**
   * Starts a diskless load.
   * @returns the sink for the snapshot's bytes, and the outcome
   */
  stream(
    way: 'stream' | 'beside',
    options: StreamedSnapshotOptions,
  ): [StreamedSnapshot, Promise<TakeoverEnd>] {
    return way === 'stream' ? this.inPlace(options) : this.beside(options);
  }

  private inPlace(options: StreamedSnapshotOptions): [StreamedSnapshot, Promise<TakeoverEnd>] {
    const source = new StreamedSnapshot(this.parts.persistence.rdbLoading, options);
    const begin = () => {
      this.endSaving();
      this.replacing();
      this.flush();
    };
    const drop = () => this.flush();
    return [source, this.load(source, { begin, refusal: () => undefined, adopt() {}, drop })];
  }

  private beside(options: StreamedSnapshotOptions): [StreamedSnapshot, Promise<TakeoverEnd>] {
    const { keyspace, log, persistence } = this.parts;
    const databases = keyspace.makeSpares();
    const functions = persistence.functions.makeSpare();
    const moduleData: ModuleData[] = [];
    const source = new StreamedSnapshot(
      {
        ...persistence.rdbLoading,
        keyspace: { databases },
        loadFunctions: (code) => functions.loadFrom(code),
        moduleKeep: { add: (data) => void moduleData.push(...data) },
      },
      options,
    );
    const done = this.load(source, {
      begin() {},
      refusal: () => {
        const why = this.parts.guard.snapshotRefusal(options.isAsync === true, () =>
          databases.find(({ size }) => size > 0),
        );
        return why === undefined ? this.keepFiles() : this.refuse(why);
      },
      adopt: () => {
        this.endSaving();
        this.replacing();
        log.notice('MASTER <-> REPLICA sync: Swapping active DB with loaded DB');
        this.exchange(databases);
        functions.adopt();
        persistence.moduleKeep.flushed();
        persistence.moduleKeep.add(moduleData);
        log.notice('MASTER <-> REPLICA sync: Discarding old DB in background');
      },
      drop: () => {
        keyspace.dropSpares(databases);
        log.notice('MASTER <-> REPLICA sync: Discarding temporary DB in background');
      },
    });
    return [source, done];
  }

  private async load(source: StreamedSnapshot, data: StreamedData): Promise<TakeoverEnd> {
    const { call, persistence } = this.parts;
    await this.idle();
    data.begin();
    this.tellLoading();
    const outcome = await this.run(source);
    if (outcome?.kind !== 'loaded') return this.failed(outcome, 'socket', () => data.drop());
    await this.idle();
    const refused = data.refusal();
    if (refused !== undefined) {
      data.drop();
      return refused;
    }
    data.adopt();
    // The new data set is not on disk yet.
    call.dirty++;
    persistence.appendOnly.file.resume();
    return { kind: 'loaded', db: source.intake.position.db };
  }

  /** Runs the load. An unexpected exception fails this load instead of crashing the server. */
  private async run(source: LoadSource): Promise<LoadOutcome | undefined> {
    try {
      return await this.parts.persistence.dataLoading.run(source);
    } catch (error) {
      const reason = `Internal error while loading the master's data: ${stackOf(error)}`;
      this.parts.log.warning(reason);
      return { kind: 'failed', reason };
    }
  }

  private tellLoading(): void {
    this.parts.log.notice('MASTER <-> REPLICA sync: Loading DB in memory');
  }

  /**
   * @param outcome undefined if the server is shutting down @param drop discards what was loaded
   */
  private failed(outcome: LoadOutcome | undefined, from: string, drop: () => void): TakeoverEnd {
    if (outcome === undefined) return { kind: 'stopped' };
    const what = `Failed trying to load the MASTER synchronization DB from ${from}`;
    this.parts.log.warning(`${what}, check server logs.`);
    drop();
    const reason = outcome.kind === 'failed' ? outcome.reason : what;
    return { kind: 'failed', refusal: new SnapshotRefusal(reason, true) };
  }

  // ---- the old data set

  /** Applies `keep-previous-files`. @returns the end of the sync if that fails */
  private keepFiles(): TakeoverEnd | undefined {
    const { keyspace, persistence } = this.parts;
    const why = persistence.keepFilesBefore('sync', keyspace.databases);
    return why === undefined ? undefined : { kind: 'failed', refusal: new SnapshotRefusal(why) };
  }

  /** Stops the AOF and any backup of the old data set, which is about to be replaced. */
  private replacing(): void {
    this.parts.persistence.appendOnly.file.suspend();
    this.parts.persistence.endBackup('a full sync is replacing the dataset');
    this.parts.onReplacing();
  }

  private endSaving(): void {
    const { log, persistence } = this.parts;
    if (persistence.rdbSaves.isActive) {
      log.notice(
        'Replica is about to load the data received from the master, but there is a pending save ' +
          `running. Killing process ${persistence.snapshots.pid} and removing its temp file to avoid any race`,
      );
      persistence.rdbSaves.kill();
    }
  }

  private flush(): void {
    const { config, keyspace, log, persistence } = this.parts;
    log.notice('MASTER <-> REPLICA sync: Flushing old data');
    if (config.values['replica-lazy-flush'])
      for (const { size } of keyspace.databases) keyspace.lazyFreed += size;
    persistence.discardData();
  }

  /** Swaps in the loaded databases. Clients keep their selected database number. */
  private exchange(databases: readonly Database[]): void {
    const { clients, keyspace } = this.parts;
    if (keyspace.observed) {
      const { observers } = keyspace;
      observers.flushed(undefined);
      for (const [i, next] of databases.entries()) {
        observers.swapped(keyspace.databases[i]!, next);
      }
    }
    keyspace.replaceAll(databases);
    for (const client of clients.all()) client.db = keyspace.databases[client.db.index]!;
  }

  /**
   * Waits until the data set may be replaced: a suspended script must finish on the data that it
   * started with, and only one load runs at a time.
   */
  private async idle(): Promise<void> {
    const { clock, persistence } = this.parts;
    while (persistence.isScripting || persistence.dataLoading.isActive) {
      await new Promise<void>((resolve) => void clock.setTimer(resolve, IDLE_POLL_MS));
    }
  }

  private remove(path: string): void {
    const { log, persistence } = this.parts;
    log.notice(
      'Removing the RDB file obtained from the master. This replica has persistence disabled',
    );
    persistence.rdbLoading.disk.removeLater(path, () => {});
  }
}
