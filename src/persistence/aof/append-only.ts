/** Combines the AOF itself (aof.ts), its rewrites (rewriter.ts) and its supervisor, behind `AppendOnlyApi`. */
import { randomBytes } from 'node:crypto';
import { AofError } from '../../formats/aof/aof-error.js';
import type { Manifest } from '../../formats/aof/manifest.js';
import type { LockFileParts } from '../../formats/lock-file.js';
import { trySystem } from '../../platform/try-system.js';
import type { AppendOnlyApi, RewriteRequest } from '../../server/api/append-only.js';
import type { ClientApi } from '../../server/api/client.js';
import { DataLocks } from '../data-locks.js';
import type { OwnRdbFile } from '../rdb/own-file.js';
import type { SideCopies } from '../side-copies.js';
import { AbandonedFile } from './abandoned-file.js';
import { AppendOnlyFile, type AppendOnlyParts } from './aof.js';
import { AofRewriter, type BaseWriter } from './rewriter.js';
import { AofSupervisor, type AofSupervisorParts } from './supervisor.js';

export interface AppendOnlyServiceParts
  extends Omit<
      AppendOnlyParts,
      'isSaving' | 'locks' | 'onBegun' | 'onFiles' | 'onGap' | 'onProgress' | 'onSwitched'
    >,
    Pick<AofSupervisorParts, 'directory' | 'refusesUnloggedWrites'>,
    Pick<LockFileParts, 'address'> {
  readonly base: BaseWriter;
  readonly ownFile: OwnRdbFile;
  readonly side: Pick<SideCopies, 'keepAof' | 'makeRoom'>;
  /** Whether this is a loaded AOF whose JSON commands are in doubt. */
  isDoubted(manifest: Manifest): boolean;
  /** The total number of changes since the start. */
  dirty(): number;
  /** Schedules the end-of-turn processing. */
  scheduleTurn(): void;
}

const NO_BASE = 'the AOF cannot be written: see the server log';

export class AppendOnly implements AppendOnlyApi {
  readonly file: AppendOnlyFile;
  readonly rewriter: AofRewriter;
  readonly supervisor: AofSupervisor;
  readonly locks: DataLocks;
  readonly abandoned: AbandonedFile;
  /** Resolves the promise of `completion`. */
  private onComplete: ((failure: string | undefined) => void) | undefined = undefined;

  constructor(private readonly parts: AppendOnlyServiceParts) {
    const { base, config, propagation } = parts;
    this.locks = new DataLocks({
      ...parts,
      disk: parts.files,
      // Not the server's generator: two servers may have the same seed.
      randomHex: (bytes) => randomBytes(bytes).toString('hex'),
      store: () => this.file.folder.storeIn(undefined),
      isReplaced: () => this.supervisor.isReplaced(),
      mayLoadUnusedAof: () => this.abandoned.hasRecord,
      onLost: (message) => this.file.fatal(message),
    });
    // Hooks run in order: lock, switch the AOF on or off, unlock.
    config.onChange(['appendonly', 'dir'], () =>
      this.needsLock ? this.locks.lockAof() : undefined,
    );
    this.file = new AppendOnlyFile({
      ...parts,
      locks: this.locks,
      isSaving: () => base.isBusy,
      onBegun: () => {
        this.abandoned.aofBegan();
        this.onComplete?.(undefined);
      },
      onGap: () => {
        parts.onHealth();
        if (this.file.gaps.has('first base')) this.onComplete?.(NO_BASE);
      },
      onFiles: (files) => this.supervisor.follow(files),
      onHealth: () => {
        this.supervisor.healthChanged();
        parts.onHealth();
        parts.scheduleTurn();
      },
      onProgress: () => {
        this.supervisor.progressed();
        parts.scheduleTurn();
      },
      onSwitched: (isOn) => this.switched(isOn),
    });
    this.rewriter = new AofRewriter({
      ...parts,
      aof: this.file,
      locks: this.locks,
      isInUnit: () => propagation.isInUnit,
      needsRescue: () => this.supervisor.needsRescue,
      onReplacing: () => this.keepFiles(),
      rescueName: () => this.supervisor.rescueName(),
    });
    this.supervisor = new AofSupervisor({ ...parts, aof: this.file, rewriter: this.rewriter });
    this.abandoned = new AbandonedFile({
      ...parts,
      disk: parts.files,
      store: () => this.file.folder.storeIn(undefined),
      isAofCurrent: () => this.isCurrent,
    });
    config.onChange(['appendonly'], () => void this.unlockIfUnused());
  }

