/**
 * Reads the AOF manifest from disk, and replaces it atomically (storing.ts). After a crash, either
 * the old or the new manifest is there in full. The caller must fsync the files that a manifest
 * names before storing it.
 */
import { join } from 'node:path';
import { systemErrorText } from '../../text/system-error.js';
import type { Disk } from '../disk.js';
import { hasFile, readSmallFile } from '../small-file.js';
import { AofError } from './aof-error.js';
import { aofPartOf, Manifest, manifestName, needsUpgrade, tempManifestName } from './manifest.js';
import { manifestDamage } from './mismatch.js';
import { MANIFEST_MAX_BYTES, ManifestFault, parseManifest } from './parse-manifest.js';
import { Storing, type StoringEnd } from './storing.js';

export class ManifestStore {
  /**
   * @param dir the server's working directory
   * @param dirname `appenddirname`
   * @param filename `appendfilename`
   */
  constructor(
    private readonly files: Disk,
    private readonly dir: string,
    readonly dirname: string,
    readonly filename: string,
  ) {}

  /** The path of a file in the AOF directory. */
  path(name: string): string {
    return join(this.dir, this.dirname, name);
  }

  /** The AOF directory. */
  get folder(): string {
    return join(this.dir, this.dirname);
  }

  /** An empty file that tells the next start not to trust the files, although they can be read. */
  get distrustMark(): string {
    return this.path(`${this.filename}.distrusted`);
  }

  /**
   * Reads the manifest. Returns the empty manifest if there is none.
   * @throws AofError if it is unreadable or malformed, or the file system's error if its path
   *   cannot be checked
   */
  load(): Manifest {
    const path = this.path(manifestName(this.filename));
    if (!hasFile(this.files, path)) return Manifest.EMPTY;
    const manifest = readManifest(this.files, path);
    if (manifest instanceof ManifestFault) {
      throw new AofError(`${manifest.reason}, line ${manifest.lineNumber}`, manifest.messages);
    }
    return manifest;
  }

  /** Compares the manifest with its checksum. @throws AofError if it is damaged */
  verify(): void {
    const damage = manifestDamage(this.files, this.path(manifestName(this.filename)));
    if (damage !== undefined) throw new AofError(damage);
  }

  /**
   * Reports AOF files with data that are newer than those of the manifest. Redis silently starts
   * without them, and eventually overwrites them. Leftovers of an interrupted startup or rewrite (an
   * empty incr file, or the next base file) do not count.
   * @throws AofError if the manifest is missing or lists no incr file, and the file system's errors
   */
  reportOrphans(manifest: Manifest, warn: (text: string) => void): void {
    const { dirname, filename, files, folder } = this;
    if (!files.isFolder(folder)) return;
    const path = manifestName(filename);
    const isMissing = !files.isFile(this.path(path));
    const named = new Set(manifest.parts.map((file) => file.name));
    const newer = files.list(folder).flatMap((name) => {
      const part = aofPartOf(name, filename);
      if (part === undefined || named.has(name)) return [];
      const lastSeq = part.type === 'b' ? manifest.baseSeq : manifest.incrSeq;
      return part.seq > lastSeq ? { name, ...part } : [];
    });
    const orphan = newer.find(({ name, seq, type }) =>
      type === 'b' ? isMissing && seq > 1 : files.sizeOf(this.path(name)) > 0,
    );
    if (orphan === undefined) return;
    if (manifest.lastIncr === undefined) {
      throw new AofError(
        `The AOF manifest file ${path} ${isMissing ? 'is missing' : 'is incomplete'}, but ${orphan.name} exists ` +
          `in ${dirname}. Restore the manifest, or move that file away if it is not needed.`,
      );
    }
    warn(
      `The AOF manifest does not list the newer files ${newer.map(({ name }) => name).join(', ')}. They ` +
        'are not loaded, and rewrites will overwrite them. After a restore, delete them. If the ' +
        'manifest is an old one, run SHUTDOWN NOSAVE and put the right one in its place.',
    );
  }

