/**
 * Decides what to load. At startup that is the AOF if `appendonly` is on, and otherwise the RDB
 * file. DEBUG RELOAD and DEBUG LOADAOF load them again. Redis: `loadDataFromDisk`.
 *
 * If `appendonly` is on and there is an RDB file but no AOF yet, the AOF is created from that file
 * (aof/first-base.ts). Redis starts empty in that case, and its next save destroys the data.
 */

import { join } from 'node:path';
import { AofError } from '../../../persistence/aof/aof-error.js';
import type { Digests } from '../../../persistence/aof/file-digest.js';
import type { PartSizes } from '../../../persistence/aof/load-outcome.js';
import { Manifest } from '../../../persistence/aof/manifest.js';
import { ManifestStore } from '../../../persistence/aof/manifest-store.js';
import type { Disk } from '../../../persistence/disk.js';
import { fileErrorText } from '../../../text/system-error.js';
import type { JsonWritersApi, LoadingApi } from '../../api/loading.js';
import type { LoadedHistory } from '../../api/replication/replication.js';
import { LoadError } from '../../startup-errors.js';
import { FirstBase } from '../aof/first-base.js';
import { rescueWarnings } from '../aof/rescue.js';
import { type AofLoadingParts, type AofOnDisk, AofSource } from './aof-source.js';
import { leftOutText } from './left-out.js';
import type { Loading, LoadOutcome, LoadSource } from './loading.js';
import { openRdbFile } from './rdb-source.js';

/** The AOF operations that loading needs. */
export interface AofToLoad {
  readonly files: Disk;
  /** Flushes pending commands before the files are read again. */
  flush(): void;
  /**
   * Opens the AOF for appending, once the data set is loaded.
   * @returns an error message, which has already been logged, or undefined
   */
  begin(manifest: Manifest, sizes: PartSizes, digests: Digests): string | undefined;
  /** Applies a change of `appendonly` that was made during the load. */
  resume(): void;
  /** Blocks until it has been rewritten. A failure is logged. */
  rewrite(): void;
}

export interface DataLoaderParts extends AofLoadingParts {
  readonly loading: Loading;
  readonly aof: AofToLoad;
  history(): LoadedHistory;
  /** Sets the data files aside. @returns an error message, which has been logged, or undefined */
  keepFiles(): string | undefined;
  /** Counts the changes replayed from the AOF as unsaved, since no RDB file has them. */
  countChanges(changes: number): void;
  /** Resets the count of unsaved changes. */
  forgetChanges(): void;
}

interface Failure {
  readonly reason: string;
}

const NAME_TAKEN: ReadonlySet<string> = new Set(['ENOTDIR', 'EISDIR']);

export class DataLoader implements LoadingApi {
  jsonWriters: JsonWritersApi | undefined = undefined;
  warning: string | undefined = undefined;

  constructor(private readonly parts: DataLoaderParts) {}

  get isActive(): boolean {
    return this.parts.loading.isActive;
  }

  /**
   * Loads the data while the server answers clients, and then opens the AOF if it is enabled.
   * @returns false if a shutdown interrupted the load
   * @throws LoadError
   */
  async load(): Promise<boolean> {
    try {
      return await this.findAndLoad();
    } catch (error) {
      const reason = fileErrorText(error);
      if (reason === undefined) throw error;
      this.parts.rdb.log.warning(reason);
      throw new LoadError(reason, undefined);
    }
  }

  private async findAndLoad(): Promise<boolean> {
    const { config, log } = this.parts.rdb;
    const { appendonly, 'keep-previous-files': keepsFiles } = config.values;
    for (const text of rescueWarnings(this.parts.aof.files, config.values)) log.warning(text);
    // A corrupt manifest is reported even if the AOF is disabled.
    const onDisk = this.find(appendonly);
    if (!('manifest' in onDisk)) throw new LoadError(onDisk.reason, undefined);
    const leftOut = this.leftOut(onDisk);
    const failure = leftOut !== undefined && keepsFiles ? this.parts.keepFiles() : undefined;
    if (failure !== undefined) throw new LoadError(failure, undefined);
    const outcome = await this.loadFirst(onDisk);
    if (outcome?.kind === 'failed') throw new LoadError(outcome.reason, outcome.lastWords);
    if (outcome === undefined) return false;
    if (leftOut !== undefined) log.warning(leftOut);
    this.parts.aof.resume();
    return true;
  }

  private loadFirst(onDisk: AofOnDisk): Promise<LoadOutcome | undefined> {
    const { appendonly } = this.parts.rdb.config.values;
    const hasAof = appendonly && !onDisk.manifest.isEmpty;
    if (hasAof) this.parts.history().source = 'aof';
    if (!appendonly) return this.loadRdb();
    return hasAof ? this.loadAof(onDisk) : this.createAof(onDisk);
  }

  /** The warning if the older of the RDB file and the AOF is to be loaded. */
  private leftOut({ changedMs: aofMs, files, manifest }: AofOnDisk): string | undefined {
    const { appenddirname, appendfilename, appendonly, dbfilename } = this.parts.rdb.config.values;
    const rdbMs = files.changedMs(this.rdbPath);
    if (appendonly && manifest.isEmpty) return undefined;
    const aof = manifest.isEmpty ? appendfilename : appenddirname;
    return leftOutText(appendonly, { rdbFile: dbfilename, aof, rdbMs, aofMs });
  }

  reloadRdb(replaces: boolean, mayWait: boolean): boolean | Promise<boolean> {
    const source = openRdbFile(this.parts.rdb, this.rdbPath, { replaces });
    return 'kind' in source ? false : this.reload(source, mayWait, ['loaded']);
  }

