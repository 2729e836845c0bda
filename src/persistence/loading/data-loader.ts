/**
 * Decides what to load. At startup that is the AOF if `appendonly` is on, and otherwise the RDB
 * file. DEBUG RELOAD and DEBUG LOADAOF load them again. Redis: `loadDataFromDisk`.
 *
 * If `appendonly` is on and there is an RDB file but no AOF yet, the AOF is created from that file
 * (aof/first-base.ts). Redis starts empty in that case, and its next save destroys the data.
 *
 * If the last server has abandoned the configured file (aof/abandoned-file.ts), the other one is loaded.
 * Otherwise, an other file that is newer is kept as a side copy.
 */

import { AofError } from '../../formats/aof/aof-error.js';
import type { Digests } from '../../formats/aof/file-digest.js';
import type { PartSizes } from '../../formats/aof/load-outcome.js';
import { Manifest } from '../../formats/aof/manifest.js';
import { ManifestStore } from '../../formats/aof/manifest-store.js';
import type { Disk } from '../../formats/disk.js';
import type { JsonWritersApi, LoadingApi } from '../../server/api/loading.js';
import { LoadError } from '../../server/startup-errors.js';
import { fileErrorText } from '../../text/system-error.js';
import type { AbandonedFile } from '../aof/abandoned-file.js';
import { FirstBase } from '../aof/first-base.js';
import { rescueWarnings } from '../aof/rescue.js';
import type { OwnRdbFile } from '../rdb/own-file.js';
import type { SideCopies } from '../side-copies.js';
import { type AofLoadingParts, type AofOnDisk, AofSource } from './aof-source.js';
import { type FileTimes, isLater, leftOutText } from './left-out.js';
import type { Loading, LoadOutcome, LoadSource } from './loading.js';
import { openRdbFile } from './rdb-source.js';

/** The AOF operations that loading needs. */
export interface AofToLoad {
  readonly files: Disk;
  /** @returns an error message if another server is using the AOF */
  lock(): string | undefined;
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
  readonly abandoned: AbandonedFile;
  readonly ownFile: OwnRdbFile;
  readonly side: SideCopies;
  /** Deletes what a failed load has left in memory. */
  discardData(): void;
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

/** Undefined if a shutdown has interrupted the load. */
type Outcome = LoadOutcome | undefined;

const NOT_LOADED: LoadOutcome = { kind: 'failed', reason: 'Nothing has been loaded.' };
const NAME_TAKEN: ReadonlySet<string> = new Set(['ENOTDIR', 'EISDIR']);

export class DataLoader implements LoadingApi {
  jsonWriters: JsonWritersApi | undefined = undefined;
  warning: string | undefined = undefined;
  /** Set if only a default has turned the AOF on. An RDB file that is later than the AOF then replaces it. */
  loadsLaterRdb = false;
  /** The first file of the AOF that `warning` is about. */
  private doubted: string | undefined = undefined;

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
    const { abandoned, aof, ownFile, rdb } = this.parts;
    const { config, log } = rdb;
    const { appendonly } = config.values;
    for (const text of rescueWarnings(aof.files, config.values)) log.warning(text);
    ownFile.adopt();
    // A corrupt manifest is reported even if the AOF is disabled.
    const onDisk = this.find(appendonly);
    if (!('manifest' in onDisk)) throw new LoadError(onDisk.reason, undefined);
    const record = abandoned.find(onDisk.manifest);
    const isAbandoned = record?.file === (appendonly ? 'aof' : 'rdb');
    const loadsOther = isAbandoned && record.isUnchanged;
    let outcome = loadsOther ? await this.loadOther(onDisk, appendonly) : NOT_LOADED;
    if (outcome?.kind === 'failed') {
      const leftOut = this.leftOut(onDisk, appendonly, isAbandoned);
      outcome =
        this.loadsLaterRdb && leftOut !== undefined
          ? await this.loadLaterRdb(onDisk)
          : await this.loadConfigured(onDisk, appendonly, leftOut);
    }
    if (outcome?.kind === 'failed') throw new LoadError(outcome.reason, outcome.lastWords);
    if (outcome === undefined) return false;
    aof.resume();
    return true;
  }

