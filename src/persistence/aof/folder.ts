/**
 * The AOF's directory and its manifest.
 *
 * A change to the set of files is first stored in the manifest. Its fsyncs run in the background, and
 * the AOF continues with the old manifest until they finish. Code that needs another change first
 * completes the pending one with `finishPendingWrites`.
 */
import { basename } from 'node:path';
import { AofError } from '../../formats/aof/aof-error.js';
import type { Digests } from '../../formats/aof/file-digest.js';
import { Manifest } from '../../formats/aof/manifest.js';
import { ManifestStore } from '../../formats/aof/manifest-store.js';
import type { Storing } from '../../formats/aof/storing.js';
import { trySystem } from '../../platform/try-system.js';
import { fileErrorText, systemErrorText } from '../../text/system-error.js';
import type { DataLocks } from '../data-locks.js';
import type { AofChecksums, AofChecksumsParts } from './checksums.js';

export interface AofFolderParts extends AofChecksumsParts {
  readonly locks: Pick<DataLocks, 'markUsed'>;
  onLatency(event: 'aof-rename', micros: number): void;
}

export class AofFolder {
  /** The manifest that is on disk. */
  manifest = Manifest.EMPTY;
  /** The rescue directory (rescue.ts), while it takes the place of `appenddirname`. */
  rescueName: string | undefined = undefined;
  /** The manifest replacement in progress, if any. */
  private storing: Storing | undefined = undefined;

  /** @param onUncertain called when it is unknown which manifest a power failure would leave */
  constructor(
    private readonly parts: AofFolderParts,
    private readonly checksums: AofChecksums,
    private readonly onUncertain: () => void,
  ) {}

  /** A ManifestStore for the current directory and file name. */
  get store(): ManifestStore {
    return this.storeIn(this.rescueName);
  }

  /** @param rescueName undefined for `appenddirname` */
  storeIn(rescueName: string | undefined): ManifestStore {
    const { fileGuard, values } = this.parts.config;
    const { files } = this.parts;
    fileGuard?.beforeWrite('appenddirname');
    const dirname = rescueName ?? values.appenddirname;
    return new ManifestStore(files, values.dir, dirname, values.appendfilename);
  }

  /** The path of the AOF's last file that exists, whose permissions a new file inherits. */
  get lastFile(): string | undefined {
    const paths = this.manifest.parts.map(({ name }) => this.store.path(name));
    return paths.findLast((path) => trySystem(() => this.parts.files.isFile(path)));
  }

  /** Reloads the manifest from disk: `dir` may have changed, or files may have been put there. */
  reread(): boolean {
    try {
      this.manifest = this.store.load();
      return true;
    } catch (error) {
      this.logError(error);
      return false;
    }
  }

  /**
   * Fsyncs the incr files and their names, which a killed process may not have done. A later power
   * failure would otherwise also take away the writes that follow them. Renews the checksums in between,
   * so that it cannot bring back those of a file that has been edited.
   * @returns the error's text if that fails
   * @throws AofError
   */
  syncLoaded(digests: Digests): string | undefined {
    const { checksums, manifest, store } = this;
    const { files } = this.parts;
    const { base } = manifest;
    if (base !== undefined) checksums.addFile(store, base.name, digests.get(base.name));
    for (const file of manifest.incr) {
      const fd = this.openFile(file.name, 'append');
      try {
        files.sync(fd);
        checksums.addFile(store, file.name, digests.get(file.name));
        if (file === manifest.lastIncr) files.syncFolder(store.folder);
      } catch (error) {
        return systemErrorText(error);
      } finally {
        files.close(fd);
      }
    }
    return undefined;
  }

  /**
   * Deletes the history files that rewrites have replaced. @param then called when done, possibly
   * synchronously
   */
  collectHistory(then: () => void): void {
    this.finishPendingWrites();
    const { config, files, log } = this.parts;
    const { manifest, store } = this;
    if (config.values['aof-disable-auto-gc'] || manifest.history.length === 0) {
      then();
      return;
    }
    const rest = manifest.withoutHistory();
    this.storeLater(rest, (isStored) => {
      if (isStored) {
        this.manifest = rest;
        this.checksums.sweep(store, rest);
        for (const name of manifest.deletable) {
          log.notice(`Removing the history file ${name} in the background`);
          files.removeLater(store.path(name), () => {});
        }
      }
      then();
    });
  }

  /** Like `collectHistory`, but waits for the manifest to be stored. */
  collectHistoryNow(): void {
    this.collectHistory(() => {});
    this.finishPendingWrites();
  }

  // ---- the manifest

  get isStoring(): boolean {
    return this.storing !== undefined;
  }

  /** Completes any pending manifest replacement synchronously. */
  finishPendingWrites(): void {
    while (this.storing !== undefined) this.storing.finish();
  }

  /**
   * @param then called, possibly synchronously, with whether this manifest is now on disk rather
   *   than the old one
   */
  storeLater(manifest: Manifest, then: (isStored: boolean) => void): void {
    const { store } = this;
    const storing = store.storeLater(manifest, (error, isNamed) => {
      this.storing = undefined;
      if (error === undefined) {
        this.checksums.addManifest(store);
        return then(true);
      }
      this.logError(error);
      if (isNamed) this.restoreManifest((isRestored) => then(!isRestored));
      else then(false);
    });
    if (!storing.isOver) this.storing = storing;
  }

  /**
   * Writes `this.manifest` back, after a failed operation has left another one on disk. If that fails
   * too, nobody knows which of them a power failure would leave.
   * @param then called synchronously, with whether it is in effect
   */
  restoreManifest(then: (isRestored: boolean) => void): void {
    const storing = this.store.storeLater(this.manifest, (error, isNamed) => {
      if (error !== undefined) this.logError(error);
      then(isNamed);
      if (error !== undefined) this.onUncertain();
    });
    storing.finish();
  }

  // ---- files

  openFile(name: string, mode: 'append' | 'fresh', like?: number): number {
    this.parts.locks.markUsed();
    try {
      const path = this.store.path(name);
      // A leftover that is only truncated gets its commands back in a power failure.
      if (mode === 'fresh') this.parts.files.remove(path);
      return this.parts.files.open(path, mode, like ?? this.lastFile);
    } catch (error) {
      throw new AofError(`Can't open the append-only file ${name}: ${systemErrorText(error)}`);
    }
  }

  rename(from: string, to: string, kind: 'base' | 'incr'): void {
    const { clock, files, onLatency } = this.parts;
    const began = clock.micros();
    try {
      files.rename(from, to);
    } catch (error) {
      const why = systemErrorText(error);
      const what = kind === 'base' ? basename(from) : from;
      throw new AofError(
        `Error trying to rename the temporary AOF ${kind} file ${what} into ${to}: ${why}`,
      );
    }
    onLatency('aof-rename', clock.micros() - began);
  }

  /** Logs an AofError or an error of the file system, and rethrows any other. @returns its text */
  logError(error: unknown): string {
    const isOwn = error instanceof AofError;
    if (!isOwn && (error as NodeJS.ErrnoException).code === undefined) throw error;
    const text = isOwn
      ? error.message
      : (fileErrorText(error) ?? `Can't access the AOF: ${systemErrorText(error)}`);
    for (const message of isOwn ? error.messages : [text]) this.parts.log.warning(message);
    return text;
  }
}