  flushAof(): void {
    this.parts.aof.flush();
  }

  reloadAof(mayWait: boolean): boolean | Promise<boolean> {
    const onDisk = this.find(true);
    if (!('manifest' in onDisk) || onDisk.manifest.isEmpty) return false;
    this.parts.forgetChanges();
    return this.reload(this.aofSource(onDisk), mayWait, ['loaded', 'nothing']);
  }

  private aofSource(onDisk: AofOnDisk): AofSource {
    const source = new AofSource(this.parts, onDisk, () => (this.jsonWriters = undefined));
    this.jsonWriters = source.writers;
    return source;
  }

  /** @returns whether the outcome is one of `good` */
  private reload(
    source: LoadSource,
    mayWait: boolean,
    good: readonly LoadOutcome['kind'][],
  ): boolean | Promise<boolean> {
    const { loading } = this.parts;
    const isGood = (outcome: LoadOutcome | undefined) =>
      outcome !== undefined && good.includes(outcome.kind);
    if (!mayWait) return isGood(loading.runNow(source));
    const outcome = loading.run(source);
    return 'then' in outcome ? outcome.then(isGood) : isGood(outcome);
  }

  private async loadRdb(): Promise<LoadOutcome | undefined> {
    const source = openRdbFile(this.parts.rdb, this.rdbPath, { history: this.parts.history() });
    return 'kind' in source ? source : this.parts.loading.run(source);
  }

  private async loadAof(onDisk: AofOnDisk): Promise<LoadOutcome | undefined> {
    const { loading, rdb } = this.parts;
    const began = rdb.clock.micros();
    const source = this.aofSource(onDisk);
    const outcome = await loading.run(source);
    if (outcome === undefined || outcome.kind === 'failed') return outcome;
    this.parts.countChanges(source.changes);
    this.warning = source.writers.warning;
    this.parts.history().group = source.group;
    if (source.position !== undefined) this.parts.history().isAt(source.position);
    const seconds = (rdb.clock.micros() - began) / 1e6;
    rdb.log.notice(`DB loaded from append only file: ${seconds.toFixed(3)} seconds`);
    const sizes = { total: source.totalBytes, base: source.baseBytes };
    const failure = this.openAof(onDisk.manifest, sizes, source.digests);
    // While keys are in doubt, the user may want to load these files again.
    if (failure === undefined && source.writers.hasClamped && this.warning === undefined) {
      rdb.log.notice('Rewriting the AOF, because it has JSON writes that only Redis would repeat.');
      this.parts.aof.rewrite();
    }
    return failure ?? outcome;
  }

  /** Creates the AOF, from the RDB file if there is one. */
  private async createAof({ files, manifest, store }: AofOnDisk): Promise<LoadOutcome | undefined> {
    const { loading, rdb } = this.parts;
    const base = new FirstBase(files, store, this.rdbPath, manifest);
    const source = openRdbFile(rdb, this.rdbPath, { base, history: this.parts.history() });
    const outcome = 'kind' in source ? source : await loading.run(source);
    if (outcome === undefined || outcome.kind === 'failed') return outcome;
    if (outcome.kind === 'nothing')
      return this.openAof(manifest, { total: 0, base: 0 }, new Map()) ?? outcome;
    rdb.log.notice(
      `No AOF exists yet. Creating one from ${rdb.config.values.dbfilename}, as ${base.name}`,
    );
    return this.openAof(base.manifest, base.sizes, base.digests) ?? outcome;
  }

  /** Opens the AOF for appending. @returns the failure, if any */
  private openAof(manifest: Manifest, sizes: PartSizes, digests: Digests): LoadOutcome | undefined {
    const reason = this.parts.aof.begin(manifest, sizes, digests);
    return reason === undefined ? undefined : { kind: 'failed', reason };
  }

  /**
   * Finds the AOF's files.
   * @param upgrades whether the AOF will be used: completes an interrupted switch, moves a pre-7.0
   *   file into the AOF directory, and reports orphaned files
   */
  private find(upgrades: boolean): AofOnDisk | Failure {
    const { log: server, config } = this.parts.rdb;
    const { files } = this.parts.aof;
    const { appenddirname, appendfilename, dir } = config.values;
    const store = new ManifestStore(files, dir, appenddirname, appendfilename);
    try {
      if (upgrades && config.values['aof-checksum']) store.verify();
      const manifest = upgrades ? store.finishSwitch(store.load()) : store.load();
      const changedMs = store.changedMs(manifest);
      if (!upgrades || !store.needsUpgrade(manifest)) {
        if (upgrades) store.reportOrphans(manifest, (text) => server.warning(text));
        return { files, store, manifest, changedMs };
      }
      const upgraded = store.upgrade();
      server.notice(
        `Successfully migrated an old-style AOF file (${appendfilename}) into the AOF ` +
          `directory (${appenddirname}).`,
      );
      return { files, store, manifest: upgraded, changedMs };
    } catch (error) {
      if (error instanceof AofError) {
        for (const message of error.messages) server.warning(message);
        return { reason: error.message };
      }
      const reason = fileErrorText(error);
      if (reason === undefined) throw error;
      server.warning(reason);
      // The AOF's path is taken by the wrong kind of file. That hides no data from a server without
      // an AOF.
      const isHarmless = !upgrades && NAME_TAKEN.has((error as NodeJS.ErrnoException).code!);
      return isHarmless ? { files, store, manifest: Manifest.EMPTY, changedMs: 0 } : { reason };
    }
  }

  private get rdbPath(): string {
    const { values } = this.parts.rdb.config;
    // As in Redis, the empty name is a file that never exists. `join` would make it the directory.
    return values.dbfilename && join(values.dir, values.dbfilename);
  }
}
