/**
 * Keeps two servers from writing the same data files (persistence/lock-file.ts).
 *
 * The AOF is locked while `appendonly` is on or a rewrite runs, and a second server is refused. An
 * RDB file is replaced atomically and may be shared. A server with save points only leaves its line
 * next to that file, without flock or a lease, so that a second one can log a warning.
 *
 * A disk that no other process can see needs neither.
 */
import { join } from 'node:path';
import { AofError } from '../../persistence/aof/aof-error.js';
import type { ManifestStore } from '../../persistence/aof/manifest-store.js';
import { type Holder, LockFile, type LockFileParts } from '../../persistence/lock-file.js';
import { systemErrorText } from '../../text/system-error.js';
import type { Config } from '../api/config.js';
import type { Log } from '../api/log.js';
import { LoadError } from './loading/data-loader.js';

export interface DataLocksParts extends LockFileParts {
  readonly config: Config;
  readonly log: Log;
  /** The AOF in the current `dir`. */
  store(): ManifestStore;
  /** The server must exit without writing to the AOF again. */
  onLost(message: string): void;
}

export class DataLocks {
  /** By path. After CONFIG SET dir, the old AOF is still appended to until the next rewrite. */
  private readonly aofLocks = new Map<string, LockFile>();
  private rdbMarker: LockFile | undefined = undefined;

  constructor(private readonly parts: DataLocksParts) {}

  /** At startup, before the server listens. @throws LoadError if another server has the AOF */
  async acquire(): Promise<void> {
    const file = this.parts.config.values.appendonly ? this.openAofLock() : undefined;
    if (file === undefined) return;
    const rival = file.rival();
    const refusal = this.holdOrRefuse(
      file,
      typeof rival === 'boolean' ? rival : await file.isRenewed(rival),
    );
    if (refusal !== undefined) throw new LoadError(refusal, refusal);
  }

  /** Records the server's address, once it has one. */
  listening(): void {
    for (const file of this.aofLocks.values()) file.renew();
    this.markRdb();
    this.parts.config.onChange(['dir', 'dbfilename', 'save'], () => void this.markRdb());
  }

  /** Locks the AOF of a running server. @returns the error message if another server has it */
  lockAof(): string | undefined {
    const file = this.openAofLock();
    if (file === undefined) return undefined;
    const rival = file.rival();
    return this.holdOrRefuse(file, typeof rival === 'boolean' ? rival : file.isFresh);
  }

  /** @param keepsCurrent whether to release only the AOFs of earlier values of `dir` */
  unlockAof(keepsCurrent = false): void {
    for (const file of this.aofLocks.values())
      if (!keepsCurrent || file.path !== this.aofLockPath) this.drop(file);
  }

  release(): void {
    this.unlockAof();
    this.rdbMarker?.release();
  }

  private get aofLockPath(): string {
    const store = this.parts.store();
    return store.path(`${store.filename}.lock`);
  }

  /** @returns undefined if the lock is already held, is not needed, or cannot be opened */
  private openAofLock(): LockFile | undefined {
    const { disk, log } = this.parts;
    if (disk.tryLock === undefined) return undefined;
    const path = this.aofLockPath;
    try {
      const held = this.aofLocks.get(path);
      if (held?.isUnlinked === false) return undefined;
      if (held !== undefined) this.drop(held);
      this.parts.store().makeFolder();
      const file = new LockFile(this.parts, path);
      this.aofLocks.set(path, file);
      return file;
    } catch (error) {
      // An unusable AOF directory is reported when the AOF is opened.
      if (!(error instanceof AofError))
        log.warning(`Could not lock the AOF with ${path}: ${systemErrorText(error)}`);
      return undefined;
    }
  }

  /** Holds the lock, unless it is taken. @returns the error message in that case */
  private holdOrRefuse(file: LockFile, isTaken: boolean): string | undefined {
    const { folder } = this.parts.store();
    if (isTaken) {
      this.drop(file);
      return (
        `The AOF in ${folder} is in use by another server (${describe(file.readHolder())}). ` +
        'Connect to that server, stop it, or give this one its own dir.'
      );
    }
    if (file.isUnlinked) return this.lockAof();
    file.hold(() =>
      this.parts.onLost(`Another server has taken over the AOF in ${folder}. Exiting.`),
    );
    return undefined;
  }

  private drop(file: LockFile): void {
    file.release();
    this.aofLocks.delete(file.path);
  }

  private markRdb(): void {
    const { config, disk, log } = this.parts;
    const { dbfilename, dir, save } = config.values;
    this.rdbMarker?.release();
    if (disk.tryLock === undefined || save.length === 0) return;
    const path = join(dir, dbfilename);
    try {
      const file = new LockFile(this.parts, `${path}.lock`);
      this.rdbMarker = file;
      const holder = file.readHolder();
      if (!holder?.isLocal || file.probe(holder) === 'gone') {
        file.renew();
        return;
      }
      file.release();
      log.warning(
        `Another server (${describe(holder)}) appears to save to ${path} too, so each would ` +
          "overwrite the other's data. Give each server its own dir or dbfilename.",
      );
    } catch {
      // An unwritable directory is reported when data is saved.
    }
  }
}

function describe(holder: Holder | undefined): string {
  if (holder === undefined) return 'which is starting';
  const { host, isLocal, pid, port } = holder;
  const process = `process ${pid}${isLocal ? '' : ' in another container or machine'}`;
  if (host === '') return process;
  if (port === 0) return `${process}, at ${host}`;
  return `${process}, at ${host.includes(':') ? `[${host}]` : host}:${port}`;
}