  /** Whether the AOF in `dir` has all writes. */
  get isCurrent(): boolean {
    const { state } = this.supervisor;
    return this.file.state === 'on' && (state === 'ok' || state === 'moved');
  }

  /** Waits until an AOF that has been switched on has its base file. @returns why it has none */
  completion(): Promise<string | undefined> {
    return new Promise((resolve) => {
      this.onComplete = resolve;
      if (this.file.gaps.has('first base')) resolve(NO_BASE);
    });
  }

  /**
   * Before a rewrite, keeps an AOF that someone has put in the place of the server's. It also keeps one whose
   * JSON commands are in doubt, because the rewrite makes their loaded meaning final.
   */
  private keepFiles(): void {
    const { isDoubted, side } = this.parts;
    const store = this.file.folder.storeIn(undefined);
    // Without a readable manifest, there is no AOF to keep.
    const manifest = trySystem(() => store.load(), AofError);
    if (manifest === undefined || manifest.isEmpty) return;
    if (this.supervisor.isReplaced()) side.keepAof('foreign_aof', store, manifest);
    else if (isDoubted(manifest)) side.keepAof('before_rewrite', store, manifest);
  }

  private get needsLock(): boolean {
    return this.parts.config.values.appendonly || this.rewriter.isRunning;
  }

  private unlockIfUnused(): void {
    // After a load, the server opens the AOF that it has loaded, so the lock stays.
    if (!this.needsLock && !this.isOn && !this.parts.config.isLoading()) this.locks.release();
  }

  /** Whether the AOF receives commands, and so needs `flush` calls. */
  get isFed(): boolean {
    return this.file.isFed;
  }

  /** Called at the end of a turn. See `AppendOnlyFile.flush`. */
  flush(): number {
    return this.file.flush();
  }

  /** Allocated size of the AOF buffer; 0 while the AOF is off. */
  get bufferBytes(): number {
    return this.isOn ? this.file.writer.bufferBytes : 0;
  }

  /** Called on each cron run. */
  cron(isSecond: boolean): void {
    this.file.cron(isSecond);
    this.rewriter.cron();
    if (!isSecond) return;
    this.unlockIfUnused();
    this.locks.check();
    this.supervisor.check();
  }

  /**
   * Updates the AOF's timestamp after an RDB save, so that the next startup does not take the AOF
   * for the older file.
   */
  touch(inBackground: boolean): void {
    const { folder } = this.file;
    const last = folder.manifest.parts.at(-1);
    if (!this.isCurrent || last === undefined) return;
    const path = folder.store.path(last.name);
    const { files } = this.parts;
    // A failure is harmless: the next start only logs a warning, and keeps a side copy.
    trySystem(() => (inBackground ? files.touchLater?.(path) : files.touch(path)));
  }

  /** CONFIG RESETSTAT. */
  resetCounters(): void {
    this.rewriter.resetCounters();
    const { health, slowSyncs } = this.file.writer;
    health.faults = health.rebuilds = slowSyncs.delayed = slowSyncs.waits = 0;
  }

  private switched(isOn: boolean): boolean {
    if (isOn) return this.rewriter.requestFirst();
    this.onComplete?.('a full sync has stopped the AOF');
    this.rewriter.stop();
    this.locks.markUnused();
    return true;
  }

  // ---- AppendOnlyApi

  get isOn(): boolean {
    return this.file.isOn;
  }

  get flushSleepMicros(): number {
    return this.file.flushSleepMicros;
  }

  set flushSleepMicros(micros: number) {
    this.file.flushSleepMicros = micros;
  }

  rewrite(): RewriteRequest | Promise<RewriteRequest> {
    return this.rewriter.request();
  }

  forgetPosition(): void {
    this.file.forgetPosition();
  }

  syncedLocally(client: ClientApi): number {
    return this.isOn && this.file.syncedSequence >= client.lastWrite ? 1 : 0;
  }
}
