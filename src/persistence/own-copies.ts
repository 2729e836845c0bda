/**
 * Measures the copies of the data that respd has left in `dir`, and tells the operator of a full
 * disk about them. It deletes only side copies (side-copies.ts).
 */
import { join } from 'node:path';
import type { Disk } from '../formats/disk.js';
import { LogThrottle } from '../platform/log-throttle.js';
import { dateNow } from '../platform/timers.js';
import { trySystem } from '../platform/try-system.js';
import type { Config } from '../server/api/config.js';
import type { Log } from '../server/api/log.js';
import type { ServerLog } from '../server/log/log.js';
import { type OwnCopies, ownCopiesText } from '../text/own-copies.js';
import type { SideCopy } from '../text/side-copies.js';
import { namesFullDisk } from '../text/system-error.js';
import { rescueNames } from './aof/rescue.js';
import { SideCopies } from './side-copies.js';

/** A generation has the AOF's directory in it. The limit also ends a loop of symbolic links. */
const DEPTH_MAX = 3;

export interface DiskCopiesParts {
  readonly config: Config;
  readonly disk: Disk;
  readonly log: Log;
  /** The rescue directory that the AOF is being written to, if any. */
  activeRescue(): string | undefined;
}

export class DiskCopies {
  /** The time of files is the machine's, even if the server has a manual clock. */
  private readonly startedMs = dateNow();

  readonly side: SideCopies;

  constructor(private readonly parts: DiskCopiesParts) {
    const freedBytes = (name: string) => this.counter()(name);
    this.side = new SideCopies({ ...parts, freedBytes });
  }

  measure(): OwnCopies {
    const { config, disk } = this.parts;
    const { appenddirname, backupdirname, dbfilename } = config.values;
    const leftovers = [...this.leftoversIn('.'), ...this.leftoversIn(appenddirname)];
    const temp = this.bytesOf(leftovers, new Set());
    const bytesOf = this.counter();
    return {
      kept: bytesOf(`${dbfilename}.kept`),
      rescue: bytesOf(...rescueNames(disk, config.values)),
      backup: bytesOf(backupdirname),
      temp,
    };
  }

  /** The size of each side copy that exists. */
  measureSide(): [SideCopy, number][] {
    const { side } = this;
    return side.list().map((kind) => [kind, this.bytesOf([side.nameOf(kind)], new Set())]);
  }

  /** A file with several hard links counts once, and not at all if the server still uses it. */
  private counter(): (...paths: string[]) => number {
    const { activeRescue, config } = this.parts;
    const { appenddirname, dbfilename } = config.values;
    const seen = new Set<string>();
    this.bytesOf([dbfilename, appenddirname, activeRescue() ?? appenddirname], seen);
    return (...paths) => this.bytesOf(paths, seen);
  }

  /** @param seen the IDs of files that do not count. The others are added to it. */
  private bytesOf(paths: readonly string[], seen: Set<string>): number {
    const { config, disk } = this.parts;
    let bytes = 0;
    for (const file of paths.flatMap((path) => this.filesIn(join(config.values.dir, path)))) {
      const id = disk.fileId?.(file) ?? file;
      if (!seen.has(id)) bytes += trySystem(() => disk.sizeOf(file)) ?? 0;
      seen.add(id);
    }
    return bytes;
  }

  private filesIn(path: string, depth = 0): string[] {
    const { disk } = this.parts;
    const files = trySystem(() => {
      if (disk.isFile(path)) return [path];
      if (depth === DEPTH_MAX) return [];
      return disk.list(path).flatMap((name) => this.filesIn(join(path, name), depth + 1));
    });
    return files ?? [];
  }

  private leftoversIn(folder: string): string[] {
    const { config, disk } = this.parts;
    const path = join(config.values.dir, folder);
    const leftovers = trySystem(() =>
      disk
        .list(path)
        .filter((name) => name.startsWith('temp-'))
        .filter((name) => disk.changedMs(join(path, name)) < this.startedMs)
        .map((name) => join(folder, name)),
    );
    return leftovers ?? [];
  }

  /**
   * A server log that acts on a warning about a full disk. It deletes a side copy, so that the next attempt
   * may succeed. If there is none, it logs the size of the other copies, at most once a minute.
   * Such warnings have many sources, including the snapshot worker, but they all name the system's error.
   */
  watching(log: ServerLog): ServerLog {
    const throttle = new LogThrottle();
    const warning = (message: string) => {
      log.warning(message);
      if (!namesFullDisk(message) || this.side.makeRoom(message) || !throttle.allows()) return;
      const text = ownCopiesText(this.measure(), (name) => this.parts.config.values[name]);
      if (text !== undefined) log.warning(`The disk is full. ${text.join(' ')}`);
    };
    return Object.create(log, { warning: { value: warning } }) as ServerLog;
  }
}
