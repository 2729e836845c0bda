/**
 * Keeps two servers from writing the same AOF (formats/lock-file.ts). The AOF is locked while
 * `appendonly` is on or a rewrite runs. An RDB file is replaced atomically, and has no lock. Neither
 * has an AOF on a disk that no other process can see.
 */
import { AofError } from '../formats/aof/aof-error.js';
import type { ManifestStore } from '../formats/aof/manifest-store.js';
import { LockClaim, type Refusal, unusableLockText } from '../formats/lock-claim.js';
import { LEASE_MS, LockFile, type LockFileParts } from '../formats/lock-file.js';
import type { LockHolder } from '../formats/lock-holder.js';
import type { Config } from '../server/api/config.js';
import type { Log } from '../server/api/log.js';
import { LoadError } from '../server/startup-errors.js';
import { addressText } from '../text/host-port.js';
import { systemErrorText } from '../text/system-error.js';

export interface DataLocksParts extends LockFileParts {
  readonly config: Config;
  readonly log: Log;
  /** The AOF in the current `dir`. */
  store(): ManifestStore;
  /** Whether the server writes to other files than those of that AOF, so that it needs no lock. */
  isReplaced(): boolean;
  /** Whether the start may load the AOF although `appendonly` is off (aof/abandoned-file.ts). */
  mayLoadUnusedAof(): boolean;
  /** The server must exit without writing to the AOF again. */
  onLost(message: string): void;
}

interface HeldLock {
  readonly file: LockFile;
  /** The AOF directory, if it was created for the lock. */
  readonly newFolder: string | undefined;
  /** Whether a file of this AOF has been opened. It is needed until a rewrite elsewhere has ended. */
  isUsed: boolean;
}

export class DataLocks {
  private held: HeldLock[] = [];
  /** Kept between attempts, because it remembers when the holder was asked. */
  private claim: LockClaim | undefined = undefined;
  private wasMissing = false;
  private isChecking = false;

  constructor(private readonly parts: DataLocksParts) {}

  /** Whether no other server can have taken over the AOF. If one has, `onLost` has been called. */
  get areHeld(): boolean {
    const { held } = this;
    for (let i = 0; i < held.length; i++) if (!held[i]!.file.isHeld) return false;
    return true;
  }

  /** At startup, before the server listens. @throws LoadError if another server has the AOF */
  async acquire(): Promise<void> {
    const { config, disk, mayLoadUnusedAof } = this.parts;
    const { appendonly } = config.values;
    if (disk.openLock === undefined || !(appendonly || mayLoadUnusedAof())) return;
    let refusal: string | undefined;
    try {
      const newFolder = this.makeFolder();
      refusal = this.keep(await this.currentClaim().acquire(), newFolder);
    } catch (error) {
      this.logFailure(error);
    }
    if (refusal !== undefined && appendonly) throw new LoadError(refusal, refusal);
  }

  /** Records the server's address, once it has one. */
  listening(): void {
    for (const { file } of this.held) file.renew();
  }

  /** Locks the AOF of a running server. @returns the error message if another server has it */
  lockAof(): string | undefined {
    if (this.parts.disk.openLock === undefined) return undefined;
    try {
      if (this.current() === undefined) {
        const newFolder = this.makeFolder();
        const refusal = this.keep(this.currentClaim().attempt(), newFolder);
        if (refusal !== undefined) return refusal;
      }
    } catch (error) {
      this.logFailure(error);
    }
    const current = this.current();
    this.keepOnly((lock) => lock === current || lock.isUsed);
    return undefined;
  }

  /** Called when a file of the AOF in the current `dir` is opened. */
  markUsed(): void {
    const current = this.current();
    if (current !== undefined) current.isUsed = true;
  }

  /** Called when the AOF has been closed. */
  markUnused(): void {
    for (const lock of this.held) lock.isUsed = false;
  }

  /** Called once a second: replaces a lock file that somebody has deleted. */
  check(): void {
    if (this.held.length === 0 || this.isChecking) return;
    this.isChecking = true;
    this.parts.disk.statLater(this.path, (stat) => {
      const { held, wasMissing } = this;
      this.isChecking = false;
      this.wasMissing = held.length > 0 && !held.some(({ file }) => file.fileId === stat?.id);
      // The first time, the whole directory may be in the middle of being deleted.
      if (wasMissing && this.wasMissing) this.replaceMissing();
    });
  }

