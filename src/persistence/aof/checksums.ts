/**
 * Holds the digests of the open AOF's files, and keeps their checksum files (sums-file.ts) up to date.
 *
 * An update costs as much as a small write to the AOF. A quiet server makes one after each write, and a
 * busy one after every so many, and on each cron run. A checksum file that cannot be written is logged,
 * but fails no write.
 */
import { type Digests, FileDigest } from '../../formats/aof/file-digest.js';
import { aofPartOf, type Manifest, manifestName } from '../../formats/aof/manifest.js';
import type { ManifestStore } from '../../formats/aof/manifest-store.js';
import { hasOwnChecksum, SUMS_SUFFIX, SumsWriter } from '../../formats/aof/sums-file.js';
import type { AofWriter } from '../../formats/aof/writer.js';
import type { Disk } from '../../formats/disk.js';
import { LogThrottle } from '../../platform/log-throttle.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { systemErrorText } from '../../text/system-error.js';

/** Between two cron runs, the first writes each get an update. Later ones share it. */
const PROMPT_WRITES = 16;
const WRITES_PER_UPDATE = 128;

export interface AofChecksumsParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly files: Disk;
  readonly log: Log;
}

export class AofChecksums {
  /** The combined digest of the files before the current one, if it is known. */
  earlierFiles: string | undefined = undefined;
  private digests: Digests = new Map();
  private current: SumsWriter | undefined = undefined;
  /** At startup, continuing this one saves reading its file again. */
  private lastStored: SumsWriter | undefined = undefined;
  /** The writes since the last cron run, and the file's size after the last one. */
  private writes = 0;
  private size = 0;
  private readonly throttle = new LogThrottle(() => this.parts.clock.monotonicNow());

  constructor(
    private readonly parts: AofChecksumsParts,
    private readonly writer: AofWriter,
  ) {}

  private get isOn(): boolean {
    return this.parts.config.values['aof-checksum'];
  }

  /** How many of the AOF's files differ from their checksums. */
  get suspectFiles(): number {
    return [...this.digests.values()].filter(({ isSuspect }) => isSuspect).length;
  }

  /** Takes a file that is fsynced. @param digest undefined if unknown */
  addFile(store: ManifestStore, name: string, digest: FileDigest | undefined): void {
    const { config, files } = this.parts;
    const path = store.path(name);
    if (digest === undefined) this.digests.delete(name);
    else this.digests.set(name, digest);
    if (digest?.isSuspect) return;
    this.attempt(path, () => {
      const isNeeded = this.isOn && !(config.values.rdbchecksum && hasOwnChecksum(files, path));
      const stored = isNeeded ? (digest ?? FileDigest.ofFile(files, path)) : undefined;
      if (stored === undefined) files.remove(path + SUMS_SUFFIX);
      else this.lastStored = SumsWriter.store(files, path, stored);
    });
  }

  /** Takes the manifest that is on disk. */
  addManifest(store: ManifestStore): void {
    this.addFile(store, manifestName(store.filename), undefined);
  }

  /** Follows the writer, whose file is now the last one of `manifest`, if it has one. */
  follow(store: ManifestStore, manifest: Manifest): void {
    const { parts } = manifest;
    const { digest } = this.writer;
    this.digests = new Map(
      [...this.digests].filter(([name]) => parts.some((file) => file.name === name)),
    );
    this.earlierFiles = FileDigest.combine(parts.slice(0, -1), this.digests);
    if (digest === this.current?.digest) return;
    this.close();
    if (digest === undefined) return;
    const { name } = manifest.lastIncr!;
    this.digests.set(name, digest);
    if (this.lastStored?.digest === digest) this.current = this.lastStored;
    else if (this.isOn && !digest.isSuspect)
      this.current = new SumsWriter(this.parts.files, store.path(name), digest);
    this.update();
  }

  /** Called after each flush of the writer. */
  flushed(): void {
    const { incrSize } = this.writer;
    if (incrSize === this.size) return;
    this.size = incrSize;
    if (++this.writes <= PROMPT_WRITES || this.writes % WRITES_PER_UPDATE === 0) this.update();
  }

  cron(aof: { readonly mayWrite: boolean }): void {
    this.writes = 0;
    if (this.current?.isBehind(this.writer.durableSize) && aof.mayWrite) this.update();
  }

  /** Makes the checksums cover all that has been written. */
  update(): void {
    const { current, writer } = this;
    // The digest may be ahead of the file while commands are buffered.
    if (current?.digest.size !== writer.incrSize || !writer.health.isOk) return;
    this.attempt(current.path, () => current.write(writer.durableSize));
  }

  close(): void {
    this.current?.close();
    this.current = undefined;
  }

  /** Deletes the checksums of files that `manifest` lacks, since new files may get their names. */
  sweep(store: ManifestStore, manifest: Manifest): void {
    const { files } = this.parts;
    const { filename, folder } = store;
    const kept = new Set([...manifest.parts, ...manifest.history].map(({ name }) => name));
    this.attempt(folder, () => {
      for (const entry of files.isFolder(folder) ? files.list(folder) : []) {
        const name = entry.slice(0, -SUMS_SUFFIX.length);
        const isPart = name === filename || aofPartOf(name, filename) !== undefined;
        if (entry.endsWith(SUMS_SUFFIX) && isPart && !kept.has(name))
          files.remove(store.path(entry));
      }
    });
  }

  private attempt(path: string, act: () => void): void {
    try {
      act();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
      if (this.throttle.allows())
        this.parts.log.warning(`Can't update the checksums of ${path}: ${systemErrorText(error)}`);
    }
  }
}
