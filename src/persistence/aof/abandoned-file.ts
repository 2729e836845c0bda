/**
 * After CONFIG SET appendonly without CONFIG REWRITE, the configuration names the file that the server
 * has stopped using. So the server records which one that is, and the next start loads the other.
 *
 *     event, once `appendonly` has been changed      the record says
 *     the AOF is complete, or a save ends beside it  the RDB file is abandoned
 *     the AOF is turned off, or a flush follows      nothing
 *     a save has writes from after that              the AOF is abandoned
 *
 * The record is the file `<appendfilename>.abandoned` in the AOF's directory. It has the abandoned file's
 * stamp, and is void once that file has changed, as in a restore. Without it, a start does what Redis does.
 *
 *     1 rdb <stamp>
 *     1 aof <stamp of each file in the manifest> …
 *
 * The first word is the format's version. The stamp of a file that does not exist is empty.
 */
import { dirname, join } from 'node:path';
import type { Manifest } from '../../formats/aof/manifest.js';
import type { ManifestStore } from '../../formats/aof/manifest-store.js';
import type { Disk } from '../../formats/disk.js';
import { readSmallFile, writeAll } from '../../formats/small-file.js';
import { trySystem } from '../../platform/try-system.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { systemErrorText } from '../../text/system-error.js';
import type { OwnRdbFile } from '../rdb/own-file.js';

export interface Abandoned {
  readonly file: 'rdb' | 'aof';
  /** False after a restore, but also after the directory was copied without its times. */
  readonly isUnchanged: boolean;
}

export interface AbandonedFileParts {
  readonly config: Config;
  readonly disk: Disk;
  readonly log: Log;
  readonly ownFile: OwnRdbFile;
  /** The AOF in `appenddirname`. */
  store(): ManifestStore;
  /** Whether that AOF has all writes. */
  isAofCurrent(): boolean;
  /** The total number of changes since the start. */
  dirty(): number;
}

export class AbandonedFile {
  /** `dirty` when `appendonly` was last changed; undefined while the record needs no updates. */
  private switchedAt: number | undefined = undefined;

  constructor(private readonly parts: AbandonedFileParts) {
    parts.config.onChange(['appendonly'], ({ appendonly }) => {
      this.switchedAt = parts.dirty();
      if (!appendonly) this.forget();
      return undefined;
    });
  }

  get hasRecord(): boolean {
    return trySystem(() => this.parts.disk.isFile(this.path)) ?? false;
  }

  /** At the start: the file that an earlier server has abandoned. The record of a changed one is deleted. */
  find(manifest: Manifest): Abandoned | undefined {
    const { disk, ownFile } = this.parts;
    if (manifest.isEmpty || !this.hasRecord) return undefined;
    let text = '';
    this.attempt(() => {
      text = readSmallFile(disk, this.path).toString();
    });
    const file = (['rdb', 'aof'] as const).find((kind) => text.startsWith(`1 ${kind} `));
    const present = file === 'rdb' ? this.rdbRecord : this.aofRecord(manifest);
    // tar keeps only whole seconds.
    const isUnchanged = [text, text.replace(/(?<=@\d+)\d{3}\b/g, '000')].includes(present);
    // Without an RDB file, the AOF is all that is left.
    if (file === undefined || (file === 'aof' && !ownFile.stamp)) {
      this.forget();
      return undefined;
    }
    if (!isUnchanged) this.forget();
    return { file, isUnchanged };
  }

  /** The start has loaded the AOF although it is off, so the first save must update the record. */
  loadedAofInstead(): void {
    this.switchedAt ??= Number.NEGATIVE_INFINITY;
  }

  /** The AOF has been opened, or has its first base file. */
  aofBegan(): void {
    if (this.switchedAt === undefined) this.forget();
    else this.attempt(() => this.write(this.rdbRecord));
  }

  /** The RDB file has been replaced. @param dirty the counter at its cut */
  rdbSaved(dirty: number): void {
    const { config, isAofCurrent, store } = this.parts;
    if (this.switchedAt === undefined) return;
    const isLater = !config.values.appendonly && dirty > this.switchedAt;
    this.attempt(() => {
      if (isAofCurrent()) this.write(this.rdbRecord);
      else if (isLater) {
        const manifest = store().load();
        if (!manifest.isEmpty) this.write(this.aofRecord(manifest));
        this.switchedAt = undefined;
      }
    });
  }

  /** After a flush that leaves no key, no start may bring the keys back from an AOF that is off. */
  flushed(): void {
    if (this.switchedAt !== undefined && !this.parts.config.values.appendonly) this.forget();
  }

  private forget(): void {
    this.attempt(() => {
      if (this.hasRecord) this.parts.disk.remove(this.path);
    });
  }

  get path(): string {
    const { appenddirname, appendfilename, dir } = this.parts.config.values;
    return join(dir, appenddirname, `${appendfilename}.abandoned`);
  }

  private get rdbRecord(): string {
    return `1 rdb ${this.parts.ownFile.stamp}\n`;
  }

  private aofRecord({ parts }: Manifest): string {
    const { disk, store } = this.parts;
    return `1 aof ${parts.map(({ name }) => disk.stampOf!(store().path(name))).join(' ')}\n`;
  }

  /** It follows each save, so its fsyncs run in the background. A torn record matches no file. */
  private write(text: string): void {
    const { disk } = this.parts;
    const folder = dirname(this.path);
    const fd = disk.open(this.path, 'whole');
    try {
      writeAll(disk, fd, Buffer.from(text));
    } finally {
      disk.syncLater(fd, () => {
        disk.close(fd);
        disk.syncFolderLater(folder, () => {});
      });
    }
  }

  private attempt(act: () => void): void {
    if (this.parts.ownFile.stamp === undefined) return;
    try {
      act();
    } catch (error) {
      this.parts.log.warning(`Can't use ${this.path}: ${systemErrorText(error)}`);
    }
  }
}
