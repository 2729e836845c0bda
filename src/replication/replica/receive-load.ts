/**
 * Puts a master's data in the place of this server's own. There are three ways (`repl-diskless-load`):
 *
 *     file     it has come whole: the old keys go, and it is loaded             -LOADING meanwhile
 *     stream   there are no old keys: it is loaded as it comes (on-empty-db)    -LOADING meanwhile
 *     beside   loaded as it comes, into other databases, which then take the    the old keys are served, if
 *              place of the old ones (swapdb)                                   they are of the same history
 *
 * So the old keys go only when the new have come whole. What was loaded of data that turn out to be damaged
 * is thrown away: nobody is to see half a data set.
 *
 * The append-only file is another story's from then on. While the data change it is off; then it begins
 * anew, with a copy of the master's file where there is one.
 */

import type { Database } from '../../keyspace/database.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { ModuleData } from '../../persistence/rdb/module-data.js';
import { RdbReader } from '../../persistence/rdb/reader.js';
import { stackOf } from '../../platform/stack-trace.js';
import type { Call } from '../../server/api/call.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import type { Clients } from '../../server/clients/clients.js';
import type { LoadOutcome, LoadSource } from '../../server/persistence/loading/loading.js';
import { openRdbFile } from '../../server/persistence/loading/rdb-source.js';
import type { Persistence } from '../../server/persistence/persistence.js';
import type { ReceivedFile } from './receive-file.js';
import { StreamedSnapshot, type StreamedSnapshotOptions } from './receive-stream.js';

export interface TakeoverParts {
  readonly call: Call;
  readonly clients: Clients;
  readonly clock: Clock;
  readonly config: Config;
  readonly keyspace: Keyspace;
  readonly log: Log;
  readonly persistence: Persistence;
  /** The data are about to go, and with them the place in a history that they stood at. */
  onReplacing(): void;
}

export type LoadWay = 'file' | 'stream' | 'beside';

/** What has become of a master's data. */
export type TakeoverEnd =
  /** They are this server's. @param db which database the master's commands go on in */
  | { readonly kind: 'loaded'; readonly db: number }
  /** They are damaged, or did not come whole. */
  | { readonly kind: 'failed' }
  /** The server stops. */
  | { readonly kind: 'stopped' };

/** What becomes of data that are loaded as they come. */
interface StreamedData {
  begin(): void;
  /** All is loaded: whether it is not wanted, and has it used. */
  isRefused(): boolean;
  adopt(): void;
  /** It can't be loaded, or is not wanted. */
  drop(): void;
}

