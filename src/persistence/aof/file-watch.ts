/**
 * Notices when someone moves, deletes or replaces the files of the open AOF. Writes to such a file
 * still succeed, but a restart would not find them. supervisor.ts acts on what is found.
 *
 * Each file is held open, because only its link count proves that it has been deleted. A path proves
 * nothing: the file may come back. Nor does a file ID, which some systems do not keep stable.
 *
 * Once a second the paths are looked up in the thread pool. Only if that finds a difference twice in
 * a row are the files inspected on the event loop, so whoever is moving them has a second to finish.
 */

import { AofError } from '../../formats/aof/aof-error.js';
import { type Manifest, manifestName } from '../../formats/aof/manifest.js';
import type { ManifestStore } from '../../formats/aof/manifest-store.js';
import type { AofWriter } from '../../formats/aof/writer.js';
import type { Disk } from '../../formats/disk.js';
import { trySystem } from '../../platform/try-system.js';

const CHECKS_BEFORE_INSPECTION = 2;

export interface WatchedFiles {
  readonly store: ManifestStore;
  readonly manifest: Manifest;
}

export interface Finding {
  /**
   * - unlisted: the manifest is missing, and nothing else.
   * - mislisted: the manifest is unreadable or names a missing file, and nothing else has changed.
   * - incomplete: files are deleted, and nothing has been put in their place.
   * - deleted: files are deleted, and more has changed. Someone may be restoring a backup.
   * - displaced: the paths lead elsewhere or to other content, but nothing is known to be deleted.
   */
  readonly kind: 'unlisted' | 'mislisted' | 'incomplete' | 'deleted' | 'displaced';
  readonly reason: string;
}

interface Part {
  readonly name: string;
  /** Undefined once the file is deleted, or if its links cannot be counted. */
  fd: number | undefined;
  isDeleted: boolean;
}

type PartState = 'in place' | 'deleted' | 'moved' | 'replaced' | 'overwritten';

export class AofFileWatch {
  /** Undefined while there is no AOF. */
  watched: WatchedFiles | undefined = undefined;
  private parts: Part[] = [];
  private isChecking = false;
  private differences = 0;
  /** The manifest's time of change when all was last in place, and at the last inspection. */
  private storedMs = 0;
  private manifestMs: number | undefined = undefined;

  constructor(
    private readonly disk: Disk,
    private readonly writer: AofWriter,
  ) {}

  follow(files: WatchedFiles | undefined): void {
    for (const part of this.parts) this.close(part);
    this.watched = files;
    this.parts = files?.manifest.parts.map(({ name }) => this.open(files.store, name)) ?? [];
    if (files === undefined) return;
    this.storedMs = trySystem(() => this.changedMs(files.store)) ?? 0;
    this.manifestMs = this.storedMs;
  }

  private changedMs(store: ManifestStore): number {
    return Math.floor(this.disk.changedMs(store.path(manifestName(store.filename))));
  }

  /** @param onDifference called if the files should be inspected */
  check(onDifference: () => void): void {
    if (this.watched === undefined || this.isChecking) return;
    const { store } = this.watched;
    const names = [manifestName(store.filename), ...this.parts.map(({ name }) => name)];
    const size = this.writer.incrSize;
    let manifestMs: number | undefined;
    const checkFrom = (i: number): void =>
      this.disk.statLater(store.path(names[i]!), (stat) => {
        manifestMs ??= stat?.changedMs;
        if (stat !== undefined && i < names.length - 1) return checkFrom(i + 1);
        const isSame = stat !== undefined && stat.size >= size && stat.size <= this.writer.incrSize;
        this.differences = isSame && manifestMs === this.manifestMs ? 0 : this.differences + 1;
        this.isChecking = false;
        if (this.differences < CHECKS_BEFORE_INSPECTION) return;
        this.manifestMs = manifestMs;
        onDifference();
      });
    this.isChecking = true;
    checkFrom(0);
  }

  /** @throws the disk's errors */
  inspect(): Finding | undefined {
    const { parts, watched } = this;
    if (watched === undefined) return undefined;
    const changes = parts
      .map((part) => ({ name: part.name, state: this.stateOf(part, watched.store) }))
      .filter(({ state }) => state !== 'in place');
    const listed = trySystem(() => watched.store.load(), AofError);
    const isListed = namesOf(listed?.parts ?? []) === namesOf(parts);
    const change = changes.at(-1);
    if (change === undefined) {
      if (isListed) {
        // A chmod or a new link changes that time too.
        this.storedMs = this.changedMs(watched.store);
        return undefined;
      }
      if (listed?.isEmpty) return { kind: 'unlisted', reason: 'The manifest is missing' };
      const isWhole = listed?.parts.every(({ name }) => this.disk.isFile(watched.store.path(name)));
      return {
        kind: isWhole ? 'displaced' : 'mislisted',
        reason: 'The manifest has been replaced',
      };
    }
    const reason = `${change.name} has been ${change.state}`;
    // A backup's manifest may name the same files, and arrive before them.
    const isOwn = isListed && this.changedMs(watched.store) === this.storedMs;
    // A cleaner of old files spares only the one that is being written.
    const isCleaned = listed?.isEmpty && change.name !== parts.at(-1)!.name;
    if ((isOwn || isCleaned) && changes.every(({ state }) => state === 'deleted'))
      return { kind: 'incomplete', reason };
    return { kind: parts.at(-1)!.isDeleted ? 'deleted' : 'displaced', reason };
  }

  private stateOf(part: Part, store: ManifestStore): PartState {
    const { disk, writer } = this;
    const path = store.path(part.name);
    if (part.fd !== undefined && disk.linkCount(part.fd) === 0) {
      part.isDeleted = true;
      this.close(part);
    }
    if (!disk.isFile(path)) return part.isDeleted ? 'deleted' : 'moved';
    if (part.isDeleted) return 'replaced';
    if (part !== this.parts.at(-1) || !writer.isOpen || disk.sizeOf(path) === writer.incrSize)
      return 'in place';
    if (disk.size(writer.fd) !== writer.incrSize) return 'overwritten';
    // A network volume may report an old size for the path.
    return disk.fileId?.(path) === disk.fileId?.(writer.fd) ? 'in place' : 'replaced';
  }

  private open(store: ManifestStore, name: string): Part {
    const part: Part = { name, fd: undefined, isDeleted: false };
    try {
      part.fd = this.disk.open(store.path(name), 'read');
      // Some file systems report no links for any file.
      if (this.disk.linkCount(part.fd) === 0) this.close(part);
    } catch (error) {
      // A rewrite in a new directory begins with a manifest that names the old one's files.
      part.isDeleted = (error as NodeJS.ErrnoException).code === 'ENOENT';
    }
    return part;
  }

  private close(part: Part): void {
    if (part.fd !== undefined) this.disk.close(part.fd);
    part.fd = undefined;
  }
}

function namesOf(files: readonly { readonly name: string }[]): string {
  return files.map(({ name }) => name).join('/');
}
