/**
 * An in-memory disk that models power failure: the base class of test disks.
 *
 *     names   visible directory entries   content   visible file data
 *       │ syncFolder                       │ sync
 *       v                                  v
 *     saved   … after a power failure     synced    … after a power failure
 *
 * Unsynced changes may also survive: a prefix of the directory changes and a prefix of the new
 * bytes, which zeros may follow. The argument of `crash` decides how much.
 */
import { dirname } from 'node:path';
import type { Disk, Done, FileStat, OpenMode } from '../../src/formats/disk.js';
import { MemoryFile } from './memory-file.js';

/** A directory entry that was created, replaced or removed. */
interface NameChange {
  readonly path: string;
  readonly file: MemoryFile | undefined;
  /** For a rename: the old name, which is removed atomically. */
  readonly from?: string;
}

interface OpenFile {
  readonly path: string;
  readonly file: MemoryFile;
}

export abstract class MemoryDisk implements Disk {
  private names = new Map<string, MemoryFile>();
  private readonly savedNames = new Map<string, MemoryFile>();
  /** Unsynced changes to `names`, in order. `changeCount` counts all changes ever made. */
  private changes: (NameChange & { readonly order: number })[] = [];
  private changeCount = 0;
  private readonly folders = new Set<string>(['/']);
  private readonly opened = new Map<number, OpenFile>();
  private nextFd = 3;

  // ---- for subclasses

  /** Called before each operation. Throwing here makes the operation fail. */
  protected abstract begin(operation: string, path: string): void;

  /** @returns how many of `len` bytes a write accepts */
  protected abstract room(len: number): number;

  /** Schedules an asynchronous sync: calls `sync`, then `done`. */
  protected abstract later(operation: string, path: string, sync: () => void, done: Done): void;

  // ---- for tests

  /**
   * Simulates a power failure.
   * @param kept given a number of unsynced changes or bytes, returns how many survive
   */
  crash(kept: (count: number) => number = () => 0): void {
    const changes = this.changes.splice(0);
    for (const change of changes.slice(0, kept(changes.length))) apply(this.savedNames, change);
    this.names = new Map(this.savedNames);
    for (const file of new Set(this.names.values())) file.crash(kept);
    this.closeAll();
  }

  /** Closes all files, as when the process exits. */
  closeAll(): void {
    this.opened.clear();
  }

  put(path: string, content: Uint8Array | string): void {
    const file = new MemoryFile();
    const bytes = Buffer.from(content);
    file.write(bytes, 0, bytes.length, 0);
    file.sync();
    this.names.set(path, file);
    this.savedNames.set(path, file);
  }

  /** Deletes a file behind the server's back. */
  delete(path: string): void {
    if (this.names.has(path)) this.change({ path, file: undefined });
  }

  get(path: string): Buffer | undefined {
    return this.names.get(path)?.content;
  }

  text(path: string): string | undefined {
    return this.get(path)?.toString('latin1');
  }

  synced(path: string): Buffer | undefined {
    return this.names.get(path)?.synced;
  }

  paths(): string[] {
    return [...this.names.keys()].sort();
  }

  isOpen(fd: number): boolean {
    return this.opened.has(fd);
  }

  // ---- Disk

  makeFolder(path: string): void {
    this.begin('mkdir', path);
    this.folders.add(path);
  }

  isFolder(path: string): boolean {
    return this.folders.has(path);
  }

  list(path: string): string[] {
    this.begin('list', path);
    const before = `${path}/`;
    return this.paths()
      .filter((name) => name.startsWith(before))
      .map((name) => name.slice(before.length));
  }

  isFile(path: string): boolean {
    return this.names.has(path);
  }

  sizeOf(path: string): number {
    this.begin('stat', path);
    return this.find(path).size;
  }

  statLater(path: string, done: (stat: FileStat | undefined) => void): void {
    const file = this.names.get(path);
    done(file && { id: undefined, size: file.size, changedMs: 0 });
  }