/** How often it is looked whether the present data are still needed. */
const IDLE_POLL_MS = 10;
const PIECE_BYTES = 32 * 1024;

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
   * Whether the own keys are worth more than a master's data, which are none.
   * @param path of the master's file
   */
  refusesFile(path: string): boolean {
    return this.keepsKeys && !this.holdsKeys(path) && this.refuse();
  }

  /** `replica-refuse-empty-master`, as long as there are keys to lose. */
  private get keepsKeys(): boolean {
    return this.parts.config.values['replica-refuse-empty-master'] && this.hasKeys;
  }

  private refuse(): true {
    this.parts.log.warning(
      'The master has no keys, and this server has: it keeps them. If they are to go, CONFIG SET ' +
        'replica-refuse-empty-master no.',
    );
    return true;
  }

  /** Reads a file up to its first key. What is wrong with it shows when it is loaded. */
  private holdsKeys(path: string): boolean {
    const { clock, keyspace, persistence } = this.parts;
    const { disk, moduleLoaders } = persistence.rdbLoading;
    const databases = keyspace.makeSpares();
    const reader = new RdbReader({
      keyspace: { databases },
      moduleLoaders,
      now: clock.now(),
      keepsExpired: true,
    });
    const piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
    const fd = disk.open(path, 'read');
    try {
      for (let at = 0; ; ) {
        const length = disk.read(fd, piece, 0, piece.length, at);
        at += length;
        const isOver = length === 0 || reader.read(piece.subarray(0, length)) !== 'more';
        if (isOver || reader.types.some((count) => count > 0)) break;
      }
    } finally {
      disk.close(fd);
      keyspace.dropSpares(databases);
    }
    return reader.fault !== undefined || reader.types.some((count) => count > 0);
  }

  /** Has the master's file become `dbfilename`, and loads it. */
  async file(received: ReceivedFile): Promise<TakeoverEnd> {
    const { log, persistence } = this.parts;
    const { path } = received;
    await this.idle();
    // From here until the file is open is one step: a save of the old data would take its name.
    this.endSaving();
    const failure = received.install();
    if (failure !== undefined) {
      log.warning(failure);
      return { kind: 'failed' };
    }
    this.replacing();
    this.flush();
    this.tellLoading();
    const aof = persistence.appendOnly.file;
    const base = aof.makeFirstBase(path);
    const source = openRdbFile(persistence.rdbLoading, path, { base, keepsExpired: true });
    const outcome = 'kind' in source ? source : await this.run(source);
    this.removeIfUnwanted(path);
    if (outcome?.kind !== 'loaded' || 'kind' in source) {
      return this.failed(outcome, 'disk', () => this.flush());
    }
    persistence.rdbSaves.forgetChanges();
    if (base?.hasFailed === false) aof.begin(base.manifest, { total: base.size, base: base.size });
    aof.resume();
    return { kind: 'loaded', db: source.savedPosition.db };
  }

  /**
   * Loads a snapshot as it comes, in place of no data or beside others.
   * @returns where its bytes go, and what becomes of it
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
    return [source, this.load(source, { begin, isRefused: () => false, adopt() {}, drop })];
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
      isRefused: () => this.keepsKeys && source.keysLoaded === 0 && this.refuse(),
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
    if (data.isRefused()) {
      data.drop();
      return { kind: 'failed' };
    }
    data.adopt();
    // No file has these data yet.
    call.dirty++;
    persistence.appendOnly.file.resume();
    return { kind: 'loaded', db: source.intake.position.db };
  }

  /** What should never be wrong is the end of this load, not of the server. */
  private async run(source: LoadSource): Promise<LoadOutcome | undefined> {
    try {
      return await this.parts.persistence.dataLoading.run(source);
    } catch (error) {
      const reason = `Internal error with the master's data: ${stackOf(error)}`;
      this.parts.log.warning(reason);
      return { kind: 'failed', reason };
    }
  }

  private tellLoading(): void {
    this.parts.log.notice('MASTER <-> REPLICA sync: Loading DB in memory');
  }

  /** @param outcome undefined: the server stops @param drop throws away what was loaded */
  private failed(outcome: LoadOutcome | undefined, from: string, drop: () => void): TakeoverEnd {
    if (outcome === undefined) return { kind: 'stopped' };
    const what = `Failed trying to load the MASTER synchronization DB from ${from}`;
    this.parts.log.warning(`${what}, check server logs.`);
    drop();
    return { kind: 'failed' };
  }

  // ---- the old data

  /** What is under way with the old data has no future: they are about to go. */
  private replacing(): void {
    this.parts.persistence.appendOnly.file.suspend();
    this.parts.persistence.endBackup('the data of a master replace those of this server');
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
    if (keyspace.observed) keyspace.observers.flushed(undefined);
    const isLazy = config.values['replica-lazy-flush'];
    for (const db of keyspace.databases) {
      if (isLazy) keyspace.lazyFreed += db.size;
      db.clear();
    }
    persistence.functions.flush();
    persistence.moduleKeep.flushed();
  }

  /** Clients stay with the number of their database, and so get the new one. */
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
   * Waits until nobody else needs the data as they are: a script that was left in the middle goes on with
   * those that it has begun with, and one load is enough at a time.
   */
  private async idle(): Promise<void> {
    const { clock, persistence } = this.parts;
    while (persistence.isScripting || persistence.dataLoading.isActive) {
      await new Promise<void>((resolve) => void clock.setTimer(resolve, IDLE_POLL_MS));
    }
  }

  /** Who keeps nothing on the disk may want the master's file to go as well (`rdb-del-sync-files`). */
  private removeIfUnwanted(path: string): void {
    const { config, log, persistence } = this.parts;
    const { appendonly, save, 'rdb-del-sync-files': isUnwanted } = config.values;
    if (!isUnwanted || appendonly || save.length > 0) return;
    log.notice(
      'Removing the RDB file obtained from the master. This replica has persistence disabled',
    );
    persistence.rdbLoading.disk.removeLater(path, () => {});
  }
}
