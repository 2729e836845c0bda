/**
 * Acts on the AOF's health (persistence/aof/health.ts): logs each change, watches the files, carries
 * distrust across a restart, and lets no shutdown lose writes unnoticed. rewriter.ts runs the rebuilds.
 *
 * What a person has done to the files outranks the memory. So the server repairs only an AOF that
 * could not be loaded, and in whose place nothing else has been put:
 *
 *     finding      writes                   while running                 at a shutdown without NOSAVE
 *     unlisted     continue                 the manifest is stored again  the same
 *     mislisted    continue                 a warning                     the manifest is stored again
 *     incomplete   are refused              a rebuild in place            the same
 *     deleted      continue                 a rescue (rescue.ts)          the same
 *     displaced    go to the open file      a warning                     a rescue
 *
 * A rescue that fails is only a warning, because Redis has none.
 */
import { join } from 'node:path';
import type { AofHealth, AofHealthState } from '../../../persistence/aof/health.js';
import type { Disk } from '../../../persistence/disk.js';
import type { Config } from '../../api/config.js';
import type { Log } from '../../api/log.js';
import type { AppendOnlyFile } from './aof.js';
import { AofFileWatch, type Finding, type WatchedFiles } from './file-watch.js';
import { newRescueName } from './rescue.js';
import type { AofRewriter } from './rewriter.js';

export interface AofSupervisorParts {
  readonly aof: AppendOnlyFile;
  readonly config: Config;
  readonly files: Disk;
  readonly log: Log;
  readonly rewriter: AofRewriter;
  /** Whether `dir` has been deleted, even if another directory has its name now. */
  isDirDeleted(): boolean;
}

const CONSEQUENCES: Readonly<Record<Exclude<AofHealthState, 'ok'>, string>> = {
  unwritable: 'Writes are refused until it can be written again.',
  distrusted: 'Writes are refused until it has been rewritten from memory.',
  rebuilding: 'It is being rewritten from memory.',
};

const MISSING =
  "AOF health is 'missing': its first base file could not be written. No write is being logged, " +
  'and a restart would load older data. The server keeps trying.';

const DIR_REPLACED =
  'The data directory has been deleted and replaced, and the files in the new one lack the latest ' +
  'writes. To keep them, run BGREWRITEAOF. To keep the files instead, run SHUTDOWN NOSAVE.';

export class AofSupervisor {
  private readonly watch: AofFileWatch;
  private finding: Finding | undefined = undefined;
  private readonly health: AofHealth;
  /** The path of the file that marks the AOF as distrusted, once it exists. */
  private mark: string | undefined = undefined;
  private wasMissing = false;
  private onDrained: (() => void) | undefined = undefined;

  constructor(private readonly parts: AofSupervisorParts) {
    const { aof, files } = parts;
    this.health = aof.writer.health;
    this.watch = new AofFileWatch(files, aof.writer);
  }

  /**
   * `aof_health`. Writes are accepted in its two additional states.
   * 'replaced': the AOF can be written, but a restart would not load it.
   * 'missing': there is no AOF of this data set, because its first base file has failed.
   */
  get state(): AofHealthState | 'replaced' | 'missing' {
    if (!this.health.isOk) return this.health.state;
    if (this.isMissing) return 'missing';
    return this.finding !== undefined || this.isRescued ? 'replaced' : 'ok';
  }

  private get isMissing(): boolean {
    return this.parts.aof.hasFirstBaseFailed && this.parts.config.values.appendonly;
  }

  private get isRescued(): boolean {
    const { appenddirname } = this.parts.config.values;
    return (this.watch.watched?.store.dirname ?? appenddirname) !== appenddirname;
  }

  /** Whether no file has the writes. After a failure, only a shutdown tries again. */
  get needsRescue(): boolean {
    const kind = this.finding?.kind;
    const isLost = kind === 'deleted' || (kind === 'incomplete' && this.isRescued);
    return isLost && !this.parts.rewriter.hasFailed && this.hasDir;
  }

  /** Checks at once whether the open AOF is not the one in `appenddirname`. */
  isReplaced(): boolean {
    this.inspect();
    return this.finding?.kind === 'deleted' || this.finding?.kind === 'displaced' || this.isRescued;
  }

  /** The AOF now consists of these files, or of none. */
  follow(files: WatchedFiles | undefined): void {
    this.watch.follow(files);
    this.finding = undefined;
  }

  healthChanged(): void {
    const { aof, files, log } = this.parts;
    const { reason, state } = this.health;
    if (state !== 'ok') {
      log.warning(`AOF health is '${state}': ${reason}. ${CONSEQUENCES[state]}`);
      this.markIfDistrusted();
    } else if (aof.state === 'on') {
      const isRescued = aof.folder.rescueName !== undefined;
      log.notice(`AOF health is '${isRescued ? 'replaced' : 'ok'}' again.`);
      if (this.mark !== undefined) files.removeLater(this.mark, () => {});
      this.mark = undefined;
    }
  }

  /** Called once a second. */
  check(): void {
    this.markIfDistrusted();
    this.logMissing();
    if (this.finding === undefined) this.watch.check(() => this.inspect());
    else this.inspect();
  }

