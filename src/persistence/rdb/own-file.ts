/**
 * Remembers which RDB file the server has found at its start, or saved since. A save overwrites only
 * that one, and keeps any other as a side copy (formats/rdb/replace-file.ts).
 */
import { join } from 'node:path';
import type { Disk } from '../../formats/disk.js';
import {
  foreignCopyOf,
  type KnownFiles,
  type Replacement,
} from '../../formats/rdb/replace-file.js';
import { trySystem } from '../../platform/try-system.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';

export class OwnRdbFile {
  /** Undefined if the server loads no files, or no other process can see its disk. */
  stamp: string | undefined = undefined;
  private earlierCopy = '';

  constructor(
    private readonly config: Config,
    private readonly disk: Disk,
    private readonly log: Log,
  ) {
    config.onChange(['dir', 'dbfilename'], () => {
      if (this.stamp !== undefined) this.adopt();
      return undefined;
    });
  }

  get path(): string {
    const { dbfilename, dir } = this.config.values;
    // As in Redis, the empty name is a file that never exists. `join` would make it the directory.
    return dbfilename && join(dir, dbfilename);
  }

  get known(): KnownFiles | undefined {
    const { earlierCopy, stamp } = this;
    return stamp === undefined ? undefined : { own: stamp, earlierCopy };
  }

  /** Takes the present file as the server's own. If it cannot be examined, its load reports that. */
  adopt(): void {
    const paths = [this.path, foreignCopyOf(this.path)];
    [this.stamp, this.earlierCopy = ''] =
      trySystem(() => paths.map((path) => this.disk.stampOf?.(path))) ?? [];
  }

  replaced(replacement: Replacement | undefined): void {
    if (replacement === undefined) return;
    this.stamp = replacement.stamp;
    if (replacement.warning !== undefined) this.log.warning(replacement.warning);
  }
}
