/**
 * A directory of earlier data files. Each subdirectory is a generation, and is laid out like `dir`:
 *
 *     dump.rdb.kept/
 *       0007-20261121T101500Z-flushall-52000-keys/{dump.rdb, appendonlydir/…}
 *       temp/      being built or deleted
 *
 * A generation gets its name after all of it has been fsynced, and loses it before any of it is deleted.
 * Its name holds all that is known about it, so an operator can delete it at any time.
 * A hard link changes when someone copies a backup over the original, but a copy blocks the server.
 * So only small files are copied, if the disk has room.
 */
import { lstatSync, mkdirSync, realpathSync, rmSync, statfsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { trySystem } from '../platform/try-system.js';
import type { Disk } from './disk.js';
import { copyFile, tryLink } from './file-copy.js';
import { withoutOthers } from './new-file.js';

const GENERATIONS_MAX = 4;
const DAY_MS = 24 * 60 * 60 * 1000;
const NAME = /^(\d+)-(\d{8}T\d{6}Z)-(?:startup|[a-z]+-(\d+)-keys)$/;
/** The rest of the free space is for the next save, rewrite or full sync. */
const COPIED_SHARE_MAX = 0.25;
const COPIED_MAX_BYTES = 16 * 1024 * 1024;
const OWNER_MODE = 0o700;

/** Why files are kept. At startup, the number of keys is not known. */
export type Occasion = 'startup' | `${'flushall' | 'flushdb' | 'sync'}-${number}-keys`;

export interface KeptFile {
  /** Relative to `dir`. */
  readonly path: string;
  /** Whether it is copied even where a hard link is possible. */
  readonly needsCopy: boolean;
}

/** All methods throw the file system's errors. */
export class Generations {
  readonly folder: string;
  private readonly temporary: string;

  constructor(
    private readonly disk: Disk,
    private readonly dir: string,
    dbfilename: string,
  ) {
    this.folder = join(dir, `${dbfilename}.kept`);
    this.temporary = join(this.folder, 'temp');
  }

  /** @returns the path of the new generation */
  add(files: readonly KeptFile[], occasion: Occasion, nowMs: number): string {
    const { dir, disk, folder, temporary } = this;
    const subfolders = new Set(['.', ...files.map(({ path }) => dirname(path))]);
    disk.makeFolder(folder);
    const number = String((this.list().at(-1)?.number ?? 0) + 1).padStart(4, '0');
    const generation = join(folder, `${number}-${timestamp(nowMs)}-${occasion}`);
    this.removeTemporary();
    try {
      for (const name of subfolders)
        mkdirSync(
          join(temporary, name),
          withoutOthers(statSync(join(dir, name)).mode) | OWNER_MODE,
        );
      const hasRoom = this.hasRoomFor(files);
      for (const { needsCopy, path } of files) {
        const [named, to] = [join(dir, path), join(temporary, path)];
        // After a lazy unmount, `dir` leads through /proc, and has no real path.
        const from = lstatSync(named).isSymbolicLink() ? realpathSync(named) : named;
        const isCheap = hasRoom && statSync(from).size <= COPIED_MAX_BYTES;
        if (needsCopy || isCheap || !tryLink(from, to)) copyFile(disk, from, to);
      }
      for (const name of subfolders) disk.syncFolder(join(temporary, name));
      disk.rename(temporary, generation);
    } finally {
      this.removeTemporary();
    }
    try {
      disk.syncFolder(folder);
      disk.syncFolder(dir);
    } catch (error) {
      this.remove(generation);
      throw error;
    }
    return generation;
  }

  /**
   * Deletes generations beyond the limit. An accident tends to repeat itself, with a few new keys in
   * between, so the newest generations are not always the valuable ones.
   */
  prune(nowMs: number): void {
    const all = this.list();
    const dayAgo = timestamp(nowMs - DAY_MS);
    const byValue = new Set([
      all.at(-1),
      all.find(({ time }) => time >= dayAgo),
      [...all].sort((a, b) => b.keys - a.keys)[0],
      all.findLast(({ name }) => name.endsWith('startup')),
      ...[...all].reverse(),
    ]);
    for (const { name } of [...byValue].filter((each) => each !== undefined).slice(GENERATIONS_MAX))
      this.remove(join(this.folder, name));
  }

  /** Oldest first. */
  private list(): { name: string; number: number; time: string; keys: number }[] {
    const found = this.disk.list(this.folder).flatMap((name) => {
      const [, number, time, keys = 0] = NAME.exec(name) ?? [];
      return time === undefined ? [] : { name, number: Number(number), time, keys: Number(keys) };
    });
    return found.sort((a, b) => a.number - b.number);
  }

  private hasRoomFor(files: readonly KeptFile[]): boolean {
    const bytes = files.reduce((sum, { path }) => sum + statSync(join(this.dir, path)).size, 0);
    const space = trySystem(() => statfsSync(this.folder));
    return space === undefined || bytes <= COPIED_SHARE_MAX * space.bavail * space.bsize;
  }

  private remove(generation: string): void {
    this.disk.rename(generation, this.temporary);
    this.disk.syncFolder(this.folder);
    this.removeTemporary();
  }

  private removeTemporary(): void {
    rmSync(this.temporary, { force: true, recursive: true });
  }
}

/** Such as 20261121T101500Z. */
function timestamp(ms: number): string {
  return new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '');
}