  private logMissing(): void {
    const { isMissing, parts } = this;
    if (isMissing === this.wasMissing) return;
    this.wasMissing = isMissing;
    if (isMissing) {
      this.health.faults++;
      parts.log.warning(MISSING);
    } else if (parts.aof.isOn) parts.log.notice(`AOF health is '${this.state}' again.`);
  }

  /** Checks the files at once, unless the server itself is replacing them. */
  private inspect(): void {
    const { aof, rewriter } = this.parts;
    if (rewriter.isRunning || aof.folder.isStoring || !aof.mayWrite) return;
    try {
      this.found(this.watch.inspect());
    } catch {
      // A failed lookup proves nothing about the files. The next check tries again.
    }
  }

  private found(finding: Finding | undefined): void {
    const { aof, log } = this.parts;
    const isNew = finding?.kind !== this.finding?.kind;
    const wasOk = this.state === 'ok';
    this.finding = finding;
    const isStuck = finding?.kind === 'deleted' && !this.health.isOk && this.hasDir;
    if (finding === undefined) {
      if (isNew) log.notice("The AOF's files are in place again.");
    } else if ((finding.kind === 'incomplete' && !this.isRescued) || isStuck) {
      aof.writer.fail('distrusted', finding.reason);
      // A deleted file takes space until it is closed.
      aof.writer.release();
    } else if (isNew) {
      if (wasOk) this.health.faults++;
      log.warning(
        `AOF health is '${this.state}': ${finding.reason}. Writes are not refused, but a ` +
          'restart loads the files as they are now. The next rewrite replaces those with the ' +
          'data in memory: run BGREWRITEAOF if you want that. To load the files instead, run ' +
          'SHUTDOWN NOSAVE, because an ordinary shutdown can overwrite the RDB file.',
      );
    }
    if (finding?.kind === 'unlisted') this.storeManifest();
  }

  private storeManifest(): void {
    const { manifest, store } = this.watch.watched!;
    store.store(manifest.withoutHistory());
    this.found(undefined);
    this.watch.follow({ manifest, store });
  }

  /** The directory for a rewrite that nobody has asked for; undefined for `appenddirname`. */
  rescueName(): string | undefined {
    const { aof, config, files, log } = this.parts;
    this.inspect();
    const { finding } = this;
    const current = aof.folder.rescueName;
    if (finding?.kind !== 'deleted' && finding?.kind !== 'displaced') return current;
    // A rescue that has failed is retried in its directory.
    if (current !== undefined && current !== this.watch.watched?.store.dirname) return current;
    const name = newRescueName(files, config.values);
    log.warning(`${finding.reason}. Writing the AOF to ${name}, which a restart does not load.`);
    return name;
  }

  /** After a kill, the pages that the disk lacks can still be read from the cache, and look fine. */
  private markIfDistrusted(): void {
    const { aof, files } = this.parts;
    if (this.health.state !== 'distrusted' || this.mark !== undefined) return;
    // The directory may hold a backup by now.
    if (this.finding !== undefined) return;
    try {
      const path = aof.folder.store.distrustMark;
      files.close(files.open(path, 'fresh'));
      this.mark = path;
    } catch {
      // The next check tries again.
    }
  }

  /** Called when a write or an fsync has completed. */
  progressed(): void {
    if (!this.parts.aof.writer.isSyncing) this.onDrained?.();
  }

  /** False if `dir` is another directory by now, with data files of its own. Redis cannot save there either. */
  allowsFinalSave(): boolean {
    const { aof, config, files, isDirDeleted, log } = this.parts;
    if (!isDirDeleted() || !this.isReplaced()) return true;
    const { dbfilename, dir } = config.values;
    if (
      !files.isFile(join(dir, dbfilename)) &&
      !files.isFolder(aof.folder.storeIn(undefined).folder)
    )
      return true;
    log.warning(DIR_REPLACED);
    return false;
  }

  /**
   * Before a shutdown, and with all clients paused: fsyncs the AOF, and rewrites it if that fails.
   * @param maySave whether the data set may be written
   * @returns false if the server should keep running, because only its memory has all writes
   */
  async secure(maySave: () => boolean): Promise<boolean> {
    const { aof, log, rewriter } = this.parts;
    for (;;) {
      rewriter.stop();
      if (!aof.isOn || !aof.mayWrite) return true;
      aof.flushAll();
      // The kernel reports an error only once, perhaps to the fsync that is running.
      if (!aof.writer.isSyncing) break;
      await new Promise<void>((resolve) => (this.onDrained = resolve));
    }
    aof.writer.sync();
    if (!maySave()) return this.isUsable;
    this.inspect();
    if (this.finding?.kind === 'mislisted') this.storeManifest();
    const { isUsable } = this;
    if ((isUsable && this.finding === undefined) || !this.hasDir) return true;
    if (rewriter.rewriteNow() && this.isUsable) return true;
    if (isUsable) log.warning('The rescue has failed, so a restart may lack the latest writes.');
    return isUsable;
  }

  private get isUsable(): boolean {
    return this.parts.aof.state === 'on' && this.health.isOk;
  }

  /** Nothing is saved if the whole data directory has been deleted. */
  private get hasDir(): boolean {
    return this.parts.files.isFolder(this.parts.config.values.dir);
  }
}