  /** @param leftOut the warning, if the other file may have later writes */
  private async loadConfigured(
    onDisk: AofOnDisk,
    appendonly: boolean,
    leftOut: string | undefined,
  ): Promise<Outcome> {
    const { keepFiles, rdb, side } = this.parts;
    const keepsFiles = leftOut !== undefined && rdb.config.values['keep-previous-files'];
    const failure = keepsFiles ? keepFiles() : undefined;
    if (failure !== undefined) return { kind: 'failed', reason: failure };
    const outcome = await this.loadFirst(onDisk, appendonly);
    if (leftOut === undefined || outcome === undefined || outcome.kind === 'failed') return outcome;
    rdb.log.warning(leftOut);
    if (appendonly) side.keepRdb(this.rdbPath);
    // Nothing overwrites the single file of Redis before 7.0.
    else if (!onDisk.manifest.isEmpty) side.keepAof('unloaded_aof', onDisk.store, onDisk.manifest);
    return outcome;
  }

  private loadFirst(onDisk: AofOnDisk, appendonly: boolean): Promise<Outcome> {
    if (!appendonly) return this.loadRdb();
    return onDisk.manifest.isEmpty ? this.createAof(onDisk) : this.loadAof(onDisk);
  }

  /** Loads the file that `appendonly` does not name. After a failure, the other can still be loaded. */
  private async loadOther(onDisk: AofOnDisk, appendonly: boolean): Promise<Outcome> {
    const { config, log } = this.parts.rdb;
    const { appenddirname, dbfilename } = config.values;
    const [other, named] = appendonly ? [dbfilename, appenddirname] : [appenddirname, dbfilename];
    log.warning(
      `Loading ${other} instead of ${named}: it has the writes since CONFIG SET appendonly ` +
        `${appendonly ? 'no' : 'yes'}, which is not in the configuration. To load ${named} ` +
        `instead, stop the server without saving, and delete ${this.parts.abandoned.path}`,
    );
    const outcome = await (appendonly ? this.replaceAof(onDisk) : this.loadUnusedAof());
    if (outcome?.kind !== 'failed') return outcome;
    log.warning(`${other} can't be loaded, so ${named} is loaded after all.`);
    this.parts.discardData();
    this.parts.history().source = undefined;
    return outcome;
  }

  private loadLaterRdb(onDisk: AofOnDisk): Promise<Outcome> {
    const { config, log } = this.parts.rdb;
    const { appenddirname, dbfilename } = config.values;
    log.warning(
      `Loading ${dbfilename} instead of ${appenddirname}, which is older. To load that instead, ` +
        "restore it from its side copy, and set 'appendonly yes'.",
    );
    return this.replaceAof(onDisk);
  }

  private replaceAof(onDisk: AofOnDisk): Promise<Outcome> {
    this.parts.side.keepAof('unloaded_aof', onDisk.store, onDisk.manifest);
    return this.createAof({ ...onDisk, manifest: onDisk.manifest.withIncrRewritten(0) });
  }

  /** The load may truncate the AOF, so no other server may be writing to it. */
  private async loadUnusedAof(): Promise<Outcome> {
    const { abandoned, aof, countChanges, rdb } = this.parts;
    const refusal = aof.lock();
    if (refusal !== undefined) rdb.log.warning(refusal);
    const onDisk = refusal === undefined ? this.find(true) : undefined;
    if (onDisk === undefined || !('manifest' in onDisk)) return NOT_LOADED;
    const outcome = await this.replay(this.aofSource(onDisk), onDisk);
    if (outcome === undefined || outcome.kind === 'failed') return outcome;
    // The RDB file may lack the base file's data too.
    countChanges(1);
    abandoned.loadedAofInstead();
    return outcome;
  }

