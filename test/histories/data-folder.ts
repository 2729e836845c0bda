/**
 * A server's `dir`, and what an operator does to its files. Backups and moved files go into
 * subfolders of it, as NAME/aof and NAME/dump.rdb. An operation on a missing file does nothing.
 */
import * as fs from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { trySystem } from '../../src/platform/try-system.js';
import { SIDE_COPIES } from '../../src/text/side-copies.js';

export const AOF_FILES = ['manifest', 'base', 'incr'] as const;
export const SIDE_FILES = ['manifest.sums', 'base.sums', 'incr.sums', 'lock'] as const;
export type Part = (typeof AOF_FILES | typeof SIDE_FILES)[number] | 'AOF folder' | 'RDB file';

/** `cp` writes into the present file, and `rsync` renames a new file over it. */
export type Transfer = 'cp' | 'rsync' | 'mv';

const AOF_NAME = /^\w+\.aof\.(?:\d+\.)?([a-z]+)(?:\.aof|\.rdb)?(\.sums)?$/;
const partOf = (path: string) => AOF_NAME.exec(basename(path))?.slice(1).join('');

export class DataFolder {
  /** The folders that have received files which the running server may still have open. */
  private readonly movedOpen = new Set<string>();
  private namesAtStart: string[] = [];
  private readonly stamps = new Map<string, string | undefined>();

  /** @param options the present configuration */
  constructor(
    readonly dir: string,
    private readonly options: Readonly<Record<string, string>>,
  ) {}

  get manifest(): string {
    return join(this.pathOf('AOF folder'), `${this.options.appendfilename}.manifest`);
  }

  /** A new server has no claim to what the last one had open, or has rescued. */
  beforeStart(): void {
    this.movedOpen.clear();
    this.namesAtStart = fs.readdirSync(this.dir);
  }

  /** @param backup its name, or undefined for the configured place */
  find(part: Part, backup?: string): string[] {
    const path = this.pathOf(part, backup);
    if (!fs.existsSync(path)) return [];
    if (part === 'AOF folder' || part === 'RDB file') return [path];
    return filesIn(path).filter((file) => partOf(file) === part);
  }

  transfer(how: Transfer, part: Part, { from, to }: { from?: string; to?: string }): void {
    for (const found of this.find(part, from)) {
      for (const source of how === 'mv' ? [found] : filesIn(found)) {
        const target = join(this.pathOf(part, to), relative(this.pathOf(part, from), source));
        for (const file of filesIn(target)) this.stamps.delete(file);
        if (how === 'mv') for (const file of filesIn(source)) this.stamps.delete(file);
        transferOne(how, source, target);
      }
    }
    if (how === 'mv' && to !== undefined) this.movedOpen.add(this.pathOf(part, to));
  }

  delete(part: Part): void {
    for (const path of this.find(part)) {
      for (const file of filesIn(path)) this.stamps.delete(file);
      fs.rmSync(path, { recursive: true, force: true, maxRetries: 3 });
    }
  }

  /** A cleaner of old files spares only what is being written to. */
  cleanByAge(): void {
    for (const part of ['manifest', 'manifest.sums', 'base', 'base.sums', 'RDB file'] as const)
      this.delete(part);
  }

  /** As `chown -R` does, this changes each file's ctime and nothing else. */
  chown(): void {
    for (const file of filesIn(this.dir)) {
      const stat = fs.statSync(file, { throwIfNoEntry: false });
      if (stat) trySystem(() => fs.chownSync(file, stat.uid, stat.gid));
    }
  }

  /** Moves `dir` as `mv` does across disks, and leaves a link. */
  moveAndLink(name: string): void {
    const [from, to] = [fs.realpathSync(this.dir), join(dirname(this.dir), name)];
    fs.mkdirSync(to);
    for (const file of filesIn(from)) transferOne('cp', file, join(to, relative(from, file)));
    for (const path of [from, this.dir])
      fs.rmSync(path, { recursive: true, force: true, maxRetries: 3 });
    fs.symlinkSync(to, this.dir);
    this.stamps.clear();
  }

