/**
 * Makes and deletes the side copies (text/side-copies.ts). None is worth an outage: one that cannot
 * be made is only logged, and all of them give way to the server's own files on a full disk.
 */

import { join } from 'node:path';
import { type Manifest, manifestName } from '../formats/aof/manifest.js';
import type { ManifestStore } from '../formats/aof/manifest-store.js';
import { SUMS_SUFFIX } from '../formats/aof/sums-file.js';
import type { Disk } from '../formats/disk.js';
import { keepFile } from '../formats/file-copy.js';
import { trySystem } from '../platform/try-system.js';
import type { Config } from '../server/api/config.js';
import type { Log } from '../server/api/log.js';
import { humanBytes } from '../text/memory-units.js';
import { SIDE_COPY_KINDS, type SideCopy, sideCopyName, sideCopyText } from '../text/side-copies.js';
import { namesFullDisk, systemErrorText } from '../text/system-error.js';

export interface SideCopiesParts {
  readonly config: Config;
  readonly disk: Disk;
  readonly log: Log;
  /** The bytes that deleting a copy would free. A link to a file that is in use frees none. */
  freedBytes(name: string): number;
}

export class SideCopies {
  constructor(private readonly parts: SideCopiesParts) {}

  nameOf(kind: SideCopy): string {
    return sideCopyName(kind, this.parts.config.values);
  }

  pathOf(kind: SideCopy): string {
    return join(this.parts.config.values.dir, this.nameOf(kind));
  }

  /** The copies that exist, oldest first. */
  list(): SideCopy[] {
    const { disk } = this.parts;
    const changedMs = (kind: SideCopy) => disk.changedMs(this.pathOf(kind));
    return SIDE_COPY_KINDS.filter((kind) => this.exists(kind)).sort(
      (a, b) => changedMs(a) - changedMs(b),
    );
  }

  private exists(kind: SideCopy): boolean {
    const { disk } = this.parts;
    const path = this.pathOf(kind);
    return trySystem(() => disk.isFile(path) || disk.isFolder(path)) ?? false;
  }

  /** Keeps the RDB file, which the start does not load. */
  keepRdb(path: string): void {
    this.keep('unloaded_rdb', (kept) => keepFile(this.parts.disk, path, kept));
  }

  /** Keeps the files of an AOF in a directory that is an AOF of its own. */
  keepAof(
    kind: 'unloaded_aof' | 'foreign_aof' | 'before_rewrite',
    store: ManifestStore,
    manifest: Manifest,
  ): void {
    const { disk } = this.parts;
    // The manifest comes last, so that an unfinished copy cannot be loaded.
    const names = [...manifest.parts.map(({ name }) => name), manifestName(store.filename)];
    this.keep(kind, (folder) => {
      const files = names
        .flatMap((name) => [name + SUMS_SUFFIX, name])
        .filter((name) => disk.isFile(store.path(name)));
      this.remove(folder);
      disk.makeFolder(folder);
      for (const name of files) keepFile(disk, store.path(name), join(folder, name));
      disk.syncFolder(folder);
    });
  }

  private keep(kind: SideCopy, make: (path: string) => void): void {
    const { config, disk } = this.parts;
    // Links and copies need the real disk.
    if (disk.fileId === undefined) return;
    try {
      make(this.pathOf(kind));
      disk.syncFolder(config.values.dir);
      this.report(kind);
    } catch (error) {
      this.report(kind, systemErrorText(error));
    }
  }

  /** @param why the reason if the copy has failed */
  report(kind: SideCopy, why?: string): void {
    this.parts.log.warning(sideCopyText(kind, this.nameOf(kind), why));
  }

  /**
   * Deletes the oldest copy that takes space, if the disk is full.
   * @param failure a text with the system's error of a failed write
   * @returns whether that write is worth another attempt
   */
  makeRoom(failure: string): boolean {
    const { freedBytes, log } = this.parts;
    if (!namesFullDisk(failure)) return false;
    for (const kind of this.list()) {
      const name = this.nameOf(kind);
      const bytes = freedBytes(name);
      if (bytes === 0) continue;
      try {
        this.remove(this.pathOf(kind));
        log.warning(`The disk is full, so ${name} (${humanBytes(bytes)}) has been deleted.`);
        return true;
      } catch (error) {
        log.warning(`Can't delete ${name}: ${systemErrorText(error)}`);
      }
    }
    return false;
  }

  private remove(path: string): void {
    const { disk } = this.parts;
    if (!disk.isFolder(path)) {
      disk.remove(path);
      return;
    }
    for (const name of disk.list(path)) disk.remove(join(path, name));
    disk.removeIfEmpty?.(path);
  }
}