  /**
   * The warning if the file that `appendonly` does not name may have later writes.
   * @param isAbandoned whether it is known to have had them
   */
  private leftOut(
    onDisk: AofOnDisk,
    appendonly: boolean,
    isAbandoned: boolean,
  ): string | undefined {
    const { changedMs, files, manifest, store } = onDisk;
    const { appenddirname, appendfilename, dbfilename } = this.parts.rdb.config.values;
    if (appendonly && manifest.isEmpty) return undefined;
    const modifiedMs = (path: string) => files.modifiedMs?.(path) ?? 0;
    const last = manifest.parts.at(-1);
    const aofTimes: FileTimes = {
      changedMs,
      modifiedMs: last ? modifiedMs(store.path(last.name)) : 0,
    };
    const rdbTimes: FileTimes = {
      changedMs: files.changedMs(this.rdbPath),
      modifiedMs: modifiedMs(this.rdbPath),
    };
    const isLeftOut =
      isAbandoned || (appendonly ? isLater(rdbTimes, aofTimes) : isLater(aofTimes, rdbTimes));
    const aof = manifest.isEmpty ? appendfilename : appenddirname;
    const names = { aof, rdbFile: dbfilename, hasRdbFile: rdbTimes.changedMs !== 0 };
    return isLeftOut ? leftOutText(appendonly, names) : undefined;
  }

  /** Whether this is the AOF that `warning` is about. A rewrite gives it another first file. */
  isDoubted(manifest: Manifest): boolean {
    return this.doubted !== undefined && this.doubted === manifest.parts[0]?.name;
  }

  reloadRdb(replaces: boolean, mayWait: boolean): boolean | Promise<boolean> {
    this.parts.ownFile.adopt();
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

  /** Reads an AOF into this server, when it is given to `Loading`. */
  aofSource(onDisk: AofOnDisk): AofSource {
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

  private async loadRdb(): Promise<Outcome> {
    const source = openRdbFile(this.parts.rdb, this.rdbPath, { history: this.parts.history() });
    return 'kind' in source ? source : this.parts.loading.run(source);
  }

  private async replay(source: AofSource, { manifest }: AofOnDisk): Promise<Outcome> {
    const { loading, rdb } = this.parts;
    const began = rdb.clock.micros();
    this.parts.history().source = 'aof';
    const outcome = await loading.run(source);
    if (outcome === undefined || outcome.kind === 'failed') return outcome;
    this.parts.countChanges(source.changes);
    this.warning = source.writers.warning;
    if (this.warning !== undefined) this.doubted = manifest.parts[0]!.name;
    this.parts.history().group = source.group;
    if (source.position !== undefined) this.parts.history().isAt(source.position);
    const seconds = (rdb.clock.micros() - began) / 1e6;
    rdb.log.notice(`DB loaded from append only file: ${seconds.toFixed(3)} seconds`);
    return outcome;
  }

  private async loadAof(onDisk: AofOnDisk): Promise<Outcome> {
    const { rdb } = this.parts;
    const source = this.aofSource(onDisk);
    const outcome = await this.replay(source, onDisk);
    if (outcome === undefined || outcome.kind === 'failed') return outcome;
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
  private async createAof({ files, manifest, store }: AofOnDisk): Promise<Outcome> {
    const { loading, rdb } = this.parts;
    const base = new FirstBase(files, store, this.rdbPath, manifest);
    const source = openRdbFile(rdb, this.rdbPath, { base, history: this.parts.history() });
    const outcome = 'kind' in source ? source : await loading.run(source);
    if (outcome === undefined || outcome.kind === 'failed') return outcome;
    if (outcome.kind === 'nothing')
      return this.openAof(manifest, { total: 0, base: 0 }, new Map()) ?? outcome;
    const what =
      manifest.history.length === 0 ? 'No AOF exists yet. Creating one' : 'Creating a new AOF';
    rdb.log.notice(`${what} from ${rdb.config.values.dbfilename}, as ${base.name}`);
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
    return this.parts.ownFile.path;
  }
}
