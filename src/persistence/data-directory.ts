/**
 * Follows `dir` when it is renamed or moved. Redis gets that by making it the working directory, which
 * servers that share a process cannot do.
 *
 * The directory is held open, and each use of a path first checks that `dir` still names it. If not, its
 * new path comes from /proc on Linux, or from the working directory, which the program sets to `dir`.
 * `dir` is updated, and paths that were built earlier are translated. A deleted directory is not followed.
 * One that has no path, as after `umount -l`, is reached through /proc until `dir` names it again.
 *
 * On Linux the check reads a link in /proc, which never waits for the volume. Elsewhere it takes a `stat`.
 */

import { existsSync, openSync, readlinkSync, realpathSync } from 'node:fs';
import { sep } from 'node:path';
import type { Disk } from '../formats/disk.js';
import { closeFile } from '../formats/file-system.js';
import { trySystem } from '../platform/try-system.js';
import type { Log } from '../server/api/log.js';
import type { Config } from '../server/config/config.js';
import type { Cron } from '../server/cron.js';

interface Watched {
  path: string;
  /** The path at which a restart would look for it. */
  configuredPath: string;
  /** As from `linkOf`, while the directory was at `path`. */
  link: string | undefined;
  readonly fd: number;
  readonly id: string;
  /** Its path in /proc, while it has no other. */
  detached?: string | undefined;
}

export class DataDirectory {
  /** The server's disk, with paths that follow the directory if it is a real one. */
  readonly disk: Disk;
  private watched: Watched | undefined = undefined;
  private formerPaths: string[] = [];
  private isPolling = false;

  constructor(
    private readonly config: Config,
    private readonly log: Log,
    private readonly plain: Disk,
  ) {
    this.disk = plain.fileId
      ? translating(
          plain,
          (path) => this.locate(path),
          (path) => this.translate(path),
        )
      : plain;
  }

  /** Starts to follow the current `dir`, and later values of it. */
  open(): void {
    if (this.disk === this.plain) return;
    this.watch();
    this.config.onChange(['dir'], () => void this.watch());
  }

  close(): void {
    if (this.watched !== undefined) closeFile(this.watched.fd);
    this.watched = undefined;
  }

  /** On Linux, this also holds once another directory has taken its name. */
  get isDeleted(): boolean {
    const { config, disk, watched } = this;
    return isDeletedLink(watched && linkOf(watched.fd)) || !disk.isFolder(config.values.dir);
  }

  /** Whether it exists, but not at the path that the configuration has. */
  get isMoved(): boolean {
    const { watched } = this;
    if (watched === undefined) return false;
    const hasLeft = watched.path !== watched.configuredPath || watched.detached !== undefined;
    return hasLeft && this.plain.fileId!(watched.configuredPath) !== watched.id;
  }

  /** CONFIG REWRITE has stored the present `dir`. */
  recorded(): void {
    if (this.watched !== undefined) this.watched.configuredPath = this.watched.path;
  }

  /** Keeps `dir` current for code that does not use `disk`. */
  schedule(cron: Cron): void {
    cron.every(1000, () => this.poll());
  }

  private poll(): void {
    const { watched } = this;
    if (watched === undefined || this.isPolling) return;
    if (watched.link !== undefined) {
      this.follow();
      return;
    }
    this.isPolling = true;
    this.plain.statLater(watched.path, (stat) => {
      this.isPolling = false;
      if (stat?.id !== watched.id) this.follow();
    });
  }

  /** Updates `dir` if the directory has moved. */
  private follow(): void {
    const { config, watched } = this;
    if (watched?.path !== config.values.dir) return;
    watched.detached = undefined;
    const link = watched.link && linkOf(watched.fd);
    if (link !== undefined && link === watched.link) return;
    if (this.plain.fileId!(watched.path) === watched.id) return;
    const path = [`/proc/self/fd/${watched.fd}`, '.']
      .map(realPathOf)
      .find((candidate) => candidate !== undefined && this.plain.fileId!(candidate) === watched.id);
    if (path === undefined) {
      if (link !== undefined && !isDeletedLink(link))
        watched.detached = `${realPathOf('/proc/self')}/fd/${watched.fd}`;
      return;
    }
    this.log.notice(`The data directory ${watched.path} has been moved to ${path}.`);
    this.formerPaths = [...this.formerPaths.filter((former) => former !== path), watched.path];
    watched.path = path;
    watched.link = link;
    config.force('dir', path);
  }

  private watch(): void {
    const path = this.config.values.dir;
    if (this.watched?.path === path) return;
    this.close();
    this.formerPaths = [];
    try {
      const fd = openSync(path, 'r');
      this.watched = {
        path,
        configuredPath: path,
        link: linkOf(fd),
        fd,
        id: this.plain.fileId!(fd) ?? '',
      };
    } catch {
      // An unreadable directory is used by its path.
    }
  }

  private locate(path: string): string {
    this.follow();
    return this.translate(path);
  }

  /** Applies the moves that are already known. */
  private translate(path: string): string {
    const { dir } = this.config.values;
    const root = [...this.formerPaths, dir].findLast((each) => isInside(path, each));
    return root === undefined ? path : (this.watched?.detached ?? dir) + path.slice(root.length);
  }
}

/** The kernel's name for an open file; undefined without /proc. */
function linkOf(fd: number): string | undefined {
  return trySystem(() => readlinkSync(`/proc/self/fd/${fd}`));
}

function isDeletedLink(link: string | undefined): boolean {
  return link?.endsWith(' (deleted)') === true && !existsSync(link);
}

function realPathOf(path: string): string | undefined {
  return trySystem(() => realpathSync.native(path));
}

function isInside(path: string, folder: string): boolean {
  return path === folder || path.startsWith(folder + sep);
}

function translating(
  disk: Disk,
  locate: (path: string) => string,
  translate: (path: string) => string,
): Disk {
  return {
    ...disk,
    locate,
    makeFolder: (path) => disk.makeFolder(locate(path)),
    isFolder: (path) => disk.isFolder(locate(path)),
    list: (path) => disk.list(locate(path)),
    isFile: (path) => disk.isFile(locate(path)),
    sizeOf: (path) => disk.sizeOf(locate(path)),
    statLater: (path, done) => disk.statLater(translate(path), done),
    changedMs: (path) => disk.changedMs(locate(path)),
    modifiedMs: (path) => disk.modifiedMs!(locate(path)),
    stampOf: (path) => disk.stampOf!(locate(path)),
    touch: (path) => disk.touch(locate(path)),
    touchLater: (path) => disk.touchLater!(translate(path)),
    open: (path, mode, like) =>
      disk.open(locate(path), mode, typeof like === 'string' ? locate(like) : like),
    openLock: (path) => disk.openLock!(locate(path)),
    fileId: (file) => disk.fileId!(typeof file === 'string' ? locate(file) : file),
    rename: (from, to) => disk.rename(locate(from), locate(to)),
    syncFolder: (path) => disk.syncFolder(locate(path)),
    syncFolderLater: (path, done) => disk.syncFolderLater(locate(path), done),
    remove: (path) => disk.remove(locate(path)),
    removeIfEmpty: (path) => disk.removeIfEmpty!(locate(path)),
    removeLater: (path, done) => disk.removeLater(locate(path), done),
  };
}
