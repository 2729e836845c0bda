/**
 * The append-only file's parts, put together: the log itself (aof.ts) and its rewrites (aof-rewriter.ts).
 */
import type { AppendOnlyApi, RewriteRequest } from '../../api/append-only.js';
import type { ClientApi } from '../../api/client.js';
import { AppendOnlyFile, type AppendOnlyParts } from './aof.js';
import { AofRewriter, type BaseWriter } from './rewriter.js';

export interface AppendOnlyServiceParts
  extends Omit<AppendOnlyParts, 'isSaving' | 'onProgress' | 'onSwitched'> {
  readonly base: BaseWriter;
  /** Has the turn's end come. */
  scheduleTurn(): void;
}

export class AppendOnly implements AppendOnlyApi {
  readonly file: AppendOnlyFile;
  readonly rewriter: AofRewriter;

  constructor(private readonly parts: AppendOnlyServiceParts) {
    const { base, propagation } = parts;
    this.file = new AppendOnlyFile({
      ...parts,
      isSaving: () => base.isBusy,
      onProgress: () => parts.scheduleTurn(),
      onSwitched: (isOn) => this.switched(isOn),
    });
    this.rewriter = new AofRewriter({
      ...parts,
      aof: this.file,
      isInUnit: () => propagation.isInUnit,
    });
  }

  /** Whether there is anything to `flush`. */
  get isFed(): boolean {
    return this.file.isFed;
  }

  /** The turn's end: see AppendOnlyFile.flush. */
  flush(): number {
    return this.file.flush();
  }

  /** Memory of what waits to be written, in bytes; 0 while it is off. */
  get bufferBytes(): number {
    return this.isOn ? this.file.writer.bufferBytes : 0;
  }

  /** Each run of the cron. */
  cron(isSecond: boolean): void {
    this.file.cron(isSecond);
    this.rewriter.cron();
  }

  /** What was saved elsewhere is in the log as well: the next start is not to take the log for older. */
  touch(): void {
    const { lastFile, state } = this.file;
    if (state !== 'on' || lastFile === undefined) return;
    try {
      this.parts.files.touch(lastFile);
    } catch {
      // The next start then speaks of it.
    }
  }

  /** Zeroes what CONFIG RESETSTAT zeroes. */
  resetCounters(): void {
    this.rewriter.resetCounters();
    this.file.writer.delayedSyncs = 0;
  }

  private switched(isOn: boolean): boolean {
    if (isOn) return this.rewriter.requestFirst();
    this.rewriter.stop();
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

  syncedLocally(client: ClientApi): number {
    return this.isOn && this.file.syncedSequence >= client.lastWrite ? 1 : 0;
  }
}