  /** Leaves copies beside the files, under names that resemble theirs. */
  duplicate(name: string): void {
    for (const file of this.find('RDB file')) transferOne('cp', file, `${file}-${name}.rdb`);
    for (const file of AOF_FILES.flatMap((part) => this.find(part))) {
      transferOne('cp', file, `${file}.${name}`);
    }
  }

  /** Truncates the last incr file this many bytes after the start of its last command. */
  cutLastCommand(keptBytes: number): void {
    if (!fs.existsSync(this.manifest)) return;
    const last = fs
      .readFileSync(this.manifest, 'utf8')
      .match(/\S+\.incr\.aof/g)
      ?.at(-1);
    for (const file of this.find('incr').filter((path) => basename(path) === last)) {
      const start = fs.readFileSync(file).lastIndexOf('\n*') + 1;
      if (start > 0) fs.truncateSync(file, start + keptBytes);
    }
  }

  /** The files that are not the server's, yet were written or deleted since the last call. */
  takeHarmed(): string[] {
    const harmed = [...this.stamps].filter(([file, before]) => {
      const now = stampOf(file);
      const isPruned = now === undefined && file.includes('.kept/');
      return now !== before && !isPruned && !this.belongsToServer(file);
    });
    this.stamps.clear();
    for (const file of filesIn(this.dir)) {
      if (!this.belongsToServer(file)) this.stamps.set(file, stampOf(file));
    }
    return harmed.map(([file]) => relative(this.dir, file));
  }

  private belongsToServer(file: string): boolean {
    const [folder, name, part] = [dirname(file), basename(file), partOf(file)];
    if (file === this.pathOf('RDB file') || name.startsWith('temp-')) return true;
    // The next side copy replaces this one, and a hard link changes with its original.
    const [topName] = relative(this.dir, file).split(sep);
    if (Object.values(SIDE_COPIES).some(({ suffix }) => topName.endsWith(suffix))) return true;
    if (part === undefined) return false;
    const parent = basename(folder);
    if (parent.startsWith('rescue-')) return !this.namesAtStart.includes(parent);
    if (this.movedOpen.has(folder)) return /incr|lock/.test(part);
    return folder === this.pathOf('AOF folder') && name.startsWith(this.options.appendfilename);
  }

  private pathOf(part: Part, backup?: string): string {
    const isRdb = part === 'RDB file';
    if (backup !== undefined) return join(this.dir, backup, isRdb ? 'dump.rdb' : 'aof');
    return join(this.dir, isRdb ? this.options.dbfilename : this.options.appenddirname);
  }
}

function transferOne(how: Transfer, source: string, target: string): void {
  fs.mkdirSync(dirname(target), { recursive: true });
  try {
    if (how === 'mv') {
      fs.rmSync(target, { recursive: true, force: true });
      fs.renameSync(source, target);
    } else {
      fs.writeFileSync(how === 'cp' ? target : `${target}~`, fs.readFileSync(source));
      if (how === 'rsync') fs.renameSync(`${target}~`, target);
    }
  } catch (error) {
    // A server deletes its old files in the background.
    if (fs.existsSync(source)) throw error;
  }
}

function filesIn(path: string): string[] {
  const stat = fs.statSync(path, { throwIfNoEntry: false });
  if (!stat?.isDirectory()) return stat ? [path] : [];
  return fs.readdirSync(path).flatMap((name) => filesIn(join(path, name)));
}

/** Changes with every write, and is far cheaper than reading each backup after each step. */
function stampOf(file: string): string | undefined {
  const stat = fs.statSync(file, { throwIfNoEntry: false });
  return stat && `${stat.ino} ${stat.size} ${stat.mtimeMs}`;
}