  changedMs(_path: string): number {
    return 0;
  }

  touch(path: string): void {
    this.begin('touch', path);
  }

  open(path: string, mode: OpenMode): number {
    this.begin('open', path);
    const writes = mode !== 'read' && mode !== 'repair';
    if (writes && !this.names.has(path)) this.change({ path, file: new MemoryFile() });
    const file = this.find(path);
    if (mode === 'fresh' || mode === 'whole') file.truncate(0);
    const fd = this.nextFd++;
    this.opened.set(fd, { path, file });
    return fd;
  }

  size(fd: number): number {
    return this.at(fd).file.size;
  }

  linkCount(fd: number): number {
    return Number([...this.names.values()].includes(this.at(fd).file));
  }

  read(fd: number, buf: Uint8Array, off: number, len: number, position: number): number {
    const { path, file } = this.at(fd);
    this.begin('read', path);
    return file.content.copy(buf, off, position, position + len);
  }

  write(fd: number, buf: Uint8Array, off: number, len: number): number {
    return this.writeAt(fd, buf, off, len, this.at(fd).file.size);
  }

  writeAt(fd: number, buf: Uint8Array, off: number, len: number, position: number): number {
    const { path, file } = this.at(fd);
    this.begin('write', path);
    const taken = this.room(len);
    file.write(buf, off, taken, position);
    return taken;
  }

  truncate(fd: number, size: number): void {
    const { path, file } = this.at(fd);
    this.begin('truncate', path);
    file.truncate(size);
  }

  sync(fd: number): void {
    const { path, file } = this.at(fd);
    try {
      this.begin('sync', path);
    } catch (error) {
      file.failSync();
      throw error;
    }
    file.sync();
  }

  syncLater(fd: number, done: Done): void {
    const { path, file } = this.at(fd);
    const { size } = file;
    this.later(
      'sync',
      path,
      () => file.sync(size),
      (error) => {
        if (error !== null) file.failSync();
        done(error);
      },
    );
  }

  close(fd: number): void {
    this.begin('close', this.at(fd).path);
    this.opened.delete(fd);
  }

  rename(from: string, to: string): void {
    this.begin('rename', to);
    const file = this.find(from);
    this.change({ path: to, file, from });
  }

  syncFolder(path: string): void {
    this.begin('syncFolder', path);
    this.saveFolder(path, this.changeCount);
  }

  syncFolderLater(path: string, done: Done): void {
    const { changeCount } = this;
    this.later('syncFolder', path, () => this.saveFolder(path, changeCount), done);
  }

  remove(path: string): void {
    this.begin('remove', path);
    this.delete(path);
  }

  removeLater(path: string, done: Done): void {
    this.remove(path);
    done(null);
  }

  private change(change: NameChange): void {
    apply(this.names, change);
    this.changes.push({ ...change, order: this.changeCount++ });
  }

  /** Makes the first `count` changes durable, if they are in this folder. */
  private saveFolder(folder: string, count: number): void {
    let waiting: typeof this.changes = [];
    for (const change of this.changes) {
      if (change.order < count && dirname(change.path) === folder) {
        apply(this.savedNames, change);
        // A renamed file's old name in another folder must not reappear.
        waiting = waiting.filter(({ path }) => path !== change.from);
      } else waiting.push(change);
    }
    this.changes = waiting;
  }

  private find(path: string): MemoryFile {
    const file = this.names.get(path);
    if (file === undefined) throw failure('ENOENT');
    return file;
  }

  private at(fd: number): OpenFile {
    const file = this.opened.get(fd);
    if (file === undefined) throw failure('EBADF');
    return file;
  }
}

function apply(names: Map<string, MemoryFile>, { path, file, from }: NameChange): void {
  if (file === undefined) names.delete(path);
  else names.set(path, file);
  if (from !== undefined) names.delete(from);
}

/** A system error in the form that Node.js throws. */
export function failure(code: string): Error {
  return Object.assign(new Error(code), { code });
}
