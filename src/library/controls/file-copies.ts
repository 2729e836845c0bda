/** Copies data files to new names. A copy gets its name when it is complete, and replaces nothing. */
import { chmodSync, constants, copyFileSync, existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Manifest, manifestName } from '../../persistence/aof/manifest.js';
import type { ManifestStore } from '../../persistence/aof/manifest-store.js';
import { SUMS_SUFFIX } from '../../persistence/aof/sums-file.js';
import { nodeDisk } from '../../persistence/disk.js';
import { withoutOthers } from '../../persistence/new-file.js';

const OWNER_MODE = 0o600;

export class FileCopies {
  private readonly paths: string[] = [];

  add(from: string, to: string): void {
    if (existsSync(to)) throw new Error(`Can't copy ${from} to ${to}. Move that file away.`);
    const temporary = join(dirname(to), `temp-copy-${process.pid}`);
    try {
      copyFileSync(from, temporary, constants.COPYFILE_FICLONE);
      chmodSync(temporary, withoutOthers(statSync(from).mode) | OWNER_MODE);
      const fd = nodeDisk.open(temporary, 'repair');
      try {
        nodeDisk.sync(fd);
      } finally {
        nodeDisk.close(fd);
      }
      nodeDisk.rename(temporary, to);
    } finally {
      nodeDisk.remove(temporary);
    }
    this.paths.push(to);
    nodeDisk.syncFolder(dirname(to));
  }

  /** @param to has no manifest yet */
  addAof(from: ManifestStore, to: ManifestStore): void {
    const manifest = from.load();
    // This refuses a truncated manifest.
    from.reportOrphans(manifest, () => {});
    to.makeFolder();
    const parts = manifest.parts.map((part) => {
      const name = to.filename + part.name.replace(from.filename, '');
      const sums = from.path(part.name + SUMS_SUFFIX);
      if (existsSync(sums)) this.add(sums, to.path(name + SUMS_SUFFIX));
      this.add(from.path(part.name), to.path(name));
      return { ...part, name };
    });
    if (existsSync(from.distrustMark)) this.add(from.distrustMark, to.distrustMark);
    this.paths.push(to.path(manifestName(to.filename)));
    to.store(Manifest.of(parts));
  }

  remove(): void {
    for (const path of this.paths.splice(0).reverse()) nodeDisk.remove(path);
  }
}
