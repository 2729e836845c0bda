/**
 * The first base of an append-only log, where there is a dump and no log yet: a copy of the dump, made as
 * that is loaded.
 *
 *     dump.rdb ──┬── piece by piece ──> keys
 *                └──> appendonly.aof.1.base.rdb ── synced ──> named by the manifest
 *
 * Until the manifest names it there is no log, and the next start begins anew; from there on the log has
 * everything. It is no hard link, which would take no time, since cp writes into the file that is there:
 * a backup put in dump.rdb's place would be in the log as well.
 */
import { AofError } from '../../../persistence/aof/aof-error.js';
import type { Manifest } from '../../../persistence/aof/manifest.js';
import type { ManifestStore } from '../../../persistence/aof/manifest-store.js';
import type { Disk } from '../../../persistence/disk.js';
import { systemErrorText } from '../../../text/system-error.js';

/** So much is written between two syncs: none takes long. */
const SYNC_BYTES = 4 * 1024 * 1024;

export class FirstBase {
  /** Bytes so far. */
  size = 0;
  readonly manifest: Manifest;
  /** Whether it has given up. */
  hasFailed = false;
  private fd = -1;
  private unsynced = 0;

  /**
   * Does nothing yet.
   * @param rdbFile path of the dump @param manifest of a log without files, or with none that count any more
   * @param onFailed told when the base can't be written, instead of who writes: the data matter more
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

  /** Takes the next bytes of the dump. @throws AofError */
  write(bytes: Uint8Array): void {
    this.attempt(() => {
      if (this.fd < 0) this.open();
      for (let at = 0; at < bytes.length; ) {
        at += this.files.write(this.fd, bytes, at, bytes.length - at);
      }
      this.size += bytes.length;
      this.unsynced += bytes.length;
      if (this.unsynced >= SYNC_BYTES) this.sync();
    });
  }

  /** That was all: has it on the disk. @throws AofError */
  finish(): void {
    this.attempt(() => {
      this.sync();
      this.closeFile();
    });
  }

  /** Leaves nothing behind of a copy that was not finished. */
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
