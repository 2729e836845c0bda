/**
 * A disk in memory that knows what a power failure would leave of it: the base of disks for tests.
 *
 *     names   what programs find        content   what they read
 *       │ syncFolder                     │ sync
 *       v                                v
 *     saved   … after a power failure   synced    … after a power failure
 *
 * What was not synced may be there all the same: the first of the changed names, and a beginning of the
 * new bytes. How much of it is for `crash` to say.
 */
import { dirname } from 'node:path';
import type { Disk, Done, OpenMode } from '../../src/persistence/disk.js';
import { MemoryFile } from './memory-file.js';

/** A name that leads to another file than before, or to none. */
interface NameChange {
  readonly path: string;
  readonly file: MemoryFile | undefined;
  /** The name that the file had until then: it loses it at the same moment. */
  readonly from?: string;
}

interface OpenFile {
  readonly path: string;
  readonly file: MemoryFile;
}

export abstract class MemoryDisk implements Disk {
  private names = new Map<string, MemoryFile>();
  private readonly savedNames = new Map<string, MemoryFile>();
  /** What has changed since in `names`, in its order, and how much ever has. */
  private changes: (NameChange & { readonly order: number })[] = [];
  private changeCount = 0;
  private readonly folders = new Set<string>(['/']);
  private readonly opened = new Map<number, OpenFile>();
  private nextFd = 3;

  // ---- for those who have a disk of their own

  /** Called before each operation; what it throws is what the operation throws. */
  protected abstract begin(operation: string, path: string): void;

  /** @returns how many of `len` bytes a write takes */
  protected abstract room(len: number): number;

  /** Has a sync end some time: calls `sync`, and then `done`. */
  protected abstract later(operation: string, path: string, sync: () => void, done: Done): void;

  // ---- for tests

  /**
   * The machine has lost its power.
   * @param kept how many there are of so many changes or bytes that were not synced
   */
  crash(kept: (count: number) => number = () => 0): void {
    const changes = this.changes.splice(0);
    for (const change of changes.slice(0, kept(changes.length))) apply(this.savedNames, change);
    this.names = new Map(this.savedNames);
    for (const file of new Set(this.names.values())) file.crash(kept);
    this.closeAll();
  }

  /** The process that had files open is gone. */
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
    this.begin('sync', path);
    file.sync();
  }

  syncLater(fd: number, done: Done): void {
    const { path, file } = this.at(fd);
    const { size } = file;
    this.later('sync', path, () => file.sync(size), done);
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
    if (this.names.has(path)) this.change({ path, file: undefined });
  }

  removeLater(path: string, done: Done): void {
    this.remove(path);
    done(null);
  }

  private change(change: NameChange): void {
    apply(this.names, change);
    this.changes.push({ ...change, order: this.changeCount++ });
  }

  /** Has the first `count` changes last, as far as they are in this folder. */
  private saveFolder(folder: string, count: number): void {
    let waiting: typeof this.changes = [];
    for (const change of this.changes) {
      if (change.order < count && dirname(change.path) === folder) {
        apply(this.savedNames, change);
        // A name that it has lost, in another folder, does not come back.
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

/** An error as Node throws it. */
export function failure(code: string): Error {
  return Object.assign(new Error(code), { code });
}