  /**
   * Creates the temporary manifest as a marker while the AOF is being enabled. The new base and
   * incr files get their final names before any manifest lists them, and the marker distinguishes
   * them from orphans. It and the base file's name must be on disk before the incr file's name is.
   * @throws AofError
   */
  announceSwitch(): void {
    const name = tempManifestName(this.filename);
    this.attempt(
      (why) => `Can't open the AOF manifest file ${name}: ${why}`,
      (files) => {
        files.close(files.open(this.path(name), 'fresh'));
        files.syncFolder(this.folder);
      },
    );
  }

  /**
   * At startup: completes an enabling of the AOF that a crash interrupted after `announceSwitch`.
   * @returns the manifest to use
   * @throws AofError
   */
  finishSwitch(manifest: Manifest): Manifest {
    const { filename, files } = this;
    if (!files.isFile(this.path(tempManifestName(filename)))) return manifest;
    const withIncr = manifest.withNextIncr(filename).withIncrRewritten(1);
    const incr = this.path(withIncr.lastIncr!.name);
    // An empty incr file may be left from a normal rewrite, and the base file from an earlier one.
    if (!files.isFile(incr) || files.sizeOf(incr) === 0) return manifest;
    const found = (['rdb', 'aof'] as const)
      .map((format) => withIncr.withNextBase(filename, format))
      .filter(({ base }) => files.isFile(this.path(base!.name)));
    if (found.length !== 1) return manifest;
    this.store(found[0]!);
    return found[0]!;
  }

  /** When the AOF was last changed, in Unix ms; 0 if there is none. */
  changedMs(manifest: Manifest): number {
    const last = manifest.parts.at(-1);
    // Redis before 7.0 has a single file and no manifest.
    return this.files.changedMs(
      last === undefined ? join(this.dir, this.filename) : this.path(last.name),
    );
  }

  /** Creates the AOF directory if needed. @throws AofError */
  makeFolder(): void {
    const { dirname, folder } = this;
    this.attempt(
      (why) => `Can't open or create append-only dir ${dirname}: ${why}`,
      (files) => {
        const isNew = !files.isFolder(folder);
        files.makeFolder(folder);
        if (isNew) files.syncFolder(this.dir);
      },
    );
  }

  /** Replaces the manifest on disk, synchronously. @throws AofError */
  store(manifest: Manifest): void {
    let failed: AofError | undefined;
    this.storing(manifest, (error) => {
      failed = error;
    }).finish();
    if (failed !== undefined) throw failed;
  }

  /** Like `store`, but the fsyncs run in the background. */
  storeLater(manifest: Manifest, onEnd: StoringEnd): Storing {
    const storing = this.storing(manifest, onEnd);
    storing.resume();
    return storing;
  }

  private storing(manifest: Manifest, onEnd: StoringEnd): Storing {
    return new Storing(this.files, this.folder, this.filename, manifest, onEnd);
  }

  /** Whether the AOF is a single file from Redis before 7.0. */
  needsUpgrade(manifest: Manifest): boolean {
    return needsUpgrade(manifest, this.filename, {
      hasOldFile: this.files.isFile(join(this.dir, this.filename)),
      hasFolder: this.files.isFolder(this.folder),
      hasMovedFile: this.files.isFile(this.path(this.filename)),
    });
  }

  /**
   * Moves an old single-file AOF into the AOF directory, as the base file. The manifest is stored
   * first, so that the next startup repeats an interrupted move.
   * @throws AofError
   */
  upgrade(): Manifest {
    const { filename, dirname } = this;
    this.makeFolder();
    const manifest = Manifest.upgraded(filename);
    this.store(manifest);
    this.attempt(
      (why) => `Error trying to move the old AOF file ${filename} into dir ${dirname}: ${why}`,
      (files) => files.rename(join(this.dir, filename), this.path(filename)),
    );
    return manifest;
  }

  private attempt<T>(message: (why: string) => string, act: (files: Disk) => T): T {
    try {
      return act(this.files);
    } catch (error) {
      throw new AofError(message(systemErrorText(error)));
    }
  }
}

/**
 * Reads and parses a manifest file.
 * @throws AofError if it cannot be opened or read
 */
export function readManifest(files: Disk, path: string): Manifest | ManifestFault {
  try {
    return parseManifest(readSmallFile(files, path, MANIFEST_MAX_BYTES));
  } catch (error) {
    const why = systemErrorText(error);
    throw new AofError(`Fatal error: can't open the AOF manifest file ${path} for reading: ${why}`);
  }
}
