/**
 * Writes the master's snapshot to a temporary file, which replaces `dbfilename` only when it is
 * complete and fsynced:
 *
 *     temp-<ms>.<pid>.rdb ── complete, fsynced ──> dump.rdb
 *
 * The RDB header is checked first, so the transfer of an unsupported version is aborted early.
 */
import { dirname, join } from 'node:path';
import type { Disk } from '../../formats/disk.js';
import { parseRdbHeader, RDB_HEADER_BYTES, versionRefusal } from '../../formats/rdb/format.js';
import { replaceRdbFile } from '../../formats/rdb/replace-file.js';
import type { OwnRdbFile } from '../../persistence/rdb/own-file.js';
import type { Config } from '../../server/api/config.js';
import { systemErrorText } from '../../text/system-error.js';

/** Bytes between incremental fsyncs, which keep the final one short. */
const SYNC_BYTES = 8 * 1024 * 1024;

/** Why a snapshot cannot be stored or loaded. The message is for the server log and INFO. */
export class SnapshotRefusal extends Error {
  /** @param isLasting whether the content is the cause, so that the next snapshot will fail too */
  constructor(
    message: string,
    readonly isLasting = false,
  ) {
    super(message);
  }
}

export class ReceivedFile {
  private readonly fd: number;
  private header = Buffer.alloc(0);
  private size = 0;
  private unsynced = 0;
  private syncs = 0;
  /** The first error of any fsync. The kernel reports it only once, and drops the pages. */
  private syncError: unknown = null;
  private onSynced: (() => void) | undefined = undefined;
  private isOpen = true;

  /** @throws SnapshotRefusal */
  constructor(
    private readonly disk: Disk,
    readonly temporary: string,
    readonly path: string,
    private readonly isRelaxed: boolean,
  ) {
    const what = 'Opening the temp file needed for MASTER <-> REPLICA synchronization';
    this.fd = attempt(what, () => disk.open(temporary, 'whole', path));
  }

  /** @throws SnapshotRefusal */
  write(bytes: Buffer): void {
    if (this.header.length < RDB_HEADER_BYTES) this.checkHeader(bytes);
    const { disk, fd } = this;
    const what =
      'Write error or short write writing to the DB dump file needed for MASTER <-> REPLICA synchronization';
    attempt(what, () => {
      for (let at = 0; at < bytes.length;) {
        const written = disk.writeAt(fd, bytes, at, bytes.length - at, this.size);
        at += written;
        this.size += written;
      }
    });
    this.unsynced += bytes.length;
    if (this.unsynced >= SYNC_BYTES) this.syncSome();
  }

  private checkHeader(bytes: Buffer): void {
    const missing = RDB_HEADER_BYTES - this.header.length;
    this.header = Buffer.concat([this.header, bytes.subarray(0, missing)]);
    if (this.header.length === RDB_HEADER_BYTES) checkVersion(this.header, this.isRelaxed);
  }

  /** Starts a background fsync unless one is running. `finish` reports its error. */
  private syncSome(): void {
    if (this.syncs > 0) return;
    this.unsynced = 0;
    this.sync();
  }

  private sync(): void {
    this.syncs++;
    this.disk.syncLater(this.fd, (error) => {
      this.syncError ??= error;
      if (--this.syncs > 0) return;
      if (this.isOpen) this.onSynced?.();
      else this.disk.close(this.fd);
    });
  }

  /** Runs the final fsync. @param done receives an error message, or undefined on success */
  finish(done: (failure: string | undefined) => void): void {
    this.onSynced = () => done(this.syncError ? this.failed(this.syncError) : undefined);
    this.sync();
  }

  /** Renames the file to `dbfilename`. @returns an error message, or undefined on success */
  install(own: Pick<OwnRdbFile, 'known' | 'replaced'>): string | undefined {
    const { disk, path, temporary } = this;
    if (!this.isOpen) return 'Discarding the DB received from the master: the sync was canceled';
    try {
      own.replaced(replaceRdbFile(disk, temporary, path, own.known));
    } catch (error) {
      return this.failed(error);
    }
    this.close();
    // Until the directory is fsynced, a power failure may restore the old file. That is safe: it
    // records its own offset.
    disk.syncFolderLater(dirname(path), () => {});
    return undefined;
  }

  private failed(error: unknown): string {
    this.drop();
    return `Failed to rename the DB received from the master: ${systemErrorText(error)}`;
  }

  /** Closes and deletes the temporary file. */
  drop(): void {
    if (!this.isOpen) return;
    this.close();
    this.disk.removeLater(this.temporary, () => {});
  }

  private close(): void {
    this.isOpen = false;
    // A running fsync still needs the descriptor, and closes it when it completes.
    if (this.syncs === 0) this.disk.close(this.fd);
  }
}

/** Creates the temporary file for a snapshot. @throws SnapshotRefusal */
export function receiveFile(
  disk: Disk,
  { dir, dbfilename, 'rdb-version-check': check }: Config['values'],
  nowMs: number,
): ReceivedFile {
  const temporary = join(dir, `temp-${Math.floor(nowMs)}.${process.pid}.rdb`);
  return new ReceivedFile(disk, temporary, join(dir, dbfilename), check === 'relaxed');
}

function checkVersion(bytes: Buffer, isRelaxed: boolean): void {
  const header = parseRdbHeader(bytes);
  if (header === undefined) {
    throw new SnapshotRefusal('The data from the master has an invalid RDB signature', true);
  }
  const refusal = versionRefusal(header, isRelaxed);
  if (refusal) throw new SnapshotRefusal(`Can't handle RDB format of the master: ${refusal}`, true);
}

function attempt<T>(what: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw new SnapshotRefusal(`${what}: ${systemErrorText(error)}`);
  }
}
