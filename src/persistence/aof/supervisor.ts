/**
 * Acts on the AOF's health (formats/aof/health.ts): logs each change, watches the files, carries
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
 * If the rescue fails, or `dir` is deleted too, no file gets the writes. The AOF is then 'missing'.
 */
import { join } from 'node:path';
import type { AofHealth, AofHealthState } from '../../formats/aof/health.js';
import type { Disk } from '../../formats/disk.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import type { DataDirectory } from '../data-directory.js';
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
  readonly directory: Pick<DataDirectory, 'isDeleted' | 'isMoved'>;
  /** As in ServerOptions. */
  readonly refusesUnloggedWrites: boolean;
}

const CONSEQUENCES: Readonly<Record<Exclude<AofHealthState, 'ok'>, string>> = {
  unwritable: 'Writes are refused until it can be written again.',
  distrusted: 'Writes are refused until it has been rewritten from memory.',
  rebuilding: 'It is being rewritten from memory.',
};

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
   * `aof_health`, which has three more states than the writer:
   * 'missing': no file gets the writes.
   * 'replaced': the AOF can be written, but a restart would not load it.
   * 'moved': the AOF is complete, but `dir` is no longer where the configuration names it.
   */
  get state(): AofHealthState | 'missing' | 'replaced' | 'moved' {
    if (!this.health.isOk) return this.health.state;
    if (this.whyMissing !== undefined) return 'missing';
    if (this.finding !== undefined || this.isRescued) return 'replaced';
    return this.parts.directory.isMoved ? 'moved' : 'ok';
  }

  /** Why no file gets the writes, although `appendonly` is on. */
  get whyMissing(): string | undefined {
    const { aof, config } = this.parts;
    return config.values.appendonly ? aof.gaps.reason : undefined;
  }

  private get isRescued(): boolean {
    const { appenddirname } = this.parts.config.values;
    return (this.watch.watched?.store.dirname ?? appenddirname) !== appenddirname;
  }

  get needsRescue(): boolean {
    return this.isDeleted && this.hasDir;
  }

  /** Whether no file has the writes, and the AOF cannot be rebuilt in place. */
  private get isDeleted(): boolean {
    const kind = this.finding?.kind;
    return kind === 'deleted' || (kind === 'incomplete' && this.isRescued);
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
    if (files === undefined) this.parts.aof.gaps.set('deleted', false);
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
    if (this.finding !== undefined || this.parts.aof.gaps.has('deleted')) this.inspect();
    else this.watch.check(() => this.inspect());
    this.logMissing();
  }

  private logMissing(): void {
    const { parts, whyMissing } = this;
    const isMissing = whyMissing !== undefined;
    if (isMissing === this.wasMissing) return;
    this.wasMissing = isMissing;
    if (isMissing) {
      // `found` has counted deleted files.
      if (parts.aof.gaps.has('first base')) this.health.faults++;
      const effect = parts.refusesUnloggedWrites
        ? 'As a master, the server refuses writes'
        : 'No write is logged';
      parts.log.warning(
        `AOF health is 'missing': ${whyMissing}. ${effect} until it has written a new AOF. It keeps trying.`,
      );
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
    const { aof, log, rewriter } = this.parts;
    const isNew = finding?.kind !== this.finding?.kind;
    const wasOk = ['ok', 'moved'].includes(this.state);
    this.finding = finding;
    aof.gaps.set('deleted', this.isDeleted && (rewriter.hasFailed || !this.hasDir));
    const isStuck = finding?.kind === 'deleted' && !this.health.isOk && this.hasDir;
    if (finding === undefined) {
      if (isNew) log.notice("The AOF's files are in place again.");
    } else if ((finding.kind === 'incomplete' && !this.isRescued) || isStuck) {
      aof.writer.fail('distrusted', finding.reason);
      // A deleted file takes space until it is closed.
      aof.writer.release();
    } else if (isNew) {
      if (wasOk) this.health.faults++;
      if (aof.gaps.has('deleted')) return;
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
    const { aof, config, directory, files, log } = this.parts;
    if (!directory.isDeleted || !this.isReplaced()) return true;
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

  /** At the exit. @returns false if that loses writes which were meant to be logged */
  finish(): boolean {
    const { log, refusesUnloggedWrites } = this.parts;
    if (!refusesUnloggedWrites) return true;
    this.inspect();
    const why = this.whyMissing;
    if (why !== undefined) log.warning(`Exiting although the AOF lacks writes: ${why}.`);
    return why === undefined;
  }

  private get isUsable(): boolean {
    return this.parts.aof.state === 'on' && this.health.isOk;
  }

  /** Nothing is saved if the whole data directory has been deleted. */
  private get hasDir(): boolean {
    return this.parts.files.isFolder(this.parts.config.values.dir);
  }
}
