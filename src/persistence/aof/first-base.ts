/**
 * Creates an AOF's first base file from an RDB file, by copying that file while it is loaded.
 *
 *     dump.rdb ──┬── chunk by chunk ──> keys
 *                └──> appendonly.aof.1.base.rdb ── fsync ──> added to the manifest
 *
 * Until the manifest names the copy there is no AOF, and an interrupted startup simply starts over.
 * A hard link would be faster but unsafe: `cp` overwrites a file in place, so restoring a backup
 * over dump.rdb would change the AOF too.
 */

import { AofError } from '../../formats/aof/aof-error.js';
import { type Digests, FileDigest } from '../../formats/aof/file-digest.js';
import type { PartSizes } from '../../formats/aof/load-outcome.js';
import type { Manifest } from '../../formats/aof/manifest.js';
import type { ManifestStore } from '../../formats/aof/manifest-store.js';
import type { Disk } from '../../formats/disk.js';
import { systemErrorText } from '../../text/system-error.js';

/** Bytes between incremental fsyncs, which keeps each of them short. */
const SYNC_BYTES = 4 * 1024 * 1024;

export class FirstBase {
  /** Bytes written so far. */
  size = 0;
  readonly manifest: Manifest;
  /** Whether writing has failed and `onFailed` has been called. */
  hasFailed = false;
  private fd = -1;
  private unsynced = 0;
  private readonly digest = new FileDigest();

  /**
   * The file is created by the first `write`.
   * @param rdbFile the path of the RDB file
   * @param manifest a manifest that is empty, or has no files that are still needed
   * @param onFailed if given, receives errors instead of the caller of `write`, so that loading can
   *   continue
   */
  constructor(
    private readonly files: Disk,
    private readonly store: ManifestStore,
    private readonly rdbFile: string,
    manifest: Manifest,
    private readonly onFailed?: (error: AofError) => void,
  ) {
    this.manifest = manifest.withNextBase(store.filename, 'rdb');
  }

  get name(): string {
    return this.manifest.base!.name;
  }

  get sizes(): PartSizes {
    return { total: this.size, base: this.size };
  }

  get digests(): Digests {
    return new Map([[this.name, this.digest]]);
  }

  /** Appends the next bytes of the RDB file. @throws AofError */
  write(bytes: Uint8Array): void {
    this.attempt(() => {
      if (this.fd < 0) this.open();
      for (let at = 0; at < bytes.length;) {
        at += this.files.write(this.fd, bytes, at, bytes.length - at);
      }
      this.size += bytes.length;
      this.digest.update(bytes);
      this.unsynced += bytes.length;
      if (this.unsynced >= SYNC_BYTES) this.sync();
    });
  }

  /** Fsyncs and closes the complete copy. @throws AofError */
  finish(): void {
    this.attempt(() => {
      this.sync();
      this.closeFile();
    });
  }

  /** Deletes the copy if it is unfinished. */
  close(): void {
    if (this.fd < 0) return;
    this.closeFile();
    this.files.removeLater(this.path, () => {});
  }

  private get path(): string {
    return this.store.path(this.name);
  }

  private open(): void {
    this.store.makeFolder();
    this.fd = this.files.open(this.path, 'fresh', this.rdbFile);
  }

  private sync(): void {
    this.files.sync(this.fd);
    this.unsynced = 0;
  }

  private closeFile(): void {
    this.files.close(this.fd);
    this.fd = -1;
  }

  private attempt(act: () => void): void {
    if (this.hasFailed) return;
    try {
      act();
    } catch (thrown) {
      const why = () => `Can't write the AOF base file ${this.name}: ${systemErrorText(thrown)}`;
      const error = thrown instanceof AofError ? thrown : new AofError(why());
      if (this.onFailed === undefined) throw error;
      this.hasFailed = true;
      this.close();
      this.onFailed(error);
    }
  }
}
