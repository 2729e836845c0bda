/**
 * Notices when the files of the open AOF are deleted or replaced. Writes to such a file still succeed,
 * but no restart would find them.
 *
 * Once a second the files are looked up in the thread pool. Only if that finds a difference twice in a
 * row are they inspected on the event loop, so whoever is moving files has a second to finish.
 */
import { basename } from 'node:path';
import type { AofFault } from '../../../persistence/aof/health.js';
import { readManifest } from '../../../persistence/aof/manifest-store.js';
import type { AofWriter } from '../../../persistence/aof/writer.js';
import type { Disk } from '../../../persistence/disk.js';

const CHECKS_BEFORE_INSPECTION = 2;

export interface WatchedFiles {
  /** The manifest and the files that it names. The last is being appended to. */
  readonly paths: readonly string[];
  /** The `fileId` of the last one when it was opened. */
  readonly id: string | undefined;
}

export class AofFileWatch {
  /** Undefined while there is no AOF. */
  watched: WatchedFiles | undefined = undefined;
  private isChecking = false;
  private differences = 0;

  constructor(
    private readonly disk: Disk,
    private readonly aof: {
      readonly folder: { readonly isStoring: boolean };
      readonly writer: AofWriter;
    },
  ) {}

  check(): void {
    if (this.watched === undefined || this.isChecking) return;
    const { id, paths } = this.watched;
    const size = this.aof.writer.incrSize;
    const checkFrom = (i: number): void =>
      this.disk.statLater(paths[i]!, (stat) => {
        if (stat !== undefined && i < paths.length - 1) return checkFrom(i + 1);
        const isIntact = stat !== undefined && stat.id === id && stat.size >= size;
        this.differences = isIntact ? 0 : this.differences + 1;
        this.isChecking = false;
        if (this.differences >= CHECKS_BEFORE_INSPECTION) this.inspect();
      });
    this.isChecking = true;
    checkFrom(0);
  }

  /** Checks the files at once, unless the server itself is replacing them. */
  inspect(): void {
    if (this.aof.folder.isStoring) return;
    const fault = this.watched && this.findFault(this.watched);
    if (fault !== undefined) this.aof.writer.fail(...fault);
  }

  private findFault({ paths }: WatchedFiles): [AofFault, string] | undefined {
    const { disk } = this;
    const last = paths.at(-1)!;
    try {
      const missing = paths.find((path) => !disk.isFile(path));
      if (missing !== undefined) {
        if (this.namesOtherFiles(paths)) return ['replaced', 'The manifest has been replaced'];
        return ['distrusted', `${basename(missing)} has been deleted`];
      }
      const id = disk.fileId?.(this.aof.writer.fd);
      const isOther = id !== undefined && (disk.fileId?.(last) ?? id) !== id;
      if (!isOther && disk.sizeOf(last) >= this.aof.writer.incrSize) return undefined;
      return ['replaced', `${basename(last)} has been ${isOther ? 'replaced' : 'shortened'}`];
    } catch {
      // A failed lookup proves nothing about the files.
      return undefined;
    }
  }

  private namesOtherFiles([path, ...files]: readonly string[]): boolean {
    if (!this.disk.isFile(path!)) return false;
    const manifest = readManifest(this.disk, path!);
    const names = files.map((file) => basename(file));
    return 'parts' in manifest && !names.includes(manifest.parts[0]?.name ?? '');
  }
}