  private replaceMissing(): void {
    const { disk, isReplaced, onLost, store } = this.parts;
    try {
      if (this.current() !== undefined || !disk.isFolder(store().folder) || isReplaced()) return;
      const result = this.currentClaim().attempt();
      if (result instanceof LockFile) {
        this.keepOnly(({ isUsed }) => isUsed);
        this.held.push({ file: result, newFolder: undefined, isUsed: true });
      } else if (result.kind === 'taken' && result.holder !== undefined && !this.isOwn(result))
        onLost(takenOverText(store().folder));
    } catch {
      // An unwritable directory is reported when data is saved.
    }
  }

  /** @param keepsCurrent whether to release only the AOFs of earlier values of `dir` */
  release(keepsCurrent = false): void {
    const current = keepsCurrent ? this.current() : undefined;
    this.keepOnly((lock) => lock === current);
  }

  private get path(): string {
    const store = this.parts.store();
    return store.path(`${store.filename}.lock`);
  }

  /** The lock of the AOF in the current `dir`, under whatever path it was taken. */
  private current(): HeldLock | undefined {
    if (this.held.length === 0) return undefined;
    const { path } = this;
    const lock = this.held.find(({ file }) => file.isAt(path));
    if (lock !== undefined) lock.file.path = path;
    return lock;
  }

  private currentClaim(): LockClaim {
    const { parts, path } = this;
    const { folder } = parts.store();
    if (this.claim?.path !== path)
      this.claim = new LockClaim(parts, path, () => parts.onLost(takenOverText(folder)));
    return this.claim;
  }

  /** @returns the AOF directory, if it is new */
  private makeFolder(): string | undefined {
    const store = this.parts.store();
    if (this.parts.disk.isFolder(store.folder)) return undefined;
    store.makeFolder();
    return store.folder;
  }

  /** @returns the error message for a refusal */
  private keep(result: LockFile | Refusal, newFolder: string | undefined): string | undefined {
    if (result instanceof LockFile) {
      this.held.push({ file: result, newFolder, isUsed: false });
      return undefined;
    }
    if (this.isOwn(result)) return undefined;
    if (result.kind === 'unusable') return unusableLockText(this.path, result.why);
    const retry =
      result.kind === 'asked' ? ` If it is not running, try again in ${LEASE_MS / 1000} s.` : '';
    return (
      `The AOF in ${this.parts.store().folder} is in use by another server (${describe(result.holder)}). ` +
      `Connect to that server, stop it, or give this one its own dir.${retry}`
    );
  }

  /** On a file system without stable IDs, `current` may fail to recognize a lock. */
  private isOwn(refusal: Refusal): boolean {
    const token = refusal.kind === 'unusable' ? undefined : refusal.holder?.token;
    return this.held.some(({ file }) => file.token === token);
  }

  private keepOnly(isKept: (lock: HeldLock) => boolean): void {
    const dropped = this.held.filter((lock) => !isKept(lock));
    this.held = this.held.filter(isKept);
    for (const { file, isUsed, newFolder } of dropped) {
      file.release();
      if (newFolder !== undefined && !isUsed) this.parts.disk.removeIfEmpty?.(newFolder);
    }
  }

  /** There is no lock file, so no other server has the AOF. This one runs without a lock, as Redis does. */
  private logFailure(error: unknown): void {
    // An unusable AOF directory is reported when the AOF is opened.
    if (error instanceof AofError) return;
    this.parts.log.warning(`Could not lock the AOF with ${this.path}: ${systemErrorText(error)}`);
  }
}

function takenOverText(folder: string): string {
  return `Another server has taken over the AOF in ${folder}. Exiting.`;
}

function describe(holder: LockHolder | undefined): string {
  if (holder === undefined) return 'at an unknown address';
  const { host, isLocal, pid, port } = holder;
  const process = `process ${pid}${isLocal ? '' : ' in another container or machine'}`;
  if (host === '') return process;
  if (port === 0) return `${process}, at ${host}`;
  return `${process}, at ${addressText(host, port)}`;
}
